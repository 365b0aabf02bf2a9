package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.mysql.FilteredGtidDomains.FilteredChannel;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FilteredGtidDomainsTest {
    private static final GtidDomains TWO = new GtidDomains(Set.of("2"), false);
    private static final GtidDomains ONLY_ZERO = new GtidDomains(Set.of("0"), true);

    private final FilteredGtidDomains unsent = new FilteredGtidDomains();
    private long now;

    private static InstanceKey at(int id) {
        return new InstanceKey("db" + id, 3306);
    }

    private static FilteredChannel from(int id, GtidDomains filtered) {
        return new FilteredChannel(new SourceChannel(at(id), "" + id, true), filtered);
    }

    private GtidDomains of(int id, String applied, String logged, FilteredChannel... channels) {
        return unsent.recordReplica(
                at(id),
                "" + id,
                List.of(channels),
                MariaDbPosition.parse(applied, false),
                MariaDbPosition.parse(logged, false),
                now);
    }

    @Test
    void domainSetsSupportUnionIntersectionAndComplement() {
        assertThat(TWO.union(ONLY_ZERO)).isEqualTo(ONLY_ZERO);
        assertThat(TWO.intersect(ONLY_ZERO)).isEqualTo(TWO);
        assertThat(ONLY_ZERO.intersect(TWO)).isEqualTo(TWO);
        assertThat(ONLY_ZERO.intersect(TWO.complement())).isEqualTo(new GtidDomains(Set.of("0", "2"), true));
        assertThat(TWO.union(new GtidDomains(Set.of("3"), false))).isEqualTo(new GtidDomains(Set.of("2", "3"), false));
        assertThat(ONLY_ZERO.contains("0")).isFalse();
        assertThat(ONLY_ZERO.contains("7")).isTrue();
    }

    @Test
    void serverWithoutChannelsFiltersNoDomains() {
        assertThat(of(2, "0-1-9", "0-1-9")).isEqualTo(GtidDomains.NONE);
    }

    @Test
    void domainsFilteredAnywhereUpstreamAreInherited() {
        assertThat(of(2, "0-1-9", "0-1-9", from(1, TWO))).isEqualTo(TWO);
        assertThat(of(3, "0-1-9", "0-1-9", from(2, GtidDomains.NONE))).isEqualTo(TWO);
        assertThat(of(4, "0-1-9", "0-1-9", from(3, GtidDomains.NONE))).isEqualTo(TWO);
        assertThat(of(5, "0-1-9", "0-1-9", from(1, GtidDomains.NONE))).isEqualTo(GtidDomains.NONE);
    }

    /** Transactions that the relay logged before the filter was set still arrive, and are lag until then. */
    @Test
    void domainIsNotFilteredUntilItsEarlierTransactionsAreApplied() {
        assertThat(of(2, "0-1-9,2-1-5", "0-1-9,2-1-3", from(1, TWO))).isEqualTo(TWO);
        assertThat(of(3, "0-1-9,2-1-2", "", from(2, GtidDomains.NONE)).contains("2"))
                .isFalse();
        assertThat(of(3, "0-1-9,2-1-3", "", from(2, GtidDomains.NONE)).contains("2"))
                .isTrue();
    }

    @Test
    void multiSourceReplicaFiltersOnlyDomainsThatNoSourceSends() {
        assertThat(of(3, "", "", from(1, TWO), from(2, GtidDomains.NONE)).contains("2"))
                .isFalse();
        assertThat(of(3, "", "", from(1, TWO), from(2, ONLY_ZERO)).contains("2"))
                .isTrue();
    }

    @Test
    void staleOrForgottenSourcePassesOnNoFilters() {
        assertThat(of(2, "", "", from(1, TWO))).isEqualTo(TWO);
        now = 20_000_000_000L;
        assertThat(of(3, "", "", from(2, GtidDomains.NONE)).contains("2")).isFalse();
        assertThat(of(2, "", "", from(1, TWO))).isEqualTo(TWO);
        assertThat(of(3, "", "", from(2, GtidDomains.NONE)).contains("2")).isTrue();
        unsent.forgetServer(at(2), "2");
        assertThat(of(3, "", "", from(2, GtidDomains.NONE)).contains("2")).isFalse();
    }

    /**
     * A source's own address identifies it exactly. Behind another address may be any server with the same {@code
     * server_id}.
     */
    @Test
    void ambiguousServerIdFiltersOnlyDomainsThatAllCandidatesFilter() {
        GtidDomains byAnotherAddress = GtidDomains.NONE;
        var _ = unsent.recordReplica(
                at(2),
                "7",
                List.of(from(1, TWO)),
                MariaDbPosition.parse("", false),
                MariaDbPosition.parse("", false),
                0);
        FilteredChannel channel =
                new FilteredChannel(new SourceChannel(new InstanceKey("vip", 3306), "7", true), byAnotherAddress);
        assertThat(of(4, "", "", channel).contains("2")).isTrue();
        var _ = unsent.recordReplica(
                at(3),
                "7",
                List.of(from(1, GtidDomains.NONE)),
                MariaDbPosition.parse("", false),
                MariaDbPosition.parse("", false),
                0);
        assertThat(of(4, "", "", channel).contains("2")).isFalse();
    }
}
