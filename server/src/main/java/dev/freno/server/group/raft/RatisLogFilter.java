package dev.freno.server.group.raft;

/**
 * Identifies Ratis log messages that are useless to an operator. Ratis logs several lines per second about a node that
 * is down, and stack traces when a node starts or stops. freno itself logs once when a node becomes unreachable, and
 * once when it is back.
 */
public final class RatisLogFilter {
    private static final String TRANSPORT = "org.apache.ratis.grpc.";
    private static final String DIVISION = "org.apache.ratis.server.RaftServer$Division";
    private static final String REFUSED_ENTRIES = "{}: Failed appendEntries*";

    /** Logged for each message of the old leader during an ordinary handover. */
    private static final String DEPOSED_LEADER = "{}: Failed to recognize {} as leader for {} since peerTerm";

    /** The gRPC logger that warns at each attempt to reach an unresolvable host name, such as that of a pending pod. */
    private static final String CHANNELS = "ManagedChannelImpl";

    /** The Ratis logger that warns about finding two metric registries, although Ratis correctly picks freno's. */
    private static final String SERVICES = "org.apache.ratis.util.ServiceUtils";

    /**
     * The Ratis logger that reports a failed JMX registration, caused by the colon in an address. freno needs no JMX.
     */
    private static final String BEANS = "org.apache.ratis.util.JmxRegister";

    private RatisLogFilter() {}

    /**
     * Returns whether a log message should be suppressed, unless debug logging of libraries is on.
     *
     * @param message the message's format string, without its arguments
     */
    public static boolean shouldSuppress(String logger, boolean isError, String message) {
        return switch (logger) {
            case DIVISION -> message.startsWith(REFUSED_ENTRIES) || message.startsWith(DEPOSED_LEADER);
            case BEANS -> true;
            case SERVICES -> !isError;
            default -> (logger.startsWith(TRANSPORT) || logger.endsWith(CHANNELS)) && !isError;
        };
    }
}
