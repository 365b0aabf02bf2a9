package dev.freno.bench;

import dev.freno.cli.Freno;
import dev.freno.cli.HelpFlag;
import dev.freno.cli.LogLevels;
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

/** A command that measures nodes of its own on this machine, with real databases, and prints what it finds. */
public abstract class Bench implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    HelpFlag help = new HelpFlag();

    /** What serves, to be followed by the name of a configuration file. */
    List<String> serving = serving();

    PrintStream out = System.out;

    /** Refuses options that make no sense. */
    abstract void check();

    /** @throws BrokenPromiseException if a node did what it never may */
    abstract void measure() throws Exception;

    @Override
    public final Integer call() {
        check();
        LogLevels.quiet();
        try {
            measure();
            return 0;
        } catch (BrokenPromiseException e) {
            System.err.println("freno: " + e.getMessage());
            return 1;
        } catch (Exception e) {
            throw new IllegalStateException("this could not be measured", e);
        }
    }

    final void atLeast(int least, String option, int value) {
        demand(value >= least, option + " must be " + least + " or more, not " + value);
    }

    /** Refuses values of {@code --server} that name no database server. */
    final void demandKnownServers(List<String> servers) {
        for (String server : servers) {
            demand(
                    List.of("mariadb", "postgresql", "mysql").contains(server),
                    "--server: '" + server + "' is none of mariadb, postgresql and mysql");
        }
    }

    final void demand(boolean holds, String message) {
        if (!holds) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    /** By the command line of this JVM, so that a node runs with the same options and classes. */
    public static List<String> serving() {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        String classPath = System.getProperty("java.class.path");
        String first = classPath.split(File.pathSeparator, 2)[0];
        if (first.endsWith("/freno.jar")) { // installed: a node needs no more, and starts as others do
            command.removeIf(option -> option.startsWith("--enable-native-access"));
            command.addAll(List.of("-jar", first));
        } else {
            command.addAll(List.of("-cp", classPath, Freno.class.getName()));
        }
        command.addAll(List.of("serve", "--config"));
        return command;
    }

    /** One that takes several values. */
    abstract static class OfRounds extends Bench {
        @Option(names = "--rounds", description = "How many values are taken (default: ${DEFAULT-VALUE}).")
        int rounds;

        OfRounds(int usual) {
            rounds = usual;
        }

        @Override
        void check() {
            atLeast(1, "--rounds", rounds);
        }
    }

    /** One that can measure another freno, too. */
    abstract static class BesideAnother extends OfRounds {
        @Option(
                names = "--beside",
                paramLabel = "COMMAND",
                description = "Another freno to measure in turn with this one; a configuration file's name is"
                        + " appended, as in --beside '/path/to/freno --http --config'.")
        Optional<String> beside = Optional.empty();

        BesideAnother(int usual) {
            super(usual);
        }

        /** By their names in the output. */
        record Nodes(Map<String, GroupNode> all) implements AutoCloseable {
            @Override
            public void close() {
                all.values().forEach(GroupNode::close);
            }
        }

        /** Starts a node of this freno, and one of the other if there is one, with the same stores. */
        final Nodes start(String own, Path directory, String... stores) throws IOException {
            Map<String, GroupNode> nodes = new LinkedHashMap<>();
            nodes.put(own, GroupNode.alone(serving, directory.resolve(own), stores));
            if (beside.isPresent()) {
                List<String> other = List.of(beside.get().strip().split("\\s+"));
                nodes.put("beside", GroupNode.alone(other, directory.resolve("beside"), stores));
            }
            return new Nodes(nodes);
        }
    }
}
