package dev.freno.cli.login;

import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Looks up passwords in PostgreSQL's {@code ~/.pgpass}, whose lines are {@code host:port:database:user:password}. */
final class PgpassFile {
    private static final int PASSWORD_FIELD = 5;

    /** Matches the five fields of a {@code .pgpass} line. A backslash escapes a colon that is part of a field. */
    private static final Pattern LINE =
            Pattern.compile(String.join(":", Collections.nCopies(PASSWORD_FIELD, "((?:\\\\.|[^:])*+)")) + ".*");

    private PgpassFile() {}

    /**
     * Returns the password of the first {@code .pgpass} line that matches a server's address; empty if no line matches.
     * A Unix socket matches the host {@code localhost}, and the name of the socket's directory.
     */
    static String findPassword(Path file, DatabaseUrl url) {
        Path socket = url.socket();
        List<List<String>> wanted = List.of(
                socket == null
                        ? List.of(url.server().host())
                        : List.of("localhost", String.valueOf(socket.getParent())),
                List.of(Integer.toString(url.server().port())),
                List.of(url.database()),
                List.of(url.user()));
        for (String line : TextFiles.readLines(file, text -> text.startsWith("#") ? "" : text)) {
            Matcher fields = LINE.matcher(line);
            boolean matches = fields.matches();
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
