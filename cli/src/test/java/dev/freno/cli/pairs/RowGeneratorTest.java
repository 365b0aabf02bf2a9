package dev.freno.cli.pairs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class RowGeneratorTest {
    private static final List<Enum<?>> VALUES = Stream.<Enum<?>[]>of(
                    Row.Server.values(),
                    Row.Store.values(),
                    Row.Account.values(),
                    Row.Job.values(),
                    Row.Neighbour.values())
            .<Enum<?>>flatMap(Stream::of)
            .toList();

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void tableLacksOnlyThePairsThatCannotBeBuilt(long seed) {
        List<Row> table = RowGenerator.select("all", seed);

        List<String> missing = new ArrayList<>();
        for (Enum<?> first : VALUES) {
            for (Enum<?> second : VALUES.subList(VALUES.indexOf(first), VALUES.size())) {
                if (first.getDeclaringClass() != second.getDeclaringClass()
                        && table.stream().noneMatch(row -> row.values().containsAll(List.of(first, second)))) {
                    missing.add(Row.nameOf(first) + "." + Row.nameOf(second));
                }
            }
        }

        assertThat(missing)
                .containsExactly(
                        "postgresql15.passive-primary",
                        "postgresql15.heartbeat",
                        "postgresql18.passive-primary",
                        "postgresql18.heartbeat");
        assertThat(table).hasSizeLessThanOrEqualTo(57);
    }

    @Test
    void eightRowsHaveEachValue() {
        List<Row> rows = RowGenerator.select("each-value", 1);

        assertThat(rows).hasSize(8).allMatch(Row::isPossible);
        assertThat(rows.stream().<Enum<?>>flatMap(row -> row.values().stream())).containsAll(VALUES);
    }

    @Test
    void seedDeterminesTheRows() {
        assertThat(RowGenerator.select("each-value", 1))
                .isEqualTo(RowGenerator.select("each-value", 1))
                .isNotEqualTo(RowGenerator.select("each-value", 2));
    }

    @Test
    void wholeNameSelectsOneRowAndAPartSelectsRowsOfTheTable() {
        String name = "mysql9.replica.usual-rights.poller.streams";

        assertThat(RowGenerator.select(name, 1)).singleElement().hasToString(name);
        assertThat(RowGenerator.select("gem.mariadb", 1))
                .isNotEmpty()
                .allMatch(row -> row.job() == Row.Job.GEM && row.server() == Row.Server.MARIADB);
    }

    @Test
    void misspelledNameIsAnError() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RowGenerator.select("mysq19.replica.usual-rights.poller.streams", 1))
                .withMessageContaining("mysq19");
    }
}
