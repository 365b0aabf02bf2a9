/**
 * Finds the candidate rows of a job's next chunk. A {@code Chunker} goes along the table's key, along another index, or
 * through a list of keys that {@code MatchingKeys} has collected. {@code ChunkerChoice} chooses between the key and an
 * index.
 */
@NullMarked
package dev.freno.change.chunk.find;

import org.jspecify.annotations.NullMarked;
