package dev.freno.cli.command;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Proxy;
import org.slf4j.LoggerFactory;

/** Installs handlers for Unix signals, and sends SIGHUP to other processes. */
public final class Signals {
    private static final int SIGHUP = 1;
    private static final int NOT_PERMITTED = 1;

    private Signals() {}

    /**
     * Replaces the JVM's handler for a signal with a task, which must not block. {@code sun.misc.Signal} is called by
     * reflection, because a direct reference causes a compiler warning.
     *
     * @param name the signal's name without {@code SIG}
     */
    public static void installHandler(String name, Runnable task) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object onSignal = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handler}, (proxy, method, arguments) -> {
                        task.run();
                        return null;
                    });
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), onSignal);
        } catch (ReflectiveOperationException | RuntimeException e) {
            LoggerFactory.getLogger(Signals.class).warn("SIG{} does what it does to any JVM: {}", name, e.toString());
        }
    }

    /**
     * Sends SIGHUP through libc's {@code kill()}. Java has no API for it, and a container may lack a shell and
     * {@code /bin/kill}.
     */
    @SuppressWarnings("restricted")
    public static void sendSighup(long process) throws IOException {
        if (process < 1 || process > Integer.MAX_VALUE) {
            // Kill() with 0 or a negative id would signal a whole process group.
            throw new IOException("there is no process " + process);
        }
        Linker linker = Linker.nativeLinker();
        StructLayout state = Linker.Option.captureStateLayout();
        MethodHandle kill = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("kill"),
                FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.JAVA_INT),
                Linker.Option.captureCallState("errno"));
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment errors = arena.allocate(state);
            if ((int) kill.invokeExact(errors, (int) process, SIGHUP) != 0) {
                int error = errors.get(
                        ValueLayout.JAVA_INT, state.byteOffset(StructLayout.PathElement.groupElement("errno")));
                throw new IOException(
                        error == NOT_PERMITTED
                                ? "process " + process + " is somebody else's: run this as root or as its user"
                                : "there is no process " + process);
            }
        } catch (IOException | RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new IllegalStateException(e);
        }
    }
}
