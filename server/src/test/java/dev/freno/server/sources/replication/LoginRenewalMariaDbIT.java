package dev.freno.server.sources.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LoginRenewalMariaDbIT extends LoginRenewalScenarios {
    private MariaDbCluster cluster;

    @BeforeAll
    void start() {
        cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(0));
    }

    @AfterEach
    void removePolicy() {
        server().execute("set global max_password_errors = default");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Override
    DatabaseServer server() {
        return cluster.primary();
    }

    @Override
    String replicationPrivileges() {
        return "replica monitor, replication master admin";
    }

    @Override
    void lockAccountAfterTwoWrongPasswords() {
        server().execute("set global max_password_errors = 2");
    }

    @Override
    String setPasswordStatement() {
        return "set password for renewed = password('second')";
    }

    @Test
    void rejectionByAnotherServerIsAProblem() {
        try (MariaDbCluster other = MariaDbCluster.start(TestClusterConfig.ofReplicas(0))) {
            startNodes(1);
            proxy.redirectToPort(other.primary().port());
            countLoginsInRounds(2);
            assertThat(pollers.getFirst().rejectionOf(seed)).isNotNull();
        }
    }
}
