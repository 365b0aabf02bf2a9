package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a service from libpq's {@code pg_service.conf}. An error in the file throws an {@link IllegalArgumentException}. */
final class PostgresServiceFile {
    private PostgresServiceFile() {}

    /** Adds the options of a service from the user's file, or else from the system's file. */
    static void addService(String service, LoginResolver login, SettingsCollector collector) {
        String namedFile = login.environmentVariable("PGSERVICEFILE");
        Path userFile = namedFile.isEmpty() ? login.home().resolve(".pg_service.conf") : Path.of(namedFile);
        String namedDirectory = login.environmentVariable("PGSYSCONFDIR");
        Path systemFile = (namedDirectory.isEmpty() ? login.system().postgresSettings() : Path.of(namedDirectory))
                .resolve("pg_service.conf");
        // The system's file can have a service of the same name that leads to another server.
        if ((!namedFile.isEmpty() || Files.exists(userFile)) && !TextFiles.isReadable(userFile)) {
            throw new IllegalArgumentException("the service file " + userFile + " is not a readable file");
        } else if (!addSection(userFile, service, collector) && !addSection(systemFile, service, collector)) {
            throw new IllegalArgumentException(
                    "there is no service '" + service + "' in " + userFile + " or " + systemFile);
        }
    }

    /**
     * Adds the options of the first section with this name, and returns whether the file has one. As in libpq, the
     * first of two values wins.
     */
    private static boolean addSection(Path file, String service, SettingsCollector collector) {
        boolean isInSection = false;
        int number = 0;
        for (String line : TextFiles.readLines(file, text -> text.strip().startsWith("#") ? "" : text)) {
            number++;
            String text = line.strip();
            if (text.startsWith("[")) {
                if (isInSection) {
                    break;
                }
                isInSection = text.startsWith("[" + service + "]");
            } else if (isInSection && !text.isEmpty()) {
                addLine(text, "line " + number + " of " + file, file, collector);
            }
        }
        return isInSection;
    }

    private static void addLine(String text, String place, Path file, SettingsCollector collector) {
        String[] parts = text.split("=", 2);
        String name = parts[0].strip();
        if (parts.length == 1 || !name.matches("[\\w-]+")) {
            // Do not quote the line, which can be a password without its "=".
            throw new IllegalArgumentException(place + " is not of the form option=value, such as sslmode=verify-full");
        } else if (name.matches("service|requiressl")) {
            throw new IllegalArgumentException(place + " has " + name + ", which psql rejects in a service file, too");
        } else {
            LoginOptions.KnownOption option =
                    LoginOptions.of(DatabaseProduct.POSTGRESQL).find(name, parts[1]);
            // freno also knows the JDBC driver's options, and accepts other spellings than libpq does.
            boolean isOnlyKnownToFreno =
                    option != null && !(option.isOfClient() && option.name().matches(parts[0] + "(=.*)?"));
            if (isOnlyKnownToFreno) {
                collector.warn("psql rejects " + place + ", because libpq has no option '" + parts[0] + "'");
            }
            collector.addOption(name, parts[1], name + " in " + file);
        }
    }
}
