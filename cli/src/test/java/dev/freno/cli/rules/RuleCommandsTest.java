package dev.freno.cli.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import dev.freno.cli.FakeFreno;
import org.junit.jupiter.api.Test;

class RuleCommandsTest {
    private static String sent(String... command) {
        try (FakeFreno node = FakeFreno.ofThisImplementation()) {
            String[] words = new String[command.length + 2];
            System.arraycopy(command, 0, words, 0, command.length);
            words[command.length] = "--server";
            words[command.length + 1] = node.url();
            assertThat(CommandNode.runWithoutServer(words).exitCode()).isZero();
            return String.join("\n", node.receivedWriteRequests());
        }
    }

    /**
     * Regression: {@code --for 30m} kept the ratio of an existing partial throttle, so half of the checks stayed
     * allowed.
     */
    @Test
    void throttleWithOnlyADurationSendsRatio1() {
        assertThat(sent("throttle", "job", "--for", "30m")).isEqualTo("POST /throttle-app/job?ttlMinutes=30&ratio=1");
        assertThat(sent("throttle", "job", "--ratio", "0.5")).isEqualTo("POST /throttle-app/job?ratio=0.5");
        assertThat(sent("throttle", "job")).isEqualTo("POST /throttle-app/job");
    }

    /** Regression: {@code --for 30ms}, a typing error for 30m, throttled an app permanently. */
    @Test
    void ruleDurationBelowASecondIsRejected() {
        assertThat(sent("throttle", "job", "--for", "30s")).isEqualTo("POST /throttle-app/job?ttlMinutes=1&ratio=1");
        assertThat(sent("throttle", "job", "--for", "0")).isEqualTo("POST /throttle-app/job?ttlMinutes=0&ratio=1");
        assertThat(CommandNode.runWithoutServer("throttle", "job", "--for", "30ms"))
                .satisfies(refused -> assertThat(refused.exitCode()).isEqualTo(2))
                .satisfies(refused -> assertThat(refused.err()).contains("write --for 30m"));
        assertThat(CommandNode.runWithoutServer("skip-host", "db1", "--for", "30ms")
                        .exitCode())
                .isEqualTo(2);
    }

    /** The store of "db1@postgresql/orders" was refused for its slash, although all commands show stores like that. */
    @Test
    void skipHostRemovesTheStoreTypeFromTheName() {
        assertThat(sent("skip-host", "db1:5432@postgresql/orders")).isEqualTo("POST /skip-host/db1%3A5432%40orders");
        assertThat(sent("recover-host", "db1@postgresql/orders")).isEqualTo("DELETE /skip-host/db1%40orders");
        assertThat(CommandNode.runWithoutServer("skip-host", "10.0.0.0/8").exitCode())
                .isEqualTo(2);
    }

    /** A script whose variable was not set exempted its app on all stores. */
    @Test
    void emptyStoreNameIsRejected() {
        for (String store : new String[] {"", "mysql/"}) {
            assertThat(CommandNode.runWithoutServer("exempt", "job", "--store", store)
                            .exitCode())
                    .isEqualTo(2);
        }
    }
}
