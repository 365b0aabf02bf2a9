package dev.freno.server.group;

import dev.freno.server.config.BuildProperties;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The freno version, clock offset and forced leadership that a node reports about itself.
 *
 * @param version the node's freno version; null if the node is too old to report it
 * @param clockAhead the minimum amount by which the node's clock is ahead of the local clock; negative if it is behind,
 *     null if unknown
 * @param forced whether the node acts as leader because of {@code ForceLeadership}
 */
public record PeerInfo(@Nullable String version, @Nullable Duration clockAhead, boolean forced) {
    public static final PeerInfo UNKNOWN = new PeerInfo(null, null, false);

    private static final String OWN_VERSION = BuildProperties.version();
    private static final Pattern ANSWER = Pattern.compile("([0-9]{1,18}) (true|false) ([!-~]{1,100})");

    /**
     * Formats this node's current time, its version and whether its leadership is forced, as the reply to an
     * {@code about} query that another node sends to the raft port.
     */
    public static String formatReply(long nowMillis, boolean forced) {
        return nowMillis + " " + forced + " " + OWN_VERSION;
    }

    /** Returns the version of the local node, with a clock offset of zero. */
    public static PeerInfo ofLocalNode(boolean forced) {
        return new PeerInfo(OWN_VERSION, Duration.ZERO, forced);
    }

    /**
     * Parses a node's reply to an {@code about} query, and derives its clock offset from the local times of the request
     * and the reply. Returns {@link #UNKNOWN} for a node that is too old to support the query.
     */
    public static PeerInfo parseReply(String answer, long sentMillis, long receivedMillis) {
        Matcher parts = ANSWER.matcher(answer);
        if (!parts.matches()) {
            return UNKNOWN;
        }
        long peerMillis = Long.parseLong(parts.group(1));
        long ahead = peerMillis > receivedMillis ? peerMillis - receivedMillis : Math.min(0, peerMillis - sentMillis);
        return new PeerInfo(parts.group(3), Duration.ofMillis(ahead), Boolean.parseBoolean(parts.group(2)));
    }
}
