package dev.freno.cli;

import dev.freno.cli.terminal.PlainWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of freno's commands, with the {@code --help} flag, the output streams and the exit codes. */
abstract class FrenoCommand implements Callable<Integer> {
    static final int FINE = 0;
    static final int FAILED = 1;
    static final int MISUSED = 2;
    static final int NO_ANSWER = 3;

    @Spec
    CommandSpec spec;

    @Mixin
    HelpFlag help = new HelpFlag();

    /**
     * The body of a command, which returns the exit code. An {@link IOException} is printed as an error, with exit code
     * 1.
     */
    interface CommandBody {
        int run() throws IOException, InterruptedException;
    }

    abstract int run() throws IOException, InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        return call(this::run);
    }

    final int call(CommandBody work) throws InterruptedException {
        try {
            return work.run();
        } catch (IOException e) {
            return failed(FAILED, String.valueOf(e.getMessage()));
        } finally {
            out().flush();
        }
    }

    /** Returns standard output for human-readable text, with terminal control characters filtered out. */
    final PrintWriter out() {
        return new PlainWriter(programOut());
    }

    /** Returns unfiltered standard output, for machine-readable text such as JSON. */
    final PrintWriter programOut() {
        return spec.commandLine().getOut();
    }

    final PrintWriter err() {
        return new PlainWriter(spec.commandLine().getErr());
    }

    /** Prints one or more lines to standard error, so that they stay out of piped output. */
    final void tell(String text) {
        write(err(), text);
    }

    /** Prints one or more lines to standard output. */
    final void show(String text) {
        write(out(), text);
    }

    private static void write(PrintWriter to, String text) {
        to.print(text + System.lineSeparator());
        to.flush();
    }

    final int failed(int code, String why) {
        tell("error: " + why);
        return code;
    }
}
