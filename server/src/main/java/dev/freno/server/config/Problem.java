package dev.freno.server.config;

/**
 * Why a configuration cannot be used, or what an operator should look at though it can. Never holds a password.
 *
 * @param text what is wrong, naming the offending text; one line of bounded length
 * @param isIgnoredSetting whether this warning reports a store or a TLS setting that has no effect. A node starts with
 *     such a configuration, because earlier versions did, but {@code freno config check} does not call it fine
 */
public record Problem(Place place, String text, boolean isIgnoredSetting) {
    public Problem(Place place, String text) {
        this(place, text, false);
    }

    /** Begins the text of a problem with one. */
    static final String VARIABLE = "environment variable ";

    /** Is in the text of one with a file that may not be read, before the name of the user. */
    static final String FORBIDDEN = "not allowed to user ";

    /** Whether it is an environment variable that is not set, which a running process cannot get any more. */
    public boolean lacksVariable() {
        return text.startsWith(VARIABLE);
    }

    /** Whether the process's user may not read a file. */
    public boolean isForbidden() {
        return text.contains(FORBIDDEN);
    }

    /** {@code file:line: path: text}. */
    @Override
    public String toString() {
        return place + ": " + text;
    }

    /**
     * Where in the configuration something stands.
     *
     * @param source a file, a flag, or {@code configuration} for what stands nowhere
     * @param line the line in the file, from 1; 0 where there is none
     * @param path the keys that lead to it, joined by dots; empty for the whole source
     */
    public record Place(String source, int line, String path) {
        Place key(String name) {
            return new Place(source, line, path.isEmpty() ? name : path + "." + name);
        }

        @Override
        public String toString() {
            String file = line > 0 ? source + ":" + line : source;
            return path.isEmpty() ? file : file + ": " + path;
        }
    }
}
