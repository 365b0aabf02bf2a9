package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.features.history.TimeRanges.TimeRange;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TimeRangesTest {
    private static final int LENGTH = 30;

    @Test
    void unionSubtractionAndIntersectionOfTimeRangesMatchThoseOfBitSets() {
        Random random = new Random(7);
        for (int round = 0; round < 2_000; round++) {
            TimeRanges one = random(random);
            TimeRanges other = random(random);
            BitSet plus = bits(one);
            plus.or(bits(other));
            BitSet minus = bits(one);
            minus.andNot(bits(other));
            BitSet within = bits(one);
            within.and(bits(other));

            assertThat(bits(one.unionWith(other))).as("%s + %s", one, other).isEqualTo(plus);
            assertThat(bits(one.subtract(other))).as("%s - %s", one, other).isEqualTo(minus);
            assertThat(bits(one.intersect(other)))
                    .as("%s within %s", one, other)
                    .isEqualTo(within);
            assertThat(one.overlaps(10, 12)).isEqualTo(!bits(one).get(10, 12).isEmpty());
        }
    }

    private static TimeRanges random(Random random) {
        List<TimeRange> spans = new ArrayList<>();
        for (int left = random.nextInt(5); left > 0; left--) {
            int from = random.nextInt(LENGTH);
            spans.add(new TimeRange(from, from + random.nextInt(10)));
        }
        return TimeRanges.union(spans);
    }

    private static BitSet bits(TimeRanges spans) {
        BitSet bits = new BitSet();
        spans.all().forEach(span -> bits.set((int) span.from(), (int) span.to()));
        return bits;
    }
}
