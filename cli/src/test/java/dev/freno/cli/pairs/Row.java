package dev.freno.cli.pairs;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** One set-up of freno. A new constant in one of the enums is paired with all values of the other enums. */
record Row(Server server, Store store, Account account, Job job, Neighbour neighbour) {
    enum Server {
        MARIADB,
        MYSQL8,
        MYSQL9,
        POSTGRESQL15,
        POSTGRESQL18;

        boolean isPostgres() {
            return this == POSTGRESQL15 || this == POSTGRESQL18;
        }
    }

    enum Store {
        /** {@code freno serve --database} on a server without replicas. */
        ALONE,
        /** {@code freno serve --database} on a primary with a replica. */
        REPLICA,
        /** {@code freno serve --database} on two servers that replicate from each other, of which one is read-only. */
        PASSIVE_PRIMARY,
        /** A file as for the original freno, with a heartbeat query. Such a store gives no turns. */
        HEARTBEAT,
        /** A file whose hosts come from HAProxy. */
        HAPROXY,
        /** A raft group of three nodes. The jobs ask a follower. */
        GROUP,
        /** Like {@link #GROUP}, but the leader is killed while the jobs run. */
        ELECTION,
        /** One of so many stores in a file that all are dormant. No client checks the store until the jobs start. */
        MANY;

        boolean isGroup() {
            return this == GROUP || this == ELECTION;
        }

        boolean hasConfigFile() {
            return this == HEARTBEAT || this == HAPROXY || this == MANY || isGroup();
        }
    }

    enum Account {
        /** The service's account of rights.md. */
        USUAL_RIGHTS,
        /** The fewest rights that rights.md allows for the store. The count of sessions is then coarse. */
        FEWEST_RIGHTS
    }

    enum Job {
        /** Threads that write in blocks of the Python client. */
        BLOCKS(6, true),
        /** Tasks of a thread pool, each of which calls {@code wait()} of the Python client. */
        POOL(6, true),
        /** Writes while the latest answer to a background check was 200, as gh-ost does. */
        POLLER(1, false),
        /** Sends a plain check before each chunk, and sleeps after a refusal, as the original's Ruby gem does. */
        GEM(2, false),
        /** Transactions of a command under {@code freno run --pause}. */
        RUN(1, true),
        /** An update by {@code freno change --freno --app}. */
        CHANGE(1, true);

        final int workers;
        final boolean takesTurns;

        Job(int workers, boolean takesTurns) {
            this.workers = workers;
            this.takesTurns = takesTurns;
        }
    }

    enum Neighbour {
        NONE(0, 0),
        /** A poller beside a job that takes turns, and blocks beside a job that sends plain checks. */
        OTHER_APP(0, 0),
        /** Large reads whose clients fetch the rows slowly. */
        STREAMS(0, 6),
        /** Sessions that sleep in SQL, and spare schedulers that wait for a named lock. */
        SLEEPERS(0, 16),
        /** Statements of 64 kB with an emoji and raw bytes. Two of the sessions write, and the others sleep. */
        ODD_STATEMENTS(2, 16);

        /** The sessions that take up capacity. */
        final int activeSessions;

        /** The sessions that run a statement, but that only a coarse count takes for active. */
        final int parkedSessions;

        Neighbour(int activeSessions, int parkedSessions) {
            this.activeSessions = activeSessions;
            this.parkedSessions = parkedSessions;
        }
    }

    /** Returns false for the combinations that cannot be built. */
    boolean isPossible() {
        // Physical replication has no circles, and the original freno only supports MySQL.
        boolean needsMySql = store == Store.PASSIVE_PRIMARY || store == Store.HEARTBEAT;
        return !(needsMySql && server.isPostgres());
    }

    List<Enum<?>> values() {
        return List.of(server, store, account, job, neighbour);
    }

    /** Returns the name of a value in the name of a row, such as {@code fewest-rights}. */
    static String nameOf(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the row's name, such as {@code mysql9.replica.usual-rights.poller.streams}. */
    @Override
    public String toString() {
        return values().stream().map(Row::nameOf).collect(Collectors.joining("."));
    }
}
