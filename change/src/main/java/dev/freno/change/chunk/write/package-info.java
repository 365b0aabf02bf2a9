/**
 * Locks and changes the rows of one chunk, in the caller's transaction. Start with {@code ChunkWriter}. Its simplest
 * implementation is {@code StatementChunkWriter}, which runs the job's statements.
 */
@NullMarked
package dev.freno.change.chunk.write;

import org.jspecify.annotations.NullMarked;
