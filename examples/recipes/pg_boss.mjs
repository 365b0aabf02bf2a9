// pg-boss writes to PostgreSQL whenever it fetches a job or puts one back. So this worker
// takes its turn first, and fetches nothing during a hold. Instead of boss.work, call
// workInTurns(boss, backfill, signal) once for each worker.
//
// The handler still gets an array, with one job, and job.signal aborts when that job expires.
// To shut down, abort your own signal, and await these calls before boss.stop().
// This worker sends no heartbeats, so do not set heartbeatSeconds.

import { setTimeout as sleep } from "node:timers/promises";
import { HeldError, Permission } from "freno";

const permission = new Permission("backfill", "postgresql/orders", { longestHold: 5 });

export async function workInTurns(boss, handler, signal) {
  while (!signal.aborted) {
    try {
      const hasRun = await permission.turn(() => runNextJob(boss, handler));
      if (hasRun) continue;
    } catch (error) {
      if (!(error instanceof HeldError)) console.error(error);
    }
    await sleep(2000);
  }
}

async function runNextJob(boss, handler) {
  const [job] = await boss.fetch("bulk");
  if (!job) return false;
  job.signal = AbortSignal.timeout(1000 * job.expireInSeconds);
  try {
    await boss.complete("bulk", job.id, await handler([job]));
  } catch (error) {
    await boss.fail("bulk", job.id, error);
  }
  return true;
}
