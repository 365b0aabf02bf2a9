package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BinlogCoordinatesTest {
    @ParameterizedTest
    @CsvSource({
        "binlog.000002, 4, binlog.000001, 999, true",
        "binlog.000001, 999, binlog.000002, 4, false",
        "binlog.000001, 999, binlog.000001, 999, true",
        "binlog.000001, 998, binlog.000001, 999, false",
        "binlog.1000000, 4, binlog.999999, 99, true",
        "binlog.999999, 99, binlog.1000000, 4, false"
    })
    void coordinatesAreOrderedByFileThenOffset(
            String file, long offset, String otherFile, long otherOffset, boolean expected) {
        assertThat(new BinlogCoordinates("a", file, offset)
                        .contains(new BinlogCoordinates("a", otherFile, otherOffset)))
                .isEqualTo(expected);
    }

    /**
     * Regression: the longer file name counted as the later binlog, so a replica that was detached by renaming its file
     * seemed up to date.
     */
    @Test
    void binlogsWithDifferentBaseNamesAreIncomparable() {
        BinlogCoordinates primary = new BinlogCoordinates("a", "binlog.000003", 75_228);
        for (String name : List.of("//binlog.000003:75228", "mysql-binlog.000001", "binlog", "binlog.x")) {
            BinlogCoordinates other = new BinlogCoordinates("a", name, 75_228);
            assertThat(other.contains(primary)).as(name).isFalse();
            assertThat(other.isComparableWith(primary)).as(name).isFalse();
            assertThat(primary.isComparableWith(other)).as(name).isFalse();
        }
    }

    /** After a restore of a primary without GTIDs, its broken replica seemed up to date until the third write. */
    @ParameterizedTest
    @CsvSource({
        "a, binlog.000001, 900, true",
        "a, binlog.000002, 499, true",
        "a, binlog.000002, 500, false",
        "a, binlog.000003, 4, false",
        "b, binlog.000001, 4, false"
    })
    void replicaBeyondTheEndOfItsPrimarysLogIsAhead(String primary, String file, long offset, boolean expected) {
        GtidSet replica =
                GtidSet.parse("", true).withBinlogCoordinates(new BinlogCoordinates("a", "binlog.000002", 500));
        assertThat(replica.isAheadOf(new BinlogCoordinates(primary, file, offset), primary))
                .isEqualTo(expected);
    }

    @Test
    void binlogsOfDifferentServersAreIncomparable() {
        BinlogCoordinates replica = new BinlogCoordinates("a", "binlog.000009", 4);
        BinlogCoordinates primary = new BinlogCoordinates("b", "binlog.000001", 4);
        assertThat(replica.contains(primary)).isFalse();
        assertThat(replica.isComparableWith(primary)).isFalse();
        assertThat(replica.isComparableWith(MariaDbPosition.parse("0-1-1", false)))
                .isFalse();
    }
}
