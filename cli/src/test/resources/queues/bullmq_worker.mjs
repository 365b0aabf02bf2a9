import { Queue, Worker } from "bullmq";
import { inTurns } from "./recipe.mjs";

const connection = { url: process.env.REDIS_URL };
const queue = new Queue("bulk", { connection });
for (let number = 0; number < Number(process.env.TASKS); number++) {
  await queue.add("backfill", { number });
}

// Regression: the recipe dropped the signal, so cancelJob did nothing.
function backfill(job, token, signal) {
  worker.cancelJob(job.id);
  if (token && signal.aborted) console.log(`ran ${job.data.number} after ${job.attemptsMade} retries`);
}

const worker = new Worker("bulk", inTurns(backfill), { connection, concurrency: Number(process.env.WORKERS) });
worker.on("active", () => console.log("fetched"));
