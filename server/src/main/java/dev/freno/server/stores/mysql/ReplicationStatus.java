package dev.freno.server.stores.mysql;

import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.GroupSettings;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.ServerVersion;
import dev.freno.server.net.Table;
import dev.freno.server.stores.probe.AnswerReader;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a server says of its replication channels, by column name, because names and order differ by server and version
 * (see the manuals of {@code SHOW REPLICA STATUS}). A server that replicates from several sources lags as far as the
 * worst of them. Pure.
 *
 * @param host of a server on another machine than freno's, by which freno reaches it: its loopback addresses are there.
 *     Else null
 */
record ReplicationStatus(Table table, @Nullable String host) {
    private static final String REPLICA = "SHOW REPLICA STATUS";
    private static final String SLAVE = "SHOW SLAVE STATUS";
    private static final String ALL_REPLICAS = "SHOW ALL REPLICAS STATUS";
    private static final String ALL_SLAVES = "SHOW ALL SLAVES STATUS";

    /** On RDS accounts cannot have the right that MariaDB demands since 10.5, and may call this. */
    static final String OF_RDS = "CALL mysql.rds_replica_status";

    /** So the channels are named by which a MySQL group replicates within itself. */
    private static final String OF_GROUP = "group_replication_";

    /** The state of an applier that a session holds up. MySQL does not have that of its parallel workers here. */
    private static final Pattern WAITS_FOR_LOCK = Pattern.compile("Waiting for .* lock");

    /** So servers say it, with one number for all that keeps the receiver from its work. */
    private static final Pattern SAME_ID = Pattern.compile("equal MySQL server|same server_uuid/server_id");

    /** The primary has this number for all that keeps it from sending its log. */
    private static final String LOG_ERROR = "fatal error 1236";

    private static final int MAX_SHOWN = 120;

    /** Of a server on this machine. */
    ReplicationStatus(Table table) {
        this(table, null);
    }

    /**
     * The statements that show the status, to be tried in this order. MySQL renamed it in 8.0.22 and dropped the old
     * name in 8.4; MariaDB has a form of its own that shows all sources.
     */
    static List<String> statements(ServerVersion version, boolean mariaDb) {
        if (mariaDb) {
            // The version may be one of MySQL, if the greeting was a proxy's.
            return version.mariaDb() && !version.isAtLeast(10, 5, 1)
                    ? List.of(ALL_SLAVES, SLAVE)
                    : List.of(ALL_REPLICAS, ALL_SLAVES, SLAVE);
        }
        return version.isAtLeast(8, 0, 22) ? List.of(REPLICA, SLAVE) : List.of(SLAVE, REPLICA);
    }

    /**
     * Whether it was MariaDB that answered, by its columns.
     *
     * @param otherwise where they do not show it
     */
    static boolean isOfMariaDb(Table answer, boolean otherwise) {
        return answer.column("Using_Gtid") >= 0 || (otherwise && answer.column("Auto_Position") < 0);
    }

    /**
     * What the server answered, without what says nothing: the channels within a group, which some versions show and
     * which have no source, and those that were set up once and never used, where another one is in use.
     */
    static ReplicationStatus of(Table answer, @Nullable String host) {
        List<@Nullable Object[]> all = answer.rows().stream()
                .filter(row -> !new Channel(answer, row).name().startsWith(OF_GROUP))
                .toList();
        List<@Nullable Object[]> used =
                all.stream().filter(row -> new Channel(answer, row).isUsed()).toList();
        List<@Nullable Object[]> rows = used.isEmpty() ? all : used;
        return new ReplicationStatus(
                new Table(
                        answer.columns(),
                        rows,
                        answer.rowCount() - answer.rows().size() + rows.size()),
                host);
    }

    boolean isEmpty() {
        return table.rowCount() == 0;
    }

    private Stream<Channel> channels() {
        return table.rows().stream().map(row -> new Channel(table, row));
    }

    /** Whether anything comes from a source now. */
    boolean receives() {
        return channels().anyMatch(channel -> channel.receiver().equalsIgnoreCase("Yes"));
    }

