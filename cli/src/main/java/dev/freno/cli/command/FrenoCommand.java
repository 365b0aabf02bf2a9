package dev.freno.cli.command;

import dev.freno.cli.terminal.SanitizingWriter;
import dev.freno.cli.terminal.WindowSize;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of freno's commands, with the {@code --help} flag, the output streams and the exit codes. */
public abstract class FrenoCommand implements Callable<Integer> {
    public static final int EXIT_OK = 0;
    public static final int EXIT_FAILED = 1;
    public static final int EXIT_USAGE = 2;
    public static final int EXIT_NO_ANSWER = 3;

    @Spec
    protected CommandSpec spec;

    @Mixin
    HelpFlag help = new HelpFlag();

    /**
     * The body of a command, which returns the exit code. An {@link IOException} is printed as an error, with exit code
     * 1.
     */
    protected interface CommandBody {
        int run() throws IOException, InterruptedException;
    }

    /**
     * Returns the name by which freno was invoked, such as {@code ./freno}, so that suggested commands can be pasted.
     */
    public static String programName() {
        return System.getProperty("freno.command", "freno");
    }

    protected abstract int run() throws IOException, InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        return call(this::run);
    }

    protected final int call(CommandBody work) throws InterruptedException {
        try {
            return work.run();
        } catch (IOException e) {
            return failWithExitCode(EXIT_FAILED, String.valueOf(e.getMessage()));
        } finally {
            out().flush();
        }
    }

    /** Returns standard output for human-readable text, with terminal control characters filtered out. */
    protected final PrintWriter out() {
        return new SanitizingWriter(unfilteredStdout(), WindowSize::current);
    }

    /** Returns unfiltered standard output, for machine-readable text such as JSON. */
    protected final PrintWriter unfilteredStdout() {
        return spec.commandLine().getOut();
    }

    protected final PrintWriter err() {
        return new SanitizingWriter(spec.commandLine().getErr(), WindowSize::ofStandardError);
    }

    /** Prints one or more lines to standard error, so that they stay out of piped output. */
    protected final void printToStderr(String text) {
        printLineAndFlush(err(), text);
    }

    /** Prints one or more lines to standard output. */
    protected final void printToStdout(String text) {
        printLineAndFlush(out(), text);
    }

    private static void printLineAndFlush(PrintWriter to, String text) {
        to.print(text + System.lineSeparator());
        to.flush();
    }

    protected final int failWithExitCode(int code, String why) {
        printToStderr("error: " + why);
        return code;
    }
}
