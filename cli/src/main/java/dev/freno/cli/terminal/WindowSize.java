package dev.freno.cli.terminal;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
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

    /** The Linux ioctl request that returns a terminal's window size. */
    private static final long TIOCGWINSZ = 0x5413;

    /** Reads the window size with a cheap ioctl. Empty if standard output is not a terminal or has no size. */
    static Optional<WindowSize> current() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment answer = arena.allocate(ValueLayout.JAVA_SHORT, 4);
            int failure = (int) Ioctl.HANDLE.invokeExact(STANDARD_OUTPUT, TIOCGWINSZ, answer);
            WindowSize size = new WindowSize(
                    answer.getAtIndex(ValueLayout.JAVA_SHORT, 1), answer.getAtIndex(ValueLayout.JAVA_SHORT, 0));
            return failure == 0 && size.columns > 0 && size.rows > 0 ? Optional.of(size) : Optional.empty();
        } catch (Throwable e) {
            throw new IllegalStateException("ioctl cannot be called", e);
        }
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
