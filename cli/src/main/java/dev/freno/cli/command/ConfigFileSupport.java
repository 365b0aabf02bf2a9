package dev.freno.cli.command;

import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.ConfigProblem;
import dev.freno.server.config.NodeConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Loads configuration files and prints their errors, in the same way for every command. Variables such as passwords are
 * also read from the installed service's environment file, so that a command sees the same values as the service.
 */
public final class ConfigFileSupport {
    /** The systemd environment file of the installed service. */
    private static final Path SERVICE_ENVIRONMENT = Path.of("/etc/default/freno");

    /** The end of {@code /proc/PID/cgroup} for a process of freno's systemd unit. */
    private static final String SERVICE_CGROUP = "/freno.service";

    /**
     * An environment variable that the launcher script may change. It is ignored when the running service's environment
     * is compared with /etc/default/freno.
     */
    private static final String LOCALE = "LC_ALL";

    private static final String TEXT = "'([^']*+)'|\"((?:\\\\.|[^\"\\\\])*+)\"";
    private static final Pattern QUOTED = Pattern.compile(TEXT, Pattern.DOTALL);

    /**
     * Matches one assignment in a systemd environment file: quoted strings, which may span lines, then the rest of the
     * line.
     */
    private static final Pattern ASSIGNMENT = Pattern.compile(
            "^[ \\t]*+(?<name>[A-Za-z_]\\w*+)[ \\t]*+=(?<texts>(?:[ \\t]|" + TEXT + ")*+)"
                    + "(?<rest>(?:\\\\.|[^\\\\\\n])*?)[ \\t\\r]*$",
            Pattern.MULTILINE | Pattern.DOTALL);

    private ConfigFileSupport() {}

    /** Returns the configuration files to read: the given file, or the default files if it is null. */
    public static ConfigSources configFilesToRead(@Nullable Path file) {
        ConfigSources files = file == null ? ConfigSources.DEFAULT : ConfigSources.singleFile(file);
        return files.withStateDirectory(stateDirectory(System.getenv(), System.getProperty("user.name", "")));
    }

    /**
     * Returns freno's state directory according to the XDG Base Directory Specification; null for a user without a
     * home.
     */
    public static @Nullable Path stateDirectory(Map<String, String> environment, String user) {
        Path state = Path.of(environment.getOrDefault("XDG_STATE_HOME", ""));
        Path home = Path.of(environment.getOrDefault("HOME", ""));
        // The XDG Base Directory Specification requires that a relative path in its variables is ignored.
        if (state.isAbsolute()) {
            return state.resolve("freno");
        }
        if (user.equals("root")) {
            return Path.of("/var/lib/freno");
        }
        return home.isAbsolute() ? home.resolve(".local/state/freno") : null;
    }

    public static ConfigResult load(ConfigSources sources, FlagOverrides overrides) {
        return ConfigLoader.load(sources, overrides, environmentVariables(), Features.PLUGINS);
    }

    /**
     * Prints the warnings and errors from loading a configuration. Returns the configuration, or null if it is invalid.
     */
    public static @Nullable NodeConfig printProblemsAndGetConfig(ConfigResult result, PrintWriter out) {
        result.warnings().forEach(warning -> out.println("warning: " + warning));
        return switch (result) {
            case ConfigResult.Loaded loaded -> loaded.config();
            case ConfigResult.Invalid invalid -> {
                invalid.problems().forEach(problem -> out.println("error: " + problem));
                if (invalid.problems().stream().anyMatch(ConfigProblem::isUnsetVariable)
                        && Files.exists(SERVICE_ENVIRONMENT)
                        && !Files.isReadable(SERVICE_ENVIRONMENT)) {
                    out.println("note: only root can read the service's variables in " + SERVICE_ENVIRONMENT
                            + ": run this command with sudo");
                }
                yield null;
            }
        };
    }

    /** Returns this process's environment, completed from the service's environment file if that file is readable. */
    public static Map<String, String> environmentVariables() {
        Map<String, String> variables = environmentVariables(SERVICE_ENVIRONMENT);
        variables.putAll(System.getenv());
        return variables;
    }

    /**
     * Returns a sentence that names the variables changed in {@code /etc/default/freno} since the node started, which
     * need a restart. Empty if there are none, or if this user may not read them.
     */
    public static String variablesChangedSinceStart(long process) {
        List<String> names = variablesChangedSinceStart(SERVICE_ENVIRONMENT, Path.of("/proc", Long.toString(process)));
        return names.isEmpty()
                ? ""
                : "Changed in " + SERVICE_ENVIRONMENT + ", in force after 'systemctl restart freno': "
                        + String.join(", ", names);
    }

    /**
     * Returns the names of the variables whose value in the running service differs from its environment file. The
     * values are not returned, because they may be passwords.
     */
    static List<String> variablesChangedSinceStart(Path file, Path process) {
        try {
            // A node that was started by hand, outside systemd, does not use the environment file.
            if (!Files.readString(process.resolve("cgroup")).strip().endsWith(SERVICE_CGROUP)) {
                return List.of();
            }
            Map<String, String> latest = environmentVariables(file);
            latest.remove(LOCALE);
            String environment = new String(Files.readAllBytes(process.resolve("environ")), StandardCharsets.UTF_8);
            return Stream.of(environment.split("\0", -1))
                    .map(assignment -> assignment.split("=", 2))
                    .filter(variable ->
                            variable.length == 2 && !variable[1].equals(latest.getOrDefault(variable[0], variable[1])))
                    .map(variable -> variable[0])
                    .sorted()
                    .toList();
        } catch (IOException e) {
            // The node's environment is unreadable if its process belongs to another user, or has exited.
            return List.of();
        }
    }

    static Map<String, String> environmentVariables(Path file) {
        Map<String, String> variables = new HashMap<>();
        try {
            Matcher assignments = ASSIGNMENT.matcher(Files.readString(file));
            while (assignments.find()) {
                StringBuilder value = new StringBuilder();
                Matcher quoted = QUOTED.matcher(assignments.group("texts"));
                while (quoted.find()) {
                    String plain = quoted.group(1);
                    value.append(plain != null ? plain : quoted.group(2).replaceAll("\\\\(?:\\n|([\"\\\\`$]))", "$1"));
                }
                value.append(assignments.group("rest").replaceAll("\\\\(?:\\n|(.))", "$1"));
                variables.put(assignments.group("name"), value.toString());
            }
        } catch (IOException e) {
            // The service is not installed, or this user may not read its environment file.
        }
        return variables;
    }
}
