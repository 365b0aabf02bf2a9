/**
 * Answers checks over HTTP, from the bytes of a request to the response.
 *
 * <p>Most checks, such as {@code HEAD /check/archive/mysql/main1}, take the fast path: {@code FastCheckHandler} parses
 * the bytes before Vert.x sees them, the stores' {@code Checker} decides, {@code VerdictFormatter} supplies the status
 * and body, and {@code CheckResponseCache} encodes the response. Other checks, such as one with {@code ?wait=5s}, go
 * through Vert.x to {@code CheckHandler}, which can wait and can forward to the leader.
 */
@NullMarked
package dev.freno.server.http.check;

import org.jspecify.annotations.NullMarked;
