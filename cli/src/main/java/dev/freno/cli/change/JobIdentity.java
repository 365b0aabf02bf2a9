package dev.freno.cli.change;

import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.ParsedJob;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * How other people recognise a command of {@code freno change}. Immutable.
 *
 * @param id derived from the statements and {@code --name}, so a supervisor's retry has the same id. It must not change
 *     between releases, or an upgrade would end a stop request
 */
public record JobIdentity(String id) {
    /** The start of the name of a job's sessions. Releases before 1.5 add no id to it. */
    public static final String SESSION_NAME = "freno change";

    public static final int ID_DIGITS = 6;

    static JobIdentity of(ChangeSettings change) {
        String statement = describe(change.task());
        return new JobIdentity(
                ChangeSettings.shortHash(change.name() + "\n" + statement).substring(0, ID_DIGITS));
    }

    private static String describe(ChangeTask task) {
        return switch (task) {
            case ChangeTask.Delete delete ->
                "DELETE FROM " + delete.table() + " WHERE " + delete.where()
                        + (delete.archive() == null ? "" : " -- moves the rows to " + delete.archive());
            case ChangeTask.Update update ->
                "UPDATE " + update.table() + " SET " + update.set() + " WHERE " + update.where();
            case ChangeTask.Statements _, ParsedJob _ ->
                String.join(";\n", task.text()).strip();
        };
    }

    String sessionName() {
        return SESSION_NAME + " " + id;
    }

    /** Returns the name of this machine. Reads the kernel's file first, because Java's way can wait for a name server. */
    public static String localHostName() {
        try {
            Path kernel = Path.of("/proc/sys/kernel/hostname");
            return Files.isReadable(kernel)
                    ? Files.readAllLines(kernel).getFirst()
                    : InetAddress.getLocalHost().getHostName();
        } catch (IOException unknown) {
            return "an unknown machine";
        }
    }
}
