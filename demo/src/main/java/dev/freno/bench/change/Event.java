package dev.freno.bench.change;

/** The kinds of events that happen between two steps of a job. */
enum Event {
    /** Another session inserts, updates or deletes some rows, mostly in the tables that the condition reads. */
    WRITE,
    /**
     * Another session updates a column of the primary key. The key is all that identifies a row to a job, so the row
     * counts as new, and may be missed. It must still not be updated twice.
     */
    CHANGE_KEY,
    /** The job is stopped, and the same command resumes it. */
    STOP,
    /** The job is stopped, and another account resumes it. */
    CHANGE_ROLE,
    /** The connection is lost at one of the next statements, or just before or after the next commit. */
    LOSE_CONNECTION,
    /** As {@link #LOSE_CONNECTION}, but the process dies, too. The same command is run again. */
    KILL,
    /** The same command is started again. It connects at once, or only after the first run has ended. */
    SECOND_RUN,
    /** An index is added, or the table is rewritten by {@code VACUUM FULL} or {@code OPTIMIZE TABLE}. */
    ALTER_TABLE,
    /** The job is stopped, the table is truncated and loaded again with the same keys, and the job is resumed. */
    RELOAD,
    /** Before the job, another account has run a job, and so has created {@code freno_jobs}. */
    EARLIER_JOB,
    /** After the job has ended, the tables are filled again, and the same command has to do its work again. */
    NEXT_NIGHT,
    /** The command is refused, and the user runs the command that the refusal prints. */
    ADVICE
}
