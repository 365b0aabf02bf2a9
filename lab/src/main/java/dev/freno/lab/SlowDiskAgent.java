package dev.freno.lab;

import java.io.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodTransform;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The Java agent of {@link SlowDisk}, which runs in the JVM under test. It inserts a delay into {@code
 * FileChannel.force} and {@code FileDescriptor.sync}, the JDK's methods that call {@code fsync} or {@code fdatasync}.
 *
 * <p>The agent's jar contains only this class file, so this class has no nested classes and uses only the JDK.
 */
public final class SlowDiskAgent implements Runnable {
    private static volatile String delayFile = "";

    /**
     * Called by the JVM before the program's main method.
     *
     * @param file the path of the file that contains the current delay in milliseconds
     */
    public static void premain(String file, Instrumentation instrumentation)
            throws IOException, ClassNotFoundException, UnmodifiableClassException {
        delayFile = file;
        instrumentation.redefineClasses(
                insertDelay(Class.forName("sun.nio.ch.FileChannelImpl"), "force"),
                insertDelay(FileDescriptor.class, "sync"));
    }

    private static ClassDefinition insertDelay(Class<?> type, String methodName) throws IOException {
        MethodTransform delayFirst = (method, element) -> {
            if (element instanceof CodeModel originalCode) {
                method.withCode(code -> {
                    emitCallOfRun(code);
                    originalCode.forEach(code);
                });
            } else {
                method.with(element);
            }
        };
        Path original = Path.of(URI.create("jrt:/java.base/" + type.getName().replace('.', '/') + ".class"));
        ClassTransform transform =
                ClassTransform.transformingMethods(method -> method.methodName().equalsString(methodName), delayFirst);
        return new ClassDefinition(
                type, ClassFile.of().transformClass(ClassFile.of().parse(original), transform));
    }

    /**
     * Emits the bytecode of {@code new SlowDiskAgent().run()}. The call is reflective, because the class loader of the
     * JDK's classes cannot load the agent.
     */
    private static void emitCallOfRun(CodeBuilder code) {
        ClassDesc loader = ClassDesc.of(ClassLoader.class.getName());
        ClassDesc runnable = ClassDesc.of(Runnable.class.getName());
        code.invokestatic(loader, "getSystemClassLoader", MethodTypeDesc.of(loader))
                .loadConstant(SlowDiskAgent.class.getName())
                .invokevirtual(loader, "loadClass", MethodTypeDesc.of(ConstantDescs.CD_Class, ConstantDescs.CD_String))
                .invokevirtual(ConstantDescs.CD_Class, "newInstance", MethodTypeDesc.of(ConstantDescs.CD_Object))
                .checkcast(runnable)
                .invokeinterface(runnable, "run", ConstantDescs.MTD_void);
    }

    /** Delays the calling thread, which is about to flush a file. */
    @Override
    public void run() {
        try {
            Thread.sleep(Long.parseLong(Files.readString(Path.of(delayFile))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
