package dev.freno.server.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Reads the version and the git commit that Maven has written into {@code build.properties}. */
public final class BuildProperties {
    private BuildProperties() {}

    /** Returns the build properties, which are empty if freno was not built with Maven. */
    public static Properties read() {
        Properties properties = new Properties();
        try (InputStream in = BuildProperties.class.getResourceAsStream("/dev/freno/server/build.properties")) {
            if (in != null) {
                properties.load(in);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties;
    }

    /** Returns freno's version, such as {@code 1.0.0}, or {@code unknown} if freno was not built with Maven. */
    public static String version() {
        return read().getProperty("git.build.version", "unknown");
    }
}
