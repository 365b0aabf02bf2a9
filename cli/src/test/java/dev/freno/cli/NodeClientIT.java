package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NodeClientIT {
    private static final String JOB = """
            import dns from "node:dns";
            import net from "node:net";
            import { Permission } from "./freno.mjs";

            net.setDefaultAutoSelectFamily(false); // as in Node.js 18
            const addresses = [{ address: "::1", family: 6 }, { address: "127.0.0.1", family: 4 }];
            dns.lookup = (name, options, done) => (options.all ? done(null, addresses) : done(null, "::1", 6));

            await new Permission("archiver", "fine", { longestWait: 5 }).wait();
            console.log("written");
            """;

    /** In Node.js 18, a job asked only ::1 for localhost, while freno listens on 127.0.0.1, and waited forever. */
    @Test
    void nodeJsClientTriesTheSecondIpAddressOfAHostName(@TempDir Path directory) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor("js"));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        try (MisbehavingServer freno = new MisbehavingServer();
                ChildProcess job = jobs.start(
                        "job",
                        "js",
                        JOB,
                        List.of("FRENO_URL=" + freno.retryAfterUrl().replace("127.0.0.1", "localhost")))) {
            assertThat(job.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(job::logTail)
                    .isTrue();
            assertThat(jobs.readOutputLines("job")).as(job::logTail).containsExactly("written");
        }
    }
}
