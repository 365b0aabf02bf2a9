/**
 * Has a job ask freno before it writes. Copy this file: it needs Node.js 18.17 or later, and nothing else.
 *
 *     const permission = new Permission("archiver", "main1");
 *     for (const chunk of chunks) {
 *       await permission.turn(() => deleteRows(chunk));
 *     }
 *
 * FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group.
 * With FRENO_URL=off, as in tests, the job writes without asking. FRENO_TOKEN is for nodes that want a login.
 */

import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import http from "node:http";
import https from "node:https";
import { clearTimeout, setTimeout } from "node:timers";
import { setTimeout as sleep } from "node:timers/promises";

export const VERSION = "2.0.0";

const MILLIS_TO_ANSWER = 2000;
const MILLIS_PER_QUESTION = 3000;
const MILLIS_TO_END_TURN = 500;
const MILLIS_BETWEEN_TURN_REQUESTS = 50; // prevents a busy loop if a node answers NO_TURN without waiting
const MILLIS_BETWEEN_ROWS = 5; // blocks that follow each other this closely are a loop over rows
// In a loop, the next request ends a turn, but the process may exit first. If one pass of the loop takes
// this long, an extra request costs little, so the client ends an expired turn at once.
const MILLIS_OF_LONG_BLOCK = 200;
// A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
const MILLIS_TO_REPEAT_RULE = 30_000;
const MILLIS_TO_REPORT_NO_TURN = 30_000;
const MILLIS_FRESH = 100; // if another store delays a worker for longer, a plain check must confirm the worker's turn
const MOST_REQUESTS = 32; // of one kind at once, because each needs a socket; further tasks queue in the process
const MOST_TIMER_MILLIS = 2 ** 31 - 1;
const WRONG_REQUEST = [400, 401, 403];

// They go to freno directly, and try all addresses of a name. Node.js 18 does not do that unless asked: localhost may be ::1 first.
const CONNECTING = { autoSelectFamily: true, keepAlive: true, timeout: 5000 };
const HTTP = new http.Agent(CONNECTING);
const HTTPS = new https.Agent(CONNECTING);

/** @type {AsyncLocalStorage<Map<string, Claim>>} The current task's latest claim on a worker, by store. */
const CLAIMS = new AsyncLocalStorage();
/** @type {Map<string, RequestQueue>} */
const QUEUES = new Map();
/** @type {Set<string>} */
const WARNINGS = new Set();

/** The app must not write, and waiting does not help, or has taken long enough. */
export class NotPermittedError extends Error {
  name = "NotPermittedError";
}

/** The app has been refused for longestHold seconds. A worker of a queue should put its task back. */
export class HeldError extends NotPermittedError {
  name = "HeldError";
}

/**
 * Asks whether an app may write to a store, such as main1, or with its type, mysql/main1 or postgresql/orders.
 * With an array of stores, all of them must allow each write.
 * Async tasks can share a Permission. Each task is a worker that takes its own turns.
 */
export class Permission {
  #stores;
  #longestWait;
  #longestHold;

  /**
   * @param {string} app
   * @param {string | readonly string[]} store
   * @param {{ longestWait?: number, longestHold?: number, lowPriority?: boolean }} [options] after longestWait, in
   *   seconds, a wait throws a NotPermittedError. After longestHold seconds of refusals, it throws a HeldError; waiting
   *   for a turn does not count as a refusal. With lowPriority, other apps go first
   */
  constructor(app, store, { longestWait = Infinity, longestHold = Infinity, lowPriority = false } = {}) {
    this.#stores = (store.length ? [store].flat() : [""]).map((name) => new Store(app, name, lowPriority));
    this.#longestWait = longestWait * 1000;
    this.#longestHold = longestHold * 1000;
  }

