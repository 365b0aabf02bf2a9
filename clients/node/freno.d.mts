// The types of freno.mjs, for TypeScript. If you copy freno.mjs, put this file next to it.

export const VERSION: string;

/** The app must not write, and waiting does not help, or has taken long enough. */
export class NotPermittedError extends Error {}

/** The app has been refused for longestHold seconds. A worker of a queue should put its task back. */
export class HeldError extends NotPermittedError {}

export interface PermissionOptions {
  /** The seconds after which a wait throws a NotPermittedError. By default, a wait has no limit. */
  longestWait?: number | undefined;
  /** The seconds of refusals after which a wait throws a HeldError. Waiting for a turn does not count as a refusal. */
  longestHold?: number | undefined;
  /** Whether other apps go first. */
  lowPriority?: boolean | undefined;
}

/**
 * Asks whether an app may write to a store, such as main1, or with its type, mysql/main1 or postgresql/orders.
 * With an array of stores, all of them must allow each write.
 * Async tasks can share a Permission. Each task is a worker that takes its own turns.
 */
export class Permission {
  constructor(app: string, store: string | readonly string[], options?: PermissionOptions);

  /**
   * Waits for a turn, runs the chunk, ends the turn, and resolves to the chunk's result. Call it outside of
   * transactions: they would keep their locks during the wait.
   */
  turn<T>(chunk: () => T | PromiseLike<T>): Promise<T>;

  /** Ends this task's previous turn, and resolves when the task may write its next chunk. */
  wait(): Promise<void>;

  /** Ends this task's turn, if it holds one, so that other workers need not wait for it. Never rejects. */
  endTurn(): Promise<void>;

  /** Neither waits nor takes a turn. Null if the app may write now, else the seconds after which to ask again. */
  retryAfter(): Promise<number | null>;
}
