package dev.freno.cli.jobcommands;

import dev.freno.cli.request.NodeClient;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        description = {
            "Wait until an app may write to a store.",
            "freno wait --app archiver --store main1 --for 10m && next-chunk"
        },
        customSynopsis = "${COMMAND-FULL-NAME} -a APP -s STORE [OPTIONS]",
        exitCodeList = {
            "0:it may write",
            "1:it still must wait, or there is no such store",
            "2:wrong arguments, or the login is missing, is wrong or lacks the right",
            "3:no node answers, so it must wait"
        })
public final class WaitCommand extends ThrottleWaitingCommand {
    @Option(
            names = "--for",
            paramLabel = "TIME",
            description = "Give up after this time, for example 10m (default: never).")
    private @Nullable Duration limit;

    @Override
    protected int run(NodeClient node) throws InterruptedException {
        return awaitPermission(node, WorkerIds.ofCallingProcess(), limit);
    }

    @Override
    protected int runWithoutNode() {
        warnOfWritingWithoutNode();
        return EXIT_OK;
    }
}
