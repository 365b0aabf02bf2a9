package dev.freno.server.sources.replication;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MySqlServer;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("mysql")
@Tag("slow")
class LoginRenewalMySqlIT extends LoginRenewalScenarios {
    private MySqlServer server;

    @BeforeAll
    void start() {
        server = MySqlServer.start(Path.of(System.getProperty("mysql.root", "/")), 1, "--performance-schema=OFF");
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @Override
    DatabaseServer server() {
        return server;
    }

    @Override
    String replicationPrivileges() {
        return "replication client, replication slave";
    }

    @Override
    void lockAccountAfterTwoWrongPasswords() {
        server.execute("alter user renewed failed_login_attempts 2 password_lock_time 1");
    }

    @Override
    String setPasswordStatement() {
        return "set password for renewed = 'second'";
    }
}
