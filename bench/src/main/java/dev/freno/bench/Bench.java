package dev.freno.bench;

import dev.freno.cli.Freno;
import dev.freno.cli.command.HelpFlag;
import dev.freno.cli.log.LogLevels;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Base class of the {@code freno bench} subcommands, which start freno nodes and databases on this machine, measure
 * them, and print the results.
 */
public abstract class Bench implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    HelpFlag help = new HelpFlag();

    /** The command line that starts a freno node. The path of a configuration file must be appended. */
    List<String> serveCommandLine = serveCommandLine();

    /** The command line that starts freno as a user does. A subcommand and its arguments must be appended. */
    List<String> launcher = launcherCommand();

    PrintStream out = System.out;

    /** Throws a usage error if a command-line option has an invalid value. */
    abstract void validateOptions();

    /**
     * Runs the benchmark and prints its results.
     *
     * @throws GuaranteeViolatedException if freno violated one of its guarantees, or a measured job failed
     */
    abstract void measure() throws Exception;

    @Override
    public final Integer call() {
        validateOptions();
        LogLevels.logErrorsOnly();
        try {
            measure();
            return 0;
        } catch (GuaranteeViolatedException e) {
            System.err.println("freno: " + e.getMessage());
            return 1;
        } catch (Exception e) {
            throw new IllegalStateException("this could not be measured", e);
        }
    }

    final void requireOptionAtLeast(int least, String option, int value) {
        requireValidOption(value >= least, option + " must be " + least + " or more, not " + value);
    }

    final void validateServerOption(List<String> servers, List<String> knownNames) {
        for (String server : servers) {
            requireValidOption(
                    knownNames.contains(server),
                    "--server: '" + server + "' is none of " + String.join(", ", knownNames));
        }
    }

    final void requireValidOption(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    /** Builds the command line that starts a freno node with the same JVM options and classes as this process. */
    public static List<String> serveCommandLine() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        String classPath = System.getProperty("java.class.path");
        String first = classPath.split(File.pathSeparator, 2)[0];
        // When freno runs from an installed package, start the node with "java -jar freno.jar", as in production. The
        // node needs none of the benchmark's other jars.
        if (first.endsWith("/freno.jar")) {
            command.removeIf(option -> option.startsWith("--enable-native-access"));
            command.addAll(List.of("-jar", first));
        } else {
            command.addAll(List.of("-cp", classPath, Freno.class.getName()));
        }
        command.addAll(List.of("serve", "--config"));
        return command;
    }

    /**
     * Returns the script that has started this process, because that script chooses the JVM options and the class
     * archive for each subcommand. Without a script, as in an IDE, returns the command line of this JVM.
     */
    private static List<String> launcherCommand() {
        String script = System.getProperty("freno.command");
        List<String> serve = serveCommandLine();
        return script == null ? serve.subList(0, serve.indexOf("serve")) : List.of(script);
    }

    /** A benchmark that repeats its measurement {@code --rounds} times. */
    abstract static class RepeatedBench extends Bench {
        @Option(names = "--rounds", description = "How many values are taken (default: ${DEFAULT-VALUE}).")
        int rounds;

        RepeatedBench(int defaultRounds) {
            rounds = defaultRounds;
        }

        @Override
        void validateOptions() {
            requireOptionAtLeast(1, "--rounds", rounds);
        }
    }

    /** A benchmark that can also measure a second freno program, given by {@code --beside}, for comparison. */
    abstract static class ComparisonBench extends RepeatedBench {
        @Option(
                names = "--beside",
                paramLabel = "COMMAND",
                description = "Another freno to measure in turn with this one; a configuration file's name is"
                        + " appended, as in --beside '/path/to/freno --http --config'.")
        Optional<String> beside = Optional.empty();

        ComparisonBench(int defaultRounds) {
            super(defaultRounds);
        }

        /**
         * The running freno nodes that a benchmark compares, keyed by the names under which their results are printed.
         */
        record ComparedFrenoNodes(Map<String, FrenoNodeProcess> all) implements AutoCloseable {
            @Override
            public void close() {
                all.values().forEach(FrenoNodeProcess::close);
            }
        }

        /**
         * Starts the freno nodes to compare, with the same stores: one node of this build and, if {@code --beside} is
         * given, one node of the freno program that the option names.
         */
        final ComparedFrenoNodes startFrenoNodesToCompare(String ownName, Path directory, String... stores)
                throws IOException {
            Map<String, FrenoNodeProcess> nodes = new LinkedHashMap<>();
            nodes.put(ownName, FrenoNodeProcess.startStandalone(serveCommandLine, directory.resolve(ownName), stores));
            if (beside.isPresent()) {
                List<String> other = List.of(beside.get().strip().split("\\s+"));
                nodes.put("beside", FrenoNodeProcess.startStandalone(other, directory.resolve("beside"), stores));
            }
            return new ComparedFrenoNodes(nodes);
        }
    }
}
