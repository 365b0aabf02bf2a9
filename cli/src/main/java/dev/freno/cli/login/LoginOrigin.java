package dev.freno.cli.login;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where the settings of a complete address came from, so that freno can explain them, and can read a rotated password.
 *
 * @param address the address as the user wrote it, before variables and files completed it
 * @param settings the settings as they were when freno first read the variables and files
 * @param passwordSource the option and the place from which the password came, such as "PGPASSWORD"
 * @param warnings the ways in which freno is more lenient with this login than the database's own client
 * @param refusals the reasons why freno must not log in with these settings
 */
record LoginOrigin(
        LoginResolver resolver,
        DatabaseUrl address,
        Map<String, String> settings,
        String passwordSource,
        List<String> warnings,
        List<String> refusals) {
    private static final List<String> SERVER_SETTINGS = List.of("host", "hostaddr", "port");

    /**
     * Reads the option files or the service file again. Returns null if the files have become unusable, or if they now
     * name another server, whose password must not be sent to this one.
     */
    @Nullable DatabaseUrl readFilesAgain() {
        try {
            DatabaseUrl current = resolver.collectSettings(address);
            boolean isSameServer = SERVER_SETTINGS.stream()
                    .allMatch(name -> current.setting(name).equals(settings.getOrDefault(name, "")));
            return isSameServer ? current : null;
        } catch (IllegalArgumentException beingRewritten) {
            return null;
        }
    }

    /** Omits the settings and the environment, which contain passwords. */
    @Override
    public String toString() {
        return "login from " + address;
    }
}
