package dev.freno.server.config;

/**
 * An error or a warning about the configuration. Never contains a password.
 *
 * @param text what is wrong, quoting the offending text; one line of bounded length
 */
public record ConfigProblem(ConfigLocation place, String text, Ignored ignored) {
    /** What has no effect because of the mistake that a warning reports. */
    public enum Ignored {
        NOTHING_IMPORTANT,
        /** A limit such as {@code Capacity}, or a TLS setting. */
        SETTING,
        STORES
    }

    public ConfigProblem(ConfigLocation place, String text) {
        this(place, text, Ignored.NOTHING_IMPORTANT);
    }

    /**
     * Returns whether this warning reports a store, a limit or a TLS setting that has no effect. A node starts with such a
     * configuration, because earlier versions did, but {@code freno config check} does not call it fine.
     */
    public boolean isIgnoredSetting() {
        return ignored != Ignored.NOTHING_IMPORTANT;
    }

    /** The prefix of the message about an environment variable that is not set. */
    static final String VARIABLE = "environment variable ";

    /** The text that precedes the operating system user's name in a "permission denied" message about a file. */
    static final String FORBIDDEN = "not allowed to user ";

    /** Returns true if the problem is an unset environment variable, which only a restart can supply. */
    public boolean isUnsetVariable() {
        return text.startsWith(VARIABLE);
    }

    /** Returns true if the problem is a file that the process has no permission to read. */
    public boolean isPermissionDenied() {
        return text.contains(FORBIDDEN);
    }

    /** Formats the problem as {@code file:line: path: text}. */
    @Override
    public String toString() {
        return place + ": " + text;
    }

    /**
     * The location of a value in the configuration.
     *
     * @param source a file name, a flag, or {@code configuration} if the value is in neither
     * @param line the line in the file, counted from 1; 0 if there is none
     * @param path the keys that lead to the value, joined by dots; empty for the whole source
     */
    public record ConfigLocation(String source, int line, String path) {
        ConfigLocation withChildKey(String name) {
            return new ConfigLocation(source, line, path.isEmpty() ? name : path + "." + name);
        }

        @Override
        public String toString() {
            String file = line > 0 ? source + ":" + line : source;
            return path.isEmpty() ? file : file + ": " + path;
        }
    }
}
