package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.server.stores.mysql.MetricQuery.BuiltInQuery;
import dev.freno.server.stores.mysql.MetricQuery.HeartbeatQuery;
import dev.freno.server.stores.mysql.MetricQuery.SelectQuery;
import dev.freno.server.stores.mysql.MetricQuery.ShowQuery;
import dev.freno.server.stores.mysql.MetricQuery.TableName;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class MetricQueryTest {
    private static final TableName HEARTBEAT = new TableName("Meta", "heart-beat$1");

    static Stream<Arguments> queries() {
        return Stream.of(
                Arguments.of("", BuiltInQuery.USUAL_LAG),
                Arguments.of(" \n", BuiltInQuery.USUAL_LAG),
                Arguments.of("Lag", BuiltInQuery.LAG),
                Arguments.of("replication-lag", BuiltInQuery.REPLICATION_LAG),
                Arguments.of(" Performance-Schema-LAG ", BuiltInQuery.PERFORMANCE_SCHEMA_LAG),
                Arguments.of("threads-running", BuiltInQuery.THREADS_RUNNING),
                Arguments.of("history-list-length", BuiltInQuery.HISTORY_LIST_LENGTH),
                Arguments.of("HEARTBEAT:Meta.heart-beat$1", new HeartbeatQuery(HEARTBEAT, false, null)),
                Arguments.of("heartbeat-utc:Meta.heart-beat$1", new HeartbeatQuery(HEARTBEAT, true, null)),
                Arguments.of(
                        "heartbeat:Meta.heart-beat$1@4294967295", new HeartbeatQuery(HEARTBEAT, false, 4294967295L)),
                Arguments.of("\tSELECT(1)", new SelectQuery("SELECT(1)")),
                Arguments.of(
                        "with t as (select 1 a) select a from t",
                        new SelectQuery("with t as (select 1 a) select a from t")),
                Arguments.of("Show status like 'x'", new ShowQuery("Show status like 'x'")));
    }

    @ParameterizedTest
    @MethodSource("queries")
    void supportedQueriesParseAndRoundTrip(String text, MetricQuery expected) {
        assertThat(MetricQuery.parse(text)).isEqualTo(expected);
        assertThat(MetricQuery.parse(expected.text())).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete from t", "selectx", "replication_lag", "replication-lag;", "heartbeat", "lags"})
    void unsupportedQueryIsRejectedListingTheAlternatives(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> MetricQuery.parse(text))
                .withMessageStartingWith("'" + text + "' is not a metric query")
                .withMessageContainingAll(
                        "select, with or show",
                        "heartbeat:schema.table",
                        "heartbeat-utc:schema.table",
                        BuiltInQuery.REPLICATION_LAG.text(),
                        BuiltInQuery.PERFORMANCE_SCHEMA_LAG.text(),
                        BuiltInQuery.THREADS_RUNNING.text(),
                        BuiltInQuery.HISTORY_LIST_LENGTH.text());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "table",
                ".",
                "s.",
                "a.b.c",
                "s. t",
                "s.t`",
                "`s`.`t`",
                "s.t; drop table x",
                "s.t where 1=1",
                "s.t\u0000",
                "s.'t'",
                "s.t\\",
                "s.t@",
                "s.t@db1",
                "s.t@1 or 1=1"
            })
    void invalidHeartbeatTableIsNamedInTheError(String table) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> MetricQuery.parse("heartbeat:x" + table))
                .withMessageContaining("'x" + table.stripTrailing() + "' is not a table");
    }

    @Test
    void overlongOrDottedIdentifierIsRejected() {
        String longest = "é".repeat(64);
        assertThat(TableName.parse(longest + ".t").toQuotedSql()).isEqualTo("`" + longest + "`.`t`");
        assertThatIllegalArgumentException().isThrownBy(() -> TableName.parse(longest + "x.t"));
        assertThatIllegalArgumentException().isThrownBy(() -> new TableName("s", "a.b"));
    }
}
