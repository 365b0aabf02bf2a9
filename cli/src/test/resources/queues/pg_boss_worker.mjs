/* global AbortController */
import PgBoss from "pg-boss";
import { workInTurns } from "./recipe.mjs";

const boss = new PgBoss(process.env.DATABASE_URL);
await boss.start();
await boss.createQueue("bulk");
await boss.send("bulk", { fails: true }, { retryLimit: 0 });
for (let number = 0; number < Number(process.env.TASKS); number++) {
  await boss.send("bulk", { number });
}

// Regression: the recipe passed the job itself, while boss.work passes an array.
async function backfill([job]) {
  job.signal.throwIfAborted(); // boss.work sets the signal in pg-boss 12, but boss.fetch does not
  if (job.data.fails) throw new Error("this task fails");
  const { retryCount } = await boss.getJobById("bulk", job.id);
  console.log(`ran ${job.data.number} after ${retryCount} retries`);
}

const shutdown = new AbortController();
process.on("SIGTERM", () => shutdown.abort());
const length = Number(process.env.WORKERS);
await Promise.all(Array.from({ length }, () => workInTurns(boss, backfill, shutdown.signal)));
await boss.stop();
