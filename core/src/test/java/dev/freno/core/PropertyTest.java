package dev.freno.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PropertyTest {
    @Test
    void passingPropertyRunsOnceForEachSeed() {
        List<Long> drawn = new ArrayList<>();
        RandomizedCheck.runWithSeeds(20, random -> drawn.add(random.nextLong()));
        assertThat(drawn).hasSize(20).doesNotHaveDuplicates();
    }

    @Test
    void failingPropertyReportsTheSeedThatReproducesIt() {
        List<Long> drawn = new ArrayList<>();
        assertThatThrownBy(() -> RandomizedCheck.runWithSeeds(20, random -> {
                    drawn.add(random.nextLong());
                    assertThat(drawn).hasSizeLessThan(7);
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("fails with seed 7 (repeat it by -Dproperty.seed=7)");
    }
}