    /** Whom the server follows. */
    List<Source> sources() {
        List<Source> sources = new ArrayList<>();
        channels().forEach(channel -> {
            // Tools detach a replica by slashes before the name: it lacks what that source writes.
            String named = channel.text("Source_Host", "Master_Host").replaceFirst("^/+", "");
            String address = host != null && GroupSettings.isLoopback(named) ? host : named;
            String port = channel.text("Source_Port", "Master_Port");
            String uuid = channel.text("Source_UUID", "Master_UUID");
            String number = channel.text("Source_Server_Id", "Master_Server_Id");
            String id = uuid.isEmpty() ? (number.equals("0") ? "" : number) : uuid;
            try {
                sources.add(new Source(
                        new InstanceKey(address, Integer.parseInt(port)),
                        channel.hasAnswered() ? id : "",
                        channel.isUsed(),
                        channel.receiver().equalsIgnoreCase("Yes")));
            } catch (IllegalArgumentException noHost) {
                // A channel within the server itself, such as those of a group.
            }
        });
        return sources;
    }

    /** How MySQL's channels have come along. */
    List<PermanentGtidGaps.Channel> progress() {
        return channels()
                .map(channel -> {
                    String source = channel.text("Source_UUID", "Master_UUID");
                    String file = channel.text("Relay_Source_Log_File", "Relay_Master_Log_File");
                    String offset = channel.text("Exec_Source_Log_Pos", "Exec_Master_Log_Pos");
                    boolean isByFile = channel.text("Auto_Position").equals("0") && !file.isEmpty();
                    return new PermanentGtidGaps.Channel(
                            channel.name(),
                            source,
                            isByFile ? new BinlogCoordinates(source, file, Long.parseLong(offset)) : null);
                })
                .toList();
    }

    /** What MariaDB's channels leave out. */
    List<FilteredGtidDomains.Channel> filtered() {
        List<Source> sources = sources();
        List<Domains> filtered = channels().map(Channel::filtered).toList();
        return sources.size() < filtered.size()
                ? List.of()
                : IntStream.range(0, filtered.size())
                        .mapToObj(i -> new FilteredGtidDomains.Channel(sources.get(i), filtered.get(i)))
                        .toList();
    }

    /** Whether the server has several sources, and leaves out domains of some. */
    boolean choosesDomains() {
        return table.rowCount() > 1
                && channels().anyMatch(channel -> !channel.filtered().equals(Domains.NONE));
    }

    boolean isRunning() {
        return channels().allMatch(Channel::runs);
    }

