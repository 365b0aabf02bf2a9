package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.StandaloneServer;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Runs {@link PrimarySessionsContract} on MariaDB. */
@Tag("slow")
class PrimarySessionsIT extends PrimarySessionsContract {
    private StandaloneServer lab;
    private String monitorPrivilege;

    @BeforeAll
    void start(TestInfo test) {
        lab = StandaloneServer.start(test.getTags());
        primary = lab.server();
        monitorPrivilege = test.getTags().contains("mysql") ? "replication client" : "replica monitor";
        primary.execute(
                "set global event_scheduler = on",
                "create user watcher identified by 'secret', blind identified by 'secret'",
                "grant %s on *.* to watcher, blind".formatted(monitorPrivilege),
                "grant process on *.* to watcher");
        startNode("MySQL", "\"MetricQuery\": \"select 0.25\"");
    }

    @AfterAll
    void stop() {
        stopNode();
        lab.close();
    }

    @Test
    void countsStayOutOfALogOfQueriesWithoutIndexes() {
        // Each count added an entry to the slow query log, up to twenty a second.
        primary.execute(
                "create user logged identified by 'secret'",
                "grant process, %s on *.* to logged".formatted(monitorPrivilege),
                "set global log_output = 'TABLE', global slow_query_log = on, global log_queries_not_using_indexes = on");
        String stores = """
                "MySQL": {"User": "logged", "Password": "secret", "ThrottleThreshold": 60, "MetricQuery": "select 0.25",
                  %s, "Clusters": {%s}}
                """.formatted(
                LocalNode.LONG_TIMEOUT_KEYS, LocalNode.clusterJson("logged", "\"Capacity\": 99", primary.address()));
        try (LocalNode logged = LocalNode.prepareConfigWithKeys("", stores).start()) {
            logged.awaitStatus(checkPath("logged"), 200);
        } finally {
            primary.execute("set global slow_query_log = off");
        }

        assertThat(primary.queryLong("select count(*) from mysql.slow_log"
                        + " where user_host like 'logged%' and sql_text like '%processlist%'"))
                .isZero();
    }

    @Override
    String storeType() {
        return "mysql";
    }

    @Override
    String sleepStatement() {
        return "select sleep(1)";
    }

    @Override
    String namedLockStatement() {
        return "select get_lock('leader', 600)";
    }

    @Override
    String slowNumber() {
        return "sleep(0.2)";
    }

    @Override
    void startUnreadQuery(Statement session) throws SQLException {
        session.setFetchSize(1);
        session.execute(
                "select repeat('x', 10000) from information_schema.collations a, information_schema.collations b");
    }
}
