package dev.freno.server;

import dev.freno.server.config.BuildProperties;
import java.util.Properties;

/**
 * The version and git commit of this build of freno.
 *
 * @param commit the full commit id; {@code unknown} if freno was built outside a git checkout
 */
public record BuildInfo(String version, String commit) {
    public static BuildInfo read() {
        Properties properties = BuildProperties.read();
        return new BuildInfo(
                properties.getProperty("git.build.version", "unknown"),
                properties.getProperty("git.commit.id.full", "unknown"));
    }

    @Override
    public String toString() {
        return "freno version " + version + ", git commit " + commit;
    }
}
