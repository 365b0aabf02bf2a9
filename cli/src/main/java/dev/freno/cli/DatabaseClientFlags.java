package dev.freno.cli;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Recognises the login flags of {@code mysql} and {@code psql}, which people type from habit, and translates them into
 * freno's flags. Without this, {@code -h db1} would print the help and exit with 0, which cron takes for a success.
 */
final class DatabaseClientFlags {
    private enum Part {
        HOST,
        PORT,
        USER,
        DATABASE,
        PASSWORD
    }

    private static final Map<String, Part> LONG_FLAGS = Map.of(
            "--host", Part.HOST,
            "--port", Part.PORT,
            "--user", Part.USER,
            "--username", Part.USER,
            "--dbname", Part.DATABASE,
            "--password", Part.PASSWORD);

    private static final Map<String, Part> SHORT_FLAGS = Map.of(
            "-h", Part.HOST,
            "-P", Part.PORT,
            "-u", Part.USER,
            "-U", Part.USER,
            "-D", Part.DATABASE,
            "-d", Part.DATABASE,
            "-p", Part.PASSWORD);

    private final Map<Part, String> login = new EnumMap<>(Part.class);
    private boolean isMySql;
    private boolean isPostgres;

    private DatabaseClientFlags() {}

    /** Returns the error message if the arguments of a command have such flags. The message never has a password. */
    static Optional<String> explainMistake(CommandSpec command, List<String> arguments) {
        DatabaseClientFlags flags = new DatabaseClientFlags();
        flags.read(command, arguments.subList(arguments.indexOf(command.name()) + 1, arguments.size()));
        if (command.findOption("--database") != null && !flags.login.isEmpty()) {
            return Optional.of(flags.suggestDatabaseFlag());
        }
        if (command.findOption("--server") != null && flags.login.containsKey(Part.HOST)) {
            return Optional.of("-h prints the help. To name a node, write --server http://HOST:9777");
        }
        return Optional.empty();
    }

    private void read(CommandSpec command, List<String> words) {
        String databaseName = null;
        for (int i = 0; i < words.size() && !words.get(i).equals("--"); i++) {
            String word = words.get(i);
            String next = i + 1 < words.size() && !words.get(i + 1).startsWith("-") ? words.get(i + 1) : "";
            OptionSpec ownOption =
                    word.equals("-h") ? null : command.optionsMap().get(word.split("=", 2)[0]);
            if (ownOption != null) {
                i += ownOption.type() == boolean.class || word.contains("=") || next.isEmpty() ? 0 : 1;
            } else if (word.startsWith("-")) {
                i += readFlag(word, next) ? 1 : 0;
            } else if (databaseName == null && word.matches("[\\w$-]+")) {
                databaseName = word;
            }
        }
        if (databaseName != null && !login.isEmpty()) {
            login.putIfAbsent(Part.DATABASE, databaseName);
        }
    }

    /** Records a flag such as {@code -ujob}, {@code -u job} or {@code --user=job}, and returns whether it used {@code next}. */
    private boolean readFlag(String word, String next) {
        boolean isLong = word.startsWith("--");
        String name = isLong ? word.split("=", 2)[0] : word.substring(0, Math.min(2, word.length()));
        String attached = word.substring(Math.min(word.length(), name.length() + (isLong ? 1 : 0)));
        // psql's -p is the port, and mysql's -p is the password, which is never a separate word.
        boolean isPostgresPort = word.equals("-p") && next.matches("\\d{1,5}");
        Part part = isPostgresPort ? Part.PORT : (isLong ? LONG_FLAGS : SHORT_FLAGS).get(name);
        if (part == Part.PASSWORD) {
            login.put(part, "");
            return false;
        }
        String value = attached.isEmpty() ? next : attached;
        if (part == null || value.isEmpty()) {
            return false;
        }
        login.put(part, value);
        isMySql |= List.of("-P", "-u", "-D", "--user").contains(name);
        isPostgres |= List.of("-p", "-U", "-d", "--username", "--dbname").contains(name);
        return attached.isEmpty();
    }

    private String suggestDatabaseFlag() {
        String host = login.getOrDefault(Part.HOST, "localhost");
        String address = (login.containsKey(Part.USER) ? encode(login.get(Part.USER)) + "@" : "")
                + (host.contains(":") ? "[" + host + "]" : encode(host))
                + (login.containsKey(Part.PORT) ? ":" + login.get(Part.PORT) : "")
                + "/" + encode(login.getOrDefault(Part.DATABASE, "DATABASE"));
        boolean isEither = isMySql == isPostgres;
        return "freno takes the login as one address, not as the flags of mysql or psql. Nothing was done. Write:"
                + (isMySql || isEither ? "\n  --database mysql://" + address : "")
                + (isPostgres || isEither ? "\n  --database postgresql://" + address : "")
                + (login.containsKey(Part.PASSWORD)
                        ? "\nfreno reads the password from ~/.my.cnf or ~/.pgpass, or asks for it."
                        : "");
    }

    private static String encode(String part) {
        return URLEncoder.encode(part, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