    /** The first cell of a column that has a text; empty if there is none. */
    String text(String... names) {
        return channels()
                .map(channel -> channel.text(names))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** What may hold the server up; null for nothing. */
    @Nullable Note note() {
        return Note.all(channels().map(Channel::note).toArray(Note[]::new));
    }

    /** What the server leaves out when it replicates, as its options say it; empty for nothing. */
    String filters() {
        List<String> filters = new ArrayList<>();
        for (String column : table.columns()) {
            String value = column.startsWith("Replicate_") ? text(column) : "";
            if (!value.isEmpty()) {
                filters.add(column.toLowerCase(Locale.ROOT) + " " + shortened(value));
            }
        }
        return String.join(", ", filters);
    }

    /** The lag in seconds as the server itself tells it, or why it is not known. */
    Reading lag(long atNanos) {
        if (!isEmpty() && table.column("Seconds_Behind_Source", "Seconds_Behind_Master") < 0) {
            return AnswerReader.unusable("the replication status has no column of seconds behind", atNanos);
        }
        return worst(table, "the replication status is empty", row -> new Channel(table, row).lag(atNanos), atNanos);
    }

    /**
     * The lag of a server.
     *
     * @param channels one row each
     * @param none what to say of a server that has none
     * @param lag reads one row
     */
    static Reading worst(Table channels, String none, Function<@Nullable Object[], Reading> lag, long atNanos) {
        if (channels.rowCount() == 0) {
            return new Failure(FailureKind.NOT_A_REPLICA, none, atNanos);
        }
        if (channels.rowCount() > channels.rows().size()) {
            return AnswerReader.unusable(channels.rowCount() + " replication channels", atNanos);
        }
        Value worst = new Value(0, atNanos);
        for (@Nullable Object[] channel : channels.rows()) {
            switch (lag.apply(channel)) {
                case Failure failure -> {
                    return failure;
                }
                case Value value -> worst = value.value() > worst.value() ? value : worst;
            }
        }
        return worst;
    }

    /** Why a channel has no lag to tell. */
    static Note broken(String channel, String receiver, String applier, String lastError) {
        String shown = shortened(MySqlFailure.withoutAccounts(lastError));
        return new Note(
                (channel.isEmpty() ? "" : "channel '" + channel + "': ") + "receiver running: " + receiver
                        + ", applier running: " + applier + (shown.isEmpty() ? "" : ", last error: " + shown),
                cause(lastError));
    }

    private static Cause cause(String error) {
        return SAME_ID.matcher(error).find()
                ? Cause.SAME_ID
                : error.contains(LOG_ERROR) ? Cause.LOG_GONE : Cause.APPLIER_STOPPED;
    }

    private static String shortened(String text) {
        return text.length() <= MAX_SHOWN ? text : text.substring(0, MAX_SHOWN) + "…";
    }

    private static final class Channel {
        private final Table table;
        private final @Nullable Object[] row;

        Channel(Table table, @Nullable Object[] row) {
            this.table = table;
            this.row = row;
        }

        String text(String... names) {
            int column = table.column(names);
            Object cell = column < 0 ? null : row[column];
            return cell == null ? "" : String.valueOf(cell);
        }

        String receiver() {
            return text("Replica_IO_Running", "Slave_IO_Running");
        }

        /** Whether anything was ever to come by it: then what does not come is missing. */
        boolean isUsed() {
            return hasAnswered()
                    || applier().equalsIgnoreCase("Yes")
                    || !text("Last_IO_Error").isEmpty();
        }

        /** Whether its source has answered, or may yet: before that, the id can be that of the source before. */
        private boolean hasAnswered() {
            return !receiver().equalsIgnoreCase("No")
                    || !text("Source_Log_File", "Master_Log_File").isEmpty();
        }

        private String applier() {
            return text("Replica_SQL_Running", "Slave_SQL_Running");
        }

        private String name() {
            return text("Connection_name", "Channel_Name");
        }

        /** Without GTIDs MariaDB filters no domains. */
        Domains filtered() {
            String only = text("Replicate_Do_Domain_Ids");
            String without = text("Replicate_Ignore_Domain_Ids");
            return text("Using_Gtid").equalsIgnoreCase("No") || (only.isEmpty() && without.isEmpty())
                    ? Domains.NONE
                    : new Domains(
                            Set.copyOf(List.of((only.isEmpty() ? without : only).split("\\D+"))), !only.isEmpty());
        }

        /** Anything but "Yes" is a thread that does not do its work; "Connecting" has lost its source. */
        private boolean runs() {
            return (receiver().isEmpty() || receiver().equalsIgnoreCase("Yes"))
                    && (applier().isEmpty() || applier().equalsIgnoreCase("Yes"));
        }

        private Note broken() {
            String error = text("Last_SQL_Error", "Last_Error");
            return ReplicationStatus.broken(
                    name(), receiver(), applier(), error.isEmpty() ? text("Last_IO_Error") : error);
        }

        @Nullable Note note() {
            String delay = text("SQL_Delay");
            if (!runs()) {
                return broken();
            }
            if (!delay.isEmpty() && !delay.equals("0")) {
                return new Note("delayed by " + delay + " s on purpose", Cause.DELAYED);
            }
            String state = text("Replica_SQL_Running_State", "Slave_SQL_Running_State");
            return WAITS_FOR_LOCK.matcher(state).matches()
                    ? new Note("its applier is " + state.toLowerCase(Locale.ROOT), Cause.APPLIER_WAITS)
                    : null;
        }

        Reading lag(long atNanos) {
            String behind = text("Seconds_Behind_Source", "Seconds_Behind_Master");
            return behind.isEmpty() || !runs()
                    ? new Failure(FailureKind.REPLICATION_BROKEN, broken(), atNanos)
                    : AnswerReader.number(behind, atNanos);
        }
    }
}
