package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GtidSetTest {
    private static final String A = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
    private static final String B = "4f22ab58-71ca-11e1-9e33-c80aa9429562";

    private static GtidSet mySql(String text) {
        return GtidSet.parse(text.replace("A", A).replace("B", B), false);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "A:1-10 | A:1-10 | true",
                "A:1-11 | A:1-10 | true",
                "A:1-9 | A:1-10 | false",
                "A:1-4:6-10 | A:1-10 | false",
                "A:1-4:6-10 | A:1-4:6-9 | true",
                "A:1-10 | A:1-4:6-9 | true",
                "A:6-10:1-4 | A:7 | true",
                "A:1-3:5:7-20 | A:5:9-20 | true",
                "A:1-3:5:7-20 | A:4 | false",
                "A:1-10, B:1-5 | B:1-5 | true",
                "A:1-10 | A:1-10,B:1 | false",
                "A:1-3:backup:1-7 | A:1-3:backup:1-7 | true",
                "A:1-9 | A:1-3:backup:1-7 | false",
                "A:1-3:backup:1-7 | A:1-7 | false",
                "A:backup:1-7:nightly:2 | A:nightly:2 | true"
            })
    void setContainsAnotherOnlyIfNoTransactionIsMissing(String mine, String theirs, boolean expected) {
        assertThat(mySql(mine).contains(mySql(theirs))).isEqualTo(expected);
    }

    @Test
    void everySetContainsTheEmptySet() {
        assertThat(mySql("A:1").contains(mySql(""))).isTrue();
        assertThat(mySql("").contains(mySql("A:1"))).isFalse();
    }

    /**
     * The GTID set of a replica that was set up by file and position lacks the transactions that came with its backup.
     */
    @Test
    void filePositionReplicaWithoutTheEarliestGtidsIsIncomparable() {
        GtidSet primary = mySql("A:1-100");
        assertThat(GtidSet.parse(A + ":60-100", true).isComparableWith(primary)).isFalse();
        assertThat(GtidSet.parse(B + ":1-100", true).isComparableWith(primary)).isFalse();
        assertThat(GtidSet.parse(A + ":1-60", true).isComparableWith(primary)).isTrue();
        assertThat(GtidSet.parse(A + ":60-100", false).isComparableWith(primary))
                .as("with auto-position it will get them")
                .isTrue();
        assertThat(primary.isComparableWith(new BinlogCoordinates("A", "binlog.000001", 4)))
                .isFalse();
    }

    @Test
    void setsWithTheSameTransactionsAreEqual() {
        assertThat(mySql("A:1-3, B:2")).isEqualTo(mySql("B:2,A:1-3")).hasSameHashCodeAs(mySql("B:2,A:1-3"));
        assertThat(mySql("A:1-3")).isNotEqualTo(mySql("A:1-4"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "A:1-10 | A:3-4 | A:1-2:5-10 | A:3-4",
                "A:1-10:20-30 | A:5-25 | A:1-4:26-30 | A:5-10:20-25",
                "A:1-10 | A:0-20 | '' | A:1-10",
                "A:3:5:7 | A:4-6 | A:3:7 | A:5",
                "A:1-2,B:1 | B:1-9 | A:1-2 | B:1",
                "A:1-3:backup:1-2 | A:2 | A:1:3,A:backup:1-2 | A:2"
            })
    void subtractAndIntersectPartitionASet(String all, String other, String without, String common) {
        assertThat(mySql(all).subtract(mySql(other)).toDisplayText())
                .isEqualTo(mySql(without).toDisplayText());
        assertThat(mySql(all).intersect(mySql(other)).toDisplayText())
                .isEqualTo(mySql(common).toDisplayText());
        assertThat(mySql(without).union(mySql(common))).isEqualTo(mySql(all));
    }

    @Test
    void gapsAreTheTransactionsMissingBeforeLaterOnes() {
        assertThat(mySql("A:1-7:9-20").gaps().toDisplayText()).isEqualTo(A + ":8");
        assertThat(mySql("A:1-7:9-20").describeTransactionGap(mySql("A:1-15")))
                .isEqualTo("it lacks " + A + ":8 and has later transactions");
        assertThat(mySql("A:1-7").describeTransactionGap(mySql("A:1-15"))).isNull();
        assertThat(mySql("A:1-7:9:11:13").union(mySql("A:8,B:1")).toDisplayText())
                .isEqualTo(A + ":1-9:11:13," + B + ":1");
    }

    @Test
    void displayTextOfManyRangesIsTruncated() {
        String many = IntStream.range(1, 1_000).mapToObj(i -> ":" + 2 * i).collect(Collectors.joining());
        assertThat(mySql("A" + many).toDisplayText()).hasSizeLessThan(200).endsWith("…");
    }

    /** freno keeps thousands of GTID sets per server, and a server with a long history has large sets. */
    @Test
    void successiveSetsShareUnchangedIntervalArrays() {
        String past = IntStream.range(0, 2_000)
                .mapToObj(i -> String.format("%08x-71ca-11e1-9e33-c80aa9429562:1-%d:%d-%d", i, i + 1, i + 9, i + 99))
                .collect(Collectors.joining(",\n"));
        GtidSet before = mySql(past + ",A:1-7");
        GtidSet now = mySql(past + ",A:1-8,B:1").shareIntervalArraysWith(before);
        assertThat(now).isEqualTo(mySql(past + ",A:1-8,B:1"));
        assertThat(now.contains(before)).isTrue();
        assertThat(before.contains(now)).isFalse();
        String old = "00000007-71ca-11e1-9e33-c80aa9429562";
        assertThat(now.ranges().get(old)).isSameAs(before.ranges().get(old));
        assertThat(mySql("B:1").shareIntervalArraysWith(before)).isEqualTo(mySql("B:1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"A::1", "A:1-", "A:1-x", "A:99999999999999999999"})
    void malformedGtidSetIsRejected(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> mySql(text));
    }
}
