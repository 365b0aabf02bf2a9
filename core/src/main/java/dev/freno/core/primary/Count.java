package dev.freno.core.primary;

/**
 * One count of a primary's active sessions.
 *
 * @param running the turns that ran during the count
 * @param chunks how many of the sessions may be those of jobs
 * @param queryTime the duration of the query that the node has timed at this count, in seconds;
 *     0 if the sessions show a shortage of cores
 */
public record Count(int sessions, int running, int chunks, double queryTime) {}
