package dev.freno.server.config;

/** A password: never shown by {@link #toString}, so that it cannot slip into a log. */
public record Secret(String reveal) {
    public static final Secret NONE = new Secret("");

    /**
     * Returns true if the secret is printable ASCII, and so valid in an HTTP header. The HTTP library quotes an invalid
     * header in its error message, which would leak the secret.
     */
    public boolean isValidHeaderValue() {
        return reveal.chars().allMatch(c -> c >= ' ' && c <= '~');
    }

    @Override
    public String toString() {
        return reveal.isEmpty() ? "" : "***";
    }
}
