/**
 * The commands that run or hold back a bulk job: {@code change}, {@code wait}, {@code run} and {@code check}.
 *
 * <p>For example, {@code freno run --app archiver --store main1 --pause -- pt-archiver …} repeats a check until the
 * node answers with HTTP 200, and then starts pt-archiver. freno then asks for the next turn every 20 to 100 ms. Whenever no
 * turn is free, freno pauses pt-archiver with SIGSTOP. For {@code freno change}, this package only parses the flags; the
 * package {@code change} runs the job.
 */
@NullMarked
package dev.freno.cli.jobcommands;

import org.jspecify.annotations.NullMarked;