  /**
   * Waits for a turn, runs the chunk, ends the turn, and resolves to the chunk's result. Call it outside of
   * transactions: they would keep their locks during the wait.
   *
   * @template T
   * @param {() => T | PromiseLike<T>} chunk
   * @returns {Promise<T>}
   */
  async turn(chunk) {
    const began = performance.now();
    const leases = this.#listStores().map((store) => store.workers.borrowWorker(this.#stores.includes(store)));
    const block = { stores: leases.map(({ store }) => store), workers: leases.map(({ worker }) => worker) };
    // A wait inside the chunk continues these workers, instead of waiting for the end of their turns.
    const claims = leases.map(({ worker }) => ({ worker, isFree: true, block }));
    const context = new Map(CLAIMS.getStore());
    leases.forEach(({ store }, index) => context.set(store.key, claims[index]));
    let mayPark = false;
    try {
      // The chunk never starts before this call has returned, whether or not a request is needed.
      await (reuseTurns(leases) || new Wait(leases, this.#longestWait, this.#longestHold).takeTurns());
      const result = await CLAIMS.run(context, chunk);
      mayPark = true;
      return result;
    } finally {
      block.stores = block.workers = []; // for tasks that outlive the block
      const returned = leases.map((lease, index) => {
        const isUnshared = claims[index].isFree;
        claims[index].isFree = false;
        const ending = mustEndTurn(lease) && lease.worker.leaveBlock(began, mayPark && isUnshared);
        const release = () => void ((isUnshared || lease.block) && lease.release());
        return ending ? ending.then(release) : release();
      });
      if (returned.some(Boolean)) await Promise.all(returned);
    }
  }

  /** Ends this task's previous turn, and resolves when the task may write its next chunk. */
  async wait() {
    const leases = this.#listStores().map((store) =>
      this.#stores.includes(store) ? store.workers.claimWorker() : store.workers.borrowWorker(false),
    );
    try {
      if (!reuseTurns(leases)) await new Wait(leases, this.#longestWait, this.#longestHold).takeTurns();
      await endTurns(leases.filter((lease) => !lease.isOwn && mustEndTurn(lease)));
    } finally {
      leases.forEach((lease) => lease.release());
    }
  }

  /** Ends this task's turn, if it holds one, so that other workers need not wait for it. Never rejects. */
  async endTurn() {
    for (const store of this.#stores) {
      const claim = store.workers.findClaim();
      if (claim?.isFree && claim.worker.hasTurnFrom(store)) await claim.worker.endTurn();
    }
  }

  /** Neither waits nor takes a turn. Null if the app may write now, else the seconds after which to ask again. */
  async retryAfter() {
    for (const store of this.#stores) {
      const refusal = await store.checkPlainly();
      store.report(refusal);
      if (refusal) return Number.parseInt(refusal.retryAfter, 10) || MILLIS_PER_QUESTION / 1000;
    }
    return null;
  }

  /**
   * Lists the own stores and those of the enclosing blocks. All workers take their turns in this order, so that two
   * workers cannot block each other.
   */
  #listStores() {
    if (this.#stores.length === 1 && !CLAIMS.getStore()) return this.#stores;
    const enclosing = [...(CLAIMS.getStore()?.values() ?? [])].flatMap(({ block }) => block?.stores ?? []);
    const storesByKey = new Map([...enclosing, ...this.#stores].map((store) => [store.key, store]));
    return [...storesByKey.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }
}

/** One task's wait for a turn on each of its stores. */
class Wait {
  #leases;
  #began = performance.now();
  #end;
  #longestHold;

  /**
   * @param {Lease[]} leases
   * @param {number} longestWait in milliseconds
   * @param {number} longestHold in milliseconds
   */
  constructor(leases, longestWait, longestHold) {
    this.#leases = leases;
    this.#end = this.#began + longestWait;
    this.#longestHold = longestHold;
  }

  async takeTurns() {
    const queue = RequestQueue.find(this.#leases.map(({ store }) => store.queueName).join());
    const hasSlot = await this.#acquireSlot(queue);
    try {
      while (!(await this.#tryAllStores(queue))) await endTurns(this.#leases);
    } catch (error) {
      await endTurns(this.#leases);
      throw error;
    } finally {
      if (hasSlot) queue.releaseSlot();
    }
  }

  /**
   * Resolves to false if the longest wait ends first. The answers to the tasks ahead show whether the app is held.
   *
   * @param {RequestQueue} queue
   */
  async #acquireSlot(queue) {
    if (queue.isFull()) void endTurns(this.#leases); // the tasks ahead may be waiting for these turns
    const interval = Math.max(this.#longestHold, MILLIS_PER_QUESTION);
    while (!(await queue.acquireSlot(Math.min(this.#end - performance.now(), interval)))) {
      this.#throwIfHeld(queue);
      if (performance.now() >= this.#end) {
        if (queue.holdReason) throw new NotPermittedError(queue.holdReason);
        return false;
      }
    }
    return true;
  }

  /**
   * Resolves to false if a store has refused writes while the task had a turn on another store.
   *
   * @param {RequestQueue} queue
   */
  async #tryAllStores(queue) {
    const leases = this.#leases;
    for (const [index, lease] of leases.entries()) {
      if (lease.isOwn || lease.worker.permittedAt === null) {
        await endTurns(leases.slice(index + 1));
        await this.#takeTurn(lease, queue);
        lease.worker.permittedAt = performance.now();
      }
    }
    return (await Promise.all(leases.map(({ store, worker }) => store.confirmTurn(worker)))).every(Boolean);
  }

  /**
   * @param {Lease} lease
   * @param {RequestQueue} queue
   */
  async #takeTurn({ store, worker }, queue) {
    let isFirst = true;
    for (let asked = performance.now(); asked < this.#end; asked = performance.now()) {
      const wait = Math.ceil(Math.min(MILLIS_PER_QUESTION, this.#end - asked));
      const refusal = await store.askForTurn(worker, wait);
      const isHeld = refusal && refusal.body.Reason !== "NO_TURN";
      queue.recordHold(isHeld ? store.describe(refusal) : "");
      if (!refusal) {
        if (!isFirst || this.#longestHold < Infinity) store.report(null); // an earlier call may have thrown a HeldError
        return;
      }
      if (isHeld) await endTurns(this.#leases); // a refusal can last for hours
      // A first refusal that comes early is retried at once, perhaps on the next node.
      if (!isFirst || performance.now() - asked >= wait) {
        if (isHeld) store.report(refusal);
        const interval = isHeld ? 1000 : MILLIS_BETWEEN_TURN_REQUESTS; // matters where freno answers at once
        await sleep(Math.max(0, Math.min(asked + interval, this.#end) - performance.now()));
      }
      isFirst = false;
      this.#throwIfHeld(queue);
    }
    const refusal = await store.checkPlainly(); // the lack of a turn alone must not fail the job
    if (refusal) {
      throw new NotPermittedError(store.describe(refusal));
    }
    store.report(null);
  }

  /** @param {RequestQueue} queue */
  #throwIfHeld({ holdReason, lastWithoutHold }) {
    if (holdReason && performance.now() - Math.max(this.#began, lastWithoutHold) >= this.#longestHold) {
      throw new HeldError(holdReason);
    }
  }
}

/** Limits how many tasks send the same kind of request at once. A queue exists only while it is in use. */
class RequestQueue {
  holdReason = "";
  lastWithoutHold = -Infinity;
  #name;
  #takenSlots = 0;
  /** @type {Set<(hasSlot: boolean) => void>} */
  #waiters = new Set();

  /** @param {string} name */
  constructor(name) {
    this.#name = name;
    QUEUES.set(name, this);
  }

  /** @param {string} name */
  static find(name) {
    return QUEUES.get(name) ?? new RequestQueue(name);
  }

  isFull() {
    return this.#takenSlots === MOST_REQUESTS;
  }

  /** @param {string} reason empty if the store allows writes */
  recordHold(reason) {
    this.holdReason = reason;
    if (!reason) this.lastWithoutHold = performance.now();
  }

  /**
   * @param {number} timeout in milliseconds
   * @returns {Promise<boolean>} false after the timeout
   */
  async acquireSlot(timeout) {
    if (!this.isFull()) {
      this.#takenSlots++;
      return true;
    }
    return new Promise((resolve) => {
      const wake = (/** @type {boolean} */ hasSlot) => {
        clearTimeout(timer);
        this.#waiters.delete(wake);
        resolve(hasSlot);
      };
      const timer = timeout < MOST_TIMER_MILLIS ? setTimeout(wake, Math.max(0, timeout), false) : undefined;
      this.#waiters.add(wake);
    });
  }

  releaseSlot() {
    const [wakeNext] = this.#waiters;
    if (wakeNext) wakeNext(true);
    else if (--this.#takenSlots === 0) QUEUES.delete(this.#name);
  }

  /**
   * @template T
   * @param {() => Promise<T>} send
   */
  async runInSlot(send) {
    await this.acquireSlot(Infinity);
    return send().finally(() => this.releaseSlot());
  }
}

/** A worker id, and its latest turn on one store. */
class Worker {
  id = randomUUID();
  /** @type {Store | null} Null without a turn. */
  store = null;
  /** @type {number | null} Is also set by a permission that is no turn. */
  permittedAt = null;
  reusableUntil = -Infinity;
  /** @type {Promise<unknown> | undefined} The end of the previous turn, which must not overtake the next request. */
  ending;
  #blockEnded = -Infinity;
  #isParked = false;
  /** @type {NodeJS.Timeout | undefined} */
  #idleTimer;

  /** @param {Store} store */
  hasTurnFrom(store) {
    return this.store?.app === store.app;
  }

  async endTurn() {
    if (this.store) this.ending = this.store.sendDone(this.id);
    this.store = this.permittedAt = null;
    await this.ending;
  }

  /**
   * In a tight loop of short blocks, the worker keeps ("parks") the turn for its next block, which saves a request. A
   * timer ends a parked turn if no block follows.
   *
   * @param {number} began
   * @param {boolean} mayPark
   * @returns {Promise<unknown> | null} null if the turn is parked
   */
  leaveBlock(began, mayPark) {
    const now = performance.now();
    const isLoop = began - this.#blockEnded < MILLIS_BETWEEN_ROWS;
    const isShort = now < Math.max(this.reusableUntil, began + MILLIS_OF_LONG_BLOCK);
    this.#isParked = mayPark && isLoop && isShort && this.store !== null;
    if (!this.#isParked) {
      return this.endTurn().then(() => (this.#blockEnded = performance.now()));
    }
    this.#blockEnded = now;
    this.#idleTimer ??= setTimeout(() => this.#isParked && this.endTurn(), MILLIS_BETWEEN_ROWS);
    this.#idleTimer.refresh();
    return null;
  }

  unpark() {
    this.#isParked = false;
  }
}

/** Assigns the workers of one store to tasks. Call its methods before the first await. */
class WorkerPool {
  #store;
  /** @type {Worker[]} */
  #idleWorkers = [];
  /** @type {Claim | undefined} */
  #latestClaim;
  #hasSeenConcurrentTasks = false;

  /** @param {Store} store */
  constructor(store) {
    this.#store = store;
  }

  /**
   * Lends a worker to a block. The worker of an enclosing block or of an earlier wait is preferred, because any other
   * worker might have to wait for the end of that worker's turn.
   *
   * @param {boolean} isOwn
   * @returns {Lease}
   */
  borrowWorker(isOwn) {
    const claim = this.findClaim();
    const store = this.#store;
    if (claim?.isFree) {
      claim.isFree = false;
      return { store, worker: claim.worker, isOwn, block: claim.block, release: () => (claim.isFree = true) };
    }
    // The enclosing block may be awaiting this task, so its turn must not remain once a sibling task has ended.
    if (claim?.block) claim.block.workers = [];
    const worker = this.#idleWorkers.pop() ?? new Worker();
    return { store, worker, isOwn, release: () => this.#idleWorkers.push(worker) };
  }

  /**
   * Finds the worker of a task that waits without a block. JavaScript has no task ids, so each wait leaves a claim in the
   * async context. Only one later wait can take that claim over. A loop thus stays one worker, while tasks that inherit a
   * claim that is still waiting, or was already taken over, become new workers.
   *
   * @returns {Lease}
   */
  claimWorker() {
    const previous = this.findClaim();
    const claim = { worker: previous?.isFree ? previous.worker : new Worker(), isFree: false, block: previous?.block };
    if (previous) {
      this.#hasSeenConcurrentTasks ||= !previous.isFree;
      previous.isFree = false;
    }
    this.#latestClaim = claim;
    CLAIMS.enterWith(new Map(CLAIMS.getStore()).set(this.#store.key, claim));
    return { store: this.#store, worker: claim.worker, isOwn: true, release: () => (claim.isFree = true) };
  }

  /**
   * The async context does not return from a function to the loop that awaits it. So a job counts as one worker until
   * two of its tasks have competed for a claim.
   *
   * @returns {Claim | undefined}
   */
  findClaim() {
    return CLAIMS.getStore()?.get(this.#store.key) ?? (this.#hasSeenConcurrentTasks ? undefined : this.#latestClaim);
  }
}

/** Sends the checks of one app for one store, and reports why the app waits. */
class Store {
  /** @type {WorkerPool} */
  workers = new WorkerPool(this);
  #store;
  #check;
  #nodes;
  #isOff = process.env.FRENO_URL?.trim() === "off";
  #validUntil = -Infinity;
  #priority;
  #getsTurns = !this.#isOff; // false while freno answers a request for a turn with a plain permission
  /** @type {number | null} Infinite once the lack of turns has been reported. */
  #noTurnSince = null;
  #understood = false;
  #told = "";
  #toldRule = "";
  #lastAllowed = -Infinity;

  /**
   * @param {string} app
   * @param {string} store
   * @param {boolean} lowPriority
   */
  constructor(app, store, lowPriority) {
    const names = store.includes("/") ? store.split("/") : ["mysql", store];
    if (!app || !store) {
      throw new TypeError("freno: an app and a store need a name");
    }
    if (app.includes("/")) {
      throw new TypeError(`freno: an app's name has no slash: '${app}'`);
    }
    if (names.length !== 2 || names.includes("")) {
      throw new TypeError(`freno: a store has a name such as main1 or postgresql/orders: '${store}'`);
    }
    this.app = app;
    this.key = names.join("/");
    this.queueName = `${app}/${this.key}/${lowPriority}`;
    this.#store = store;
    this.#priority = lowPriority ? ["p=low"] : [];
    this.#check = checkPath(app, ...names);
    const urls = (process.env.FRENO_URL ?? "").split(",").filter((url) => url.trim());
    this.#nodes = this.#isOff ? [] : (urls.length ? urls : ["http://localhost:9777"]).map(node);
  }

  /** @param {Worker} worker */
  allowsWithoutRequest(worker) {
    return this.#getsTurns
      ? worker.hasTurnFrom(this) && performance.now() < worker.reusableUntil
      : this.#hasPlainPermission();
  }

  /**
   * Resolves to whether the worker may still write, after it has waited for another store.
   *
   * @param {Worker} worker
   */
  async confirmTurn({ permittedAt }) {
    return permittedAt !== null && (performance.now() - permittedAt < MILLIS_FRESH || !(await this.checkPlainly()));
  }

  /** @param {string} workerId */
  sendDone(workerId) {
    const send = () => get(this.#nodes[0], `${this.#check}?worker=${workerId}&done`, MILLIS_TO_END_TURN);
    return RequestQueue.find("done").runInSlot(send);
  }

  /**
   * Null if the worker may write, else the refusal.
   *
   * @param {Worker} worker
   * @param {number} wait in whole milliseconds
   */
  async askForTurn(worker, wait) {
    if (!this.#getsTurns && this.#hasPlainPermission()) {
      return null;
    }
    await worker.ending;
    worker.store = null;
    const asked = performance.now();
    const answer = await this.#ask([`worker=${worker.id}`, `wait=${wait}ms`], wait);
    this.#noTurnSince = answer.body.Reason === "NO_TURN" ? (this.#noTurnSince ?? asked) : null;
    if (this.#noTurnSince !== null && performance.now() - this.#noTurnSince >= MILLIS_TO_REPORT_NO_TURN) {
      this.#noTurnSince = Infinity;
      console.error(`freno: ${this.app} has had no turn on ${this.#store} for 30 seconds`);
    }
    if (answer.status !== 200) {
      return answer;
    }
    const reuseMillis = answer.body.TurnReuseMillis;
    this.#getsTurns = typeof reuseMillis === "number";
    if (typeof reuseMillis === "number") {
      worker.store = this;
      worker.reusableUntil = performance.now() + reuseMillis;
    }
    return null;
  }

  /** Null if the app may write, else the refusal. */
  checkPlainly() {
    return RequestQueue.find("plain").runInSlot(async () => {
      if (this.#hasPlainPermission()) return null;
      const answer = await this.#ask([], 0);
      return answer.status === 200 ? null : answer;
    });
  }

  #hasPlainPermission() {
    if (this.#isOff) warnOnce(`freno: FRENO_URL is off, so ${this.app} writes to ${this.#store} without asking`);
    return this.#isOff || performance.now() < this.#validUntil;
  }

  /**
   * Sends one check. A question that is wrong from the start is an error; later on it can be mended.
   *
   * @param {string[]} parameters
   * @param {number} wait in whole milliseconds
   * @returns {Promise<Answer>}
   */
  async #ask(parameters, wait) {
    const asked = performance.now();
    const query = [...parameters, ...this.#priority].join("&");
    const check = this.#check;
    const nodes = this.#nodes;
    const answer = await get(nodes[0], check + (query && `?${query}`), MILLIS_TO_ANSWER + wait);
    if (!this.#understood && answer.body.SuggestedStore === `postgresql/${this.#store}`) {
      this.#check = checkPath(this.app, "postgresql", this.#store);
      if (this.#check !== check) {
        return this.#ask(parameters, wait);
      }
    }
    if (WRONG_REQUEST.includes(answer.status) || ["NO_SUCH_STORE", "NO_APP"].includes(answer.body.Reason ?? "")) {
      if (!this.#understood) {
        throw new NotPermittedError(this.describe(answer));
      }
    } else if (answer.status === 0 || answer.status === 404) {
      if (this.#nodes === nodes) {
        this.#nodes = [...nodes.slice(1), nodes[0]]; // another node may know, unless another call has done it
      }
    } else if (answer.status === 200 || answer.body.Reason) {
      this.#understood = true; // without a reason, it may not have looked at the login
    }
    if (answer.status === 200) {
      this.#lastAllowed = asked;
    }
    if (answer.status === 200 && answer.body.TurnReuseMillis === undefined) {
      this.#validUntil = asked + answer.millisValid;
    }
    return answer;
  }

  /**
   * Says why the app waits, once for each reason, and that it goes on.
   *
   * @param {Answer | null} refusal
   */
  report(refusal) {
    if (refusal?.status === 417) {
      if (this.describe(refusal) === this.#toldRule && performance.now() < this.#lastAllowed + MILLIS_TO_REPEAT_RULE) {
        return;
      }
      this.#toldRule = this.describe(refusal);
    }
    const reason = refusal ? (refusal.body.Reason ?? `${refusal.status}`) : "";
    if (reason !== this.#told) {
      this.#told = reason;
      console.error(`freno: ${refusal ? this.describe(refusal) : `${this.app} resumes on ${this.#store}`}`);
    }
  }

  /** @param {Answer} refusal */
  describe(refusal) {
    return `${this.app} must wait on ${this.#store}: ${why(refusal)}`;
  }
}

/**
 * @typedef {{ StatusCode?: number, Reason?: string, Message?: string, Host?: string, Rule?: string, RuleReason?: string,
 *   Paused?: boolean, SuggestedStore?: string, TurnReuseMillis?: number }} Reasons
 * @typedef {{ Value?: number, Threshold?: number, AgeMillis?: number, Load?: number, Dependencies?: Body[] }} Measured
 * @typedef {Reasons & Measured} Body
 * @typedef {{ status: number, retryAfter: string, body: Body, millisValid: number }} Answer
 * @typedef {{ stores: Store[], workers: Worker[] }} Block an open block, and the workers whose turns it will end
 * @typedef {{ worker: Worker, isFree: boolean, block?: Block }} Claim
 * @typedef {{ store: Store, worker: Worker, isOwn: boolean, block?: Block, release: () => unknown }} Lease the use of a
 *   worker by one call. isOwn is false for the store of an enclosing block
 */

/**
 * A turn on the store of an enclosing block continues until that block ends.
 *
 * @param {Lease} lease
 */
function mustEndTurn({ isOwn, block, worker }) {
  return isOwn || !block?.workers.includes(worker);
}

/**
 * Takes parked turns back, and returns whether all stores allow a write without a request.
 *
 * @param {Lease[]} leases
 */
function reuseTurns(leases) {
  leases.forEach(({ worker }) => worker.unpark());
  return leases.every(({ store, worker }) => store.allowsWithoutRequest(worker));
}

/** @param {Lease[]} leases */
function endTurns(leases) {
  return Promise.all(leases.map(({ worker }) => worker.endTurn()));
}

/** @param {string} message */
function warnOnce(message) {
  if (!WARNINGS.has(message)) console.error(message);
  WARNINGS.add(message);
}

/** @param {string[]} names */
function checkPath(...names) {
  return ["/check", ...names.map(encodeURIComponent)].join("/");
}

/** @param {string} address */
function node(address) {
  const url = URL.canParse(address) ? new URL(address) : null;
  if (!url || !["http:", "https:"].includes(url.protocol)) {
    const shown = address.replace(/.*@/, "");
    throw new TypeError(`freno: FRENO_URL has no address such as http://freno.example.com:9777: '${shown}'`);
  }
  return url;
}

/**
 * What freno says; a status of 0 if it says nothing. Follows no redirects, and believes no other server.
 *
 * @param {URL} node
 * @param {string} target
 * @param {number} timeout
 * @returns {Promise<Answer>}
 */
async function get(node, target, timeout) {
  try {
    const asked = Date.now(); // unlike performance.now(), it goes on while the machine sleeps
    const url = new URL(node.pathname.replace(/\/+$/, "") + target, node.origin);
    const { status, headers, text } = await request(url, {
      headers: { "User-Agent": `freno-client/${VERSION} Node.js`, ...login(node) },
      signal: AbortSignal.timeout(timeout),
    });
    if (Date.now() - asked > timeout) {
      throw new Error("the answer came too late");
    }
    const body = parse(text);
    if (body?.StatusCode === status) {
      return { status, retryAfter: headers["retry-after"] ?? "", body, millisValid: millisValid(body) };
    }
    const wrong = WRONG_REQUEST.includes(status) ? status : 0;
    return noAnswer(`${node.origin} answers ${status}, but not with a valid freno response`, wrong);
  } catch (error) {
    const { cause, code, message } = /** @type {NodeJS.ErrnoException & { cause?: Error }} */ (error);
    return noAnswer(`no freno node answers at ${node.origin} (${cause?.message ?? code ?? message})`, 0);
  }
}

/**
 * @param {URL} url
 * @param {http.RequestOptions} options
 * @returns {Promise<{ status: number, headers: http.IncomingHttpHeaders, text: string }>}
 */
function request(url, options) {
  return new Promise((resolve, reject) => {
    const [client, agent] = url.protocol === "https:" ? [https, HTTPS] : [http, HTTP];
    const onResponse = async (/** @type {http.IncomingMessage} */ response) => {
      try {
        const { socket, statusCode: status = 0, headers } = response;
        let text = "";
        for await (const part of response.setEncoding("utf8")) text += part;
        if (status !== 200 && parse(text)?.Reason !== "NO_TURN") {
          socket.destroy(); // another node behind the same address may know
        }
        resolve({ status, headers, text });
      } catch (error) {
        reject(error);
      }
    };
    const question = client.get(url, { ...options, agent }, onResponse).on("error", (error) => {
      if (question.reusedSocket && !options.signal?.aborted) {
        request(url, options).then(resolve, reject); // the server had closed the idle connection
      } else {
        reject(error);
      }
    });
  });
}

/**
 * For how long a permission also serves later calls. A lag grows no faster than the clock.
 *
 * @param {Body} check
 * @returns {number}
 */
function millisValid({ Value = 0, Threshold = Infinity, AgeMillis = 0, Load = 0, Dependencies = [] }) {
  const proven = (Threshold - Value) * 1000 - AgeMillis;
  return Math.min(proven, Load > 0.05 ? 50 : 250, ...Dependencies.map(millisValid));
}

/**
 * @param {string} text
 * @returns {Body | null}
 */
function parse(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/**
 * @param {string} message
 * @param {number} status
 * @returns {Answer}
 */
function noAnswer(message, status) {
  return { status, retryAfter: "", body: { Reason: "NO_ANSWER", Message: message }, millisValid: 0 };
}

/**
 * @param {URL} node
 * @returns {Record<string, string>}
 */
function login({ username, password }) {
  const token = process.env.FRENO_TOKEN?.trim();
  if (token) {
    return { Authorization: `Bearer ${token}` };
  }
  const user = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString("base64");
  return username ? { Authorization: `Basic ${user}` } : {};
}

/** @param {Answer} refusal */
function why({ status, body }) {
  if (body.Reason === "NO_SUCH_STORE") {
    return `there is no such store${body.SuggestedStore ? `; write ${body.SuggestedStore}` : ""}`;
  }
  const message = body.Rule && !body.Paused ? `held by the rule for ${body.Rule}` : body.Message;
  const hint = body.RuleReason ?? (status === 401 ? "FRENO_TOKEN" : body.Host);
  return hint ? `${message} (${hint})` : message;
}
