// Lets BullMQ's jobs wait for their turns. Wrap your processor:
//   new Worker("bulk", inTurns(backfill), { connection, concurrency: 25 })

import { DelayedError } from "bullmq";
import { HeldError, Permission } from "freno";

const permission = new Permission("backfill", "postgresql/orders", { longestHold: 5 });

export function inTurns(processor) {
  return async (job, token, signal) => {
    try {
      return await permission.turn(() => {
        signal?.throwIfAborted(); // cancelled during the wait
        return processor(job, token, signal);
      });
    } catch (error) {
      if (!(error instanceof HeldError)) throw error;
      signal?.throwIfAborted();
      await job.moveToDelayed(Date.now() + 10_000, token);
      throw new DelayedError();
    }
  };
}
