package dev.freno.cli.change.status;

/** Why a run ended before all its rows were changed. */
public enum StopCause {
    /** The time limit of {@code --until} or {@code --run-time} was reached. */
    DEADLINE,
    /** The user pressed Ctrl-C, or the process received SIGTERM or SIGHUP. */
    SIGNAL,
    /** Somebody ran {@code freno jobs stop}, during this run or before it. */
    STOP_REQUEST,
    /** An administrator ended the job's session, with {@code KILL} or {@code pg_terminate_backend}. */
    KILLED_SESSION,
    /** The job has finished, but had to leave some of the matching rows unchanged. */
    KEPT_ROWS,
    /** freno rejected the job's statement, or the job failed with an error. */
    ERROR
}
