package dev.freno.cli.login;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** PostgreSQL's {@code ~/.pgpass}: lines of {@code host:port:database:user:password}, where {@code *} matches all. */
final class PasswordFile {
    private static final int PASSWORD_FIELD = 5;

    /** A backslash escapes a colon that is part of a field. */
    private static final Pattern LINE =
            Pattern.compile(String.join(":", Collections.nCopies(PASSWORD_FIELD, "((?:\\\\.|[^:])*+)")) + ".*");

    private PasswordFile() {}

    /**
     * The password of the first line that matches the address of one server; empty if no line does. A Unix socket
     * matches the host {@code localhost}, and the name of its directory.
     */
    static String find(Path file, DatabaseUrl url) {
        Path socket = url.socket();
        List<List<String>> wanted = List.of(
                socket == null
                        ? List.of(url.server().host())
                        : List.of("localhost", String.valueOf(socket.getParent())),
                List.of(Integer.toString(url.server().port())),
                List.of(url.database()),
                List.of(url.user()));
        for (String line : TextFiles.lines(file)) {
            Matcher fields = LINE.matcher(line);
            boolean matches = fields.matches() && !line.startsWith("#");
            for (int i = 0; matches && i < wanted.size(); i++) {
                String field = fields.group(i + 1);
                matches = field.equals("*") || wanted.get(i).contains(unescape(field));
            }
            if (matches) {
                return unescape(fields.group(PASSWORD_FIELD));
            }
        }
        return "";
    }

    private static String unescape(String field) {
        return field.replaceAll("\\\\(.)", "$1");
    }
}
