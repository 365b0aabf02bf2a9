package dev.freno.cli.terminal;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The size of a terminal's window.
 *
 * @param columns how many characters fit on a line
 * @param rows how many lines the window shows
 */
public record WindowSize(int columns, int rows) {
    /** The traditional terminal size, assumed if the output is not a terminal. */
    public static final WindowSize USUAL = new WindowSize(80, 24);

    private static final int STANDARD_OUTPUT = 1;
    private static final int STANDARD_ERROR = 2;

    /** The Linux ioctl request that returns a terminal's window size. */
    private static final long TIOCGWINSZ = 0x5413;

    /** Returns the size of the window that shows standard output; empty if that is not a terminal, or has no size. */
    public static Optional<WindowSize> current() {
        return read(STANDARD_OUTPUT);
    }

    /** Returns the width for standard output. Output to a pipe has the usual width, so that it can be pasted. */
    public static int currentColumns() {
        return current().orElse(USUAL).columns();
    }

    /** Like {@link #current}, but for standard error. */
    public static Optional<WindowSize> ofStandardError() {
        return read(STANDARD_ERROR);
    }

    private static Optional<WindowSize> read(int descriptor) {
        if (isPipeOrFile(descriptor)) {
            return Optional.empty();
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment answer = arena.allocate(ValueLayout.JAVA_SHORT, 4);
            int failure = (int) Ioctl.HANDLE.invokeExact(descriptor, TIOCGWINSZ, answer);
            WindowSize size = new WindowSize(
                    answer.getAtIndex(ValueLayout.JAVA_SHORT, 1), answer.getAtIndex(ValueLayout.JAVA_SHORT, 0));
            return failure == 0 && size.columns > 0 && size.rows > 0 ? Optional.of(size) : Optional.empty();
        } catch (Throwable e) {
            throw new IllegalStateException("ioctl cannot be called", e);
        }
    }

    /** Spares scripts the linking of {@code ioctl}, which takes longer than some commands. */
    private static boolean isPipeOrFile(int descriptor) {
        try {
            Path target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor));
            return !target.startsWith("/dev") || target.endsWith("null");
        } catch (IOException unknown) {
            return !System.getProperty("os.name", "").equals("Linux");
        }
    }

    /** Breaks the lines of a text between words, so that they fit into this window. */
    public String wrap(String text) {
        return WordWrap.wrap(text, columns);
    }

    /** Holds the native handle of {@code ioctl}, so that it is linked only on first use. */
    private static final class Ioctl {
        @SuppressWarnings("restricted")
        static final MethodHandle HANDLE = Linker.nativeLinker()
                .downcallHandle(
                        Linker.nativeLinker().defaultLookup().findOrThrow("ioctl"),
                        FunctionDescriptor.of(
                                ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG, ValueLayout.ADDRESS),
                        Linker.Option.firstVariadicArg(2));
    }
}
