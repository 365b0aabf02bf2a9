package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.ConnectionCountingFreno.ReceivedCheck;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plays the cases of {@code clients/cases.md} in which a job takes several turns. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class ClientTurnsIT {
    /** The same job in each language. It uses another store for each group of cases. */
    private static final Map<String, String> JOBS = Map.of("python", """
                    from threading import Thread
                    from freno import Permission

                    loop = Permission("job", "turns", low_priority=True)
                    loop.retry_after()
                    loop.wait()
                    loop.wait()

                    shared = Permission("job", "long-turns")
                    shared.wait()
                    shared.wait()
                    other = Thread(target=shared.wait)
                    other.start()
                    other.join()
                    shared.end_turn()
                    shared.end_turn()
                    with shared.turn():
                        pass

                    with Permission("job", "fine").turn():
                        pass
                    Permission("job", "crowded", longest_wait=2, longest_hold=0).wait()
                    """, "ruby", """
                    require_relative "freno"

                    low = Freno::Permission.new("job", "turns", low_priority: true)
                    low.retry_after
                    2.times { low.wait }

                    shared = Freno::Permission.new("job", "long-turns")
                    2.times { shared.wait }
                    Fiber.new { shared.wait }.resume
                    2.times { shared.end_turn }
                    shared.turn {}

                    Freno::Permission.new("job", "fine").turn {}
                    Freno::Permission.new("job", "crowded", longest_wait: 2, longest_hold: 0).wait
                    """, "js", """
                    import { Permission } from "./freno.mjs";

                    const loop = new Permission("job", "turns", { lowPriority: true });
                    await loop.retryAfter();
                    // Regression: each call of such a function was a new worker, whose turn never ended.
                    const readAndWait = () => new Promise(setImmediate).then(() => loop.wait());
                    await readAndWait();
                    await readAndWait();

                    const shared = new Permission("job", "long-turns");
                    await shared.wait();
                    const other = new Promise(setImmediate).then(() => shared.wait());
                    await shared.wait();
                    await other;
                    await shared.endTurn();
                    await shared.endTurn();
                    await shared.turn(() => shared.wait());

                    await new Permission("job", "fine").turn(() => {});
                    await new Permission("job", "crowded", { longestWait: 2, longestHold: 0 }).wait();
                    """, "go", """
                    loop := freno.NewPermission("job", "turns").WithLowPriority()
                    fmt.Println(loop.RetryAfter(ctx))
                    loop.Wait(ctx)
                    loop.Wait(ctx)

                    shared := freno.NewPermission("job", "long-turns")
                    shared.Wait(ctx)
                    shared.Wait(ctx)
                    other := make(chan error)
                    go func() { other <- shared.Wait(ctx) }()
                    <-other
                    shared.EndTurn()
                    shared.EndTurn()
                    shared.Turn(ctx, func() error { return nil })

                    freno.NewPermission("job", "fine").Turn(ctx, func() error { return nil })
                    ctx, cancel := context.WithTimeout(ctx, 10e9)
                    defer cancel()
                    if err := freno.NewPermission("job", "crowded").Wait(ctx); err != nil {
                    	log.Fatal(err)
                    }
                    """, "sh", """
                    set -eu
                    . ./freno-wait
                    FRENO_PRIORITY=low
                    FRENO_LONGEST_WAIT=0
                    freno_wait job turns
                    unset FRENO_LONGEST_WAIT
                    freno_wait job turns
                    freno_wait job turns
                    unset FRENO_PRIORITY

                    freno_wait job long-turns
                    (freno_end_turn job long-turns && freno_wait job long-turns)
                    freno_end_turn job long-turns
                    freno_end_turn job long-turns
                    freno_wait job long-turns
                    freno_end_turn job long-turns

                    freno_wait job fine
                    freno_end_turn job fine
                    FRENO_LONGEST_WAIT=1
                    freno_wait job crowded
                    """);

    /** Returns the queries for a store, with the workers numbered in the order of their first request. */
    private static List<String> queriesFor(String store, ConnectionCountingFreno freno) {
        List<ReceivedCheck> checks = freno.receivedChecks().stream()
                .filter(check -> check.store().equals(store))
                .toList();
        List<String> workers = checks.stream()
                .map(ReceivedCheck::worker)
                .filter(id -> !id.isEmpty())
                .distinct()
                .toList();
        return checks.stream()
                .map(check -> check.path()
                        .replaceFirst("^[^?]*\\??", "")
                        .replaceFirst("worker=[^&]*", "worker=" + workers.indexOf(check.worker()))
                        .replaceFirst("wait=[^&]*", "wait"))
                .toList();
    }

    /** All workers of a client shared each permission, so the node could not limit the chunks that run at once. */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "js", "go", "sh"})
    void eachWorkerTakesAndEndsItsOwnTurns(String language, @TempDir Path directory) throws IOException {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(language));
        ClientScriptRunner jobs = ClientScriptRunner.withLongTimeouts(directory);
        try (ConnectionCountingFreno freno = ConnectionCountingFreno.keepingConnections();
                ChildProcess job =
                        jobs.start("job", language, JOBS.get(language), List.of("FRENO_URL=" + freno.url()))) {
            assertThat(job.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(job::logTail)
                    .isTrue();

            assertThat(job.logTail()).isEmpty();
            assertThat(queriesFor("turns", freno))
                    .containsExactly("p=low", "worker=0&wait&p=low", "worker=0&wait&p=low");
            assertThat(queriesFor("long-turns", freno))
                    .containsExactly(
                            "worker=0&wait", "worker=1&wait", "worker=0&done", "worker=0&wait", "worker=0&done");
            assertThat(queriesFor("fine", freno)).containsExactly("worker=0&wait");
            assertThat(queriesFor("crowded", freno))
                    .as("no busy loop")
                    .hasSizeLessThan(200)
                    .startsWith("worker=0&wait")
                    .last()
                    .asString()
                    .doesNotContain("worker");
            if (!language.equals("sh")) {
                assertThat(freno.connectionCount()).isLessThan(10);
            }
        }
    }
}
