/**
 * Has a job ask freno before it writes. Copy this file: it needs Node.js 18.17 or later, and nothing else.
 *
 *     const permission = new Permission("archiver", "main1");
 *     for (const chunk of chunks) {
 *       await permission.wait();
 *       await deleteRows(chunk);
 *     }
 *
 * FRENO_URL says where freno answers, http://localhost:9777 without it; commas divide the nodes of a group.
 * FRENO_TOKEN is for nodes that want a login.
 */

import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import http from "node:http";
import https from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

export const VERSION = "1.6.0";

const MILLIS_TO_ANSWER = 2000;
const MILLIS_PER_QUESTION = 3000;
const MILLIS_TO_END_TURN = 500;
const MILLIS_BETWEEN_TURN_REQUESTS = 50; // prevents a busy loop if a node answers NO_TURN without waiting
const MILLIS_BETWEEN_ROWS = 5; // blocks that follow each other this closely are a loop over rows
// A throttle with a ratio refuses every few seconds. The same rule is reported again only if it holds for this long.
const MILLIS_TO_REPEAT_RULE = 30_000;
const WRONG_REQUEST = [400, 401, 403];

// They go to freno directly, and try all addresses of a name. Node.js 18 does not do that unless asked: localhost may be ::1 first.
const CONNECTING = { autoSelectFamily: true, keepAlive: true, timeout: 5000 };
const HTTP = new http.Agent(CONNECTING);
const HTTPS = new https.Agent(CONNECTING);

/** @type {AsyncLocalStorage<Map<string, Claim>>} The current task's latest claim on a worker, by store. */
const CLAIMS = new AsyncLocalStorage();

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
 * Async tasks can share it. Each task is a worker that takes its own turns.
 */
export class Permission {
  #app;
  #store;
  #longestWait;
  #longestHold;
  #check;
  #nodes;
  #validUntil = -Infinity;
  #priority;
  #getsTurns = true; // false while freno answers a request for a turn with a plain permission
  /** @type {Claim | undefined} */
  #latestClaim;
  #hasSeenConcurrentTasks = false;
  #understood = false;
  #told = "";
  #toldRule = "";
  #lastAllowed = -Infinity;

  /**
   * @param {string} app
   * @param {string} store
   * @param {{ longestWait?: number, longestHold?: number, lowPriority?: boolean }} [options] after longestWait, in
   *   seconds, wait() throws a NotPermittedError. After longestHold seconds of refusals, it throws a HeldError; waiting
   *   for a turn does not count as a refusal. With lowPriority, other apps go first
   */
  constructor(app, store, { longestWait = Infinity, longestHold = Infinity, lowPriority = false } = {}) {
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
    this.#app = app;
    this.#store = store;
    this.#longestWait = longestWait * 1000;
    this.#longestHold = longestHold * 1000;
    this.#priority = lowPriority ? ["p=low"] : [];
    this.#check = checkPath(app, ...names);
    const urls = (process.env.FRENO_URL ?? "").split(",").filter((url) => url.trim());
    this.#nodes = (urls.length ? urls : ["http://localhost:9777"]).map(node);
  }

  /**
   * Ends this task's previous turn, and resolves when the task may write its next chunk. Await it outside of
   * transactions: they would keep their locks meanwhile.
   */
  async wait() {
    const claim = this.#claimWorker();
    try {
      await this.#awaitTurn(claim.worker);
    } finally {
      claim.isFree = true;
    }
  }

  /**
   * Waits, runs the chunk, ends the turn, and resolves to the chunk's result. A tight loop of short chunks shares one turn.
   *
   * @template T
   * @param {() => T | Promise<T>} chunk
   * @returns {Promise<T>}
   */
  async turn(chunk) {
    const claim = this.#claimWorker();
    const { worker } = claim;
    const isLoop = performance.now() - worker.blockEnded < MILLIS_BETWEEN_ROWS;
    try {
      await this.#awaitTurn(worker);
      // A wait inside the chunk continues this worker, instead of waiting for the end of its turn.
      return await CLAIMS.run(claimsWith(this.#store, { worker, isFree: true }), chunk);
    } finally {
      if (!isLoop || !this.#mayReuseTurn(worker)) {
        await this.#endTurn(worker);
      }
      worker.blockEnded = performance.now();
      claim.isFree = true;
    }
  }

  /** Ends this task's turn, if it holds one, so that other workers need not wait for it. Never rejects. */
  async endTurn() {
    const claim = this.#findClaim();
    if (claim?.isFree) {
      await this.#endTurn(claim.worker);
    }
  }

  /** Neither waits nor takes a turn. Null if the app may write now, else the seconds after which to ask again. */
  async retryAfter() {
    const refusal = await this.#checkPlainly();
    this.#tell(refusal);
    return refusal && (Number.parseInt(refusal.retryAfter, 10) || MILLIS_PER_QUESTION / 1000);
  }

  /**
   * Finds the worker of the current task. JavaScript has no task ids, so each wait leaves a claim in the async context.
   * Only one later wait can take that claim over. A loop thus stays one worker, while tasks that inherit a claim that is
   * still waiting, or was already taken over, become new workers. Call it before the first await.
   *
   * @returns {Claim}
   */
  #claimWorker() {
    const previous = this.#findClaim();
    const worker = previous?.isFree
      ? previous.worker
      : { id: randomUUID(), turnOf: "", reusableUntil: -Infinity, blockEnded: -Infinity };
    if (previous) {
      this.#hasSeenConcurrentTasks ||= !previous.isFree;
      previous.isFree = false;
    }
    this.#latestClaim = { worker, isFree: false };
    CLAIMS.enterWith(claimsWith(this.#store, this.#latestClaim));
    return this.#latestClaim;
  }

  /**
   * The async context does not return from a function to the loop that awaits it. So a job counts as one worker until
   * two of its tasks have competed for a claim.
   */
  #findClaim() {
    return CLAIMS.getStore()?.get(this.#store) ?? (this.#hasSeenConcurrentTasks ? undefined : this.#latestClaim);
  }

  /** @param {Worker} worker */
  #mayReuseTurn(worker) {
    return worker.turnOf === this.#check && performance.now() < worker.reusableUntil;
  }

  /** @param {Worker} worker */
  async #endTurn(worker) {
    if (worker.turnOf === this.#check) {
      worker.turnOf = "";
      await get(this.#nodes[0], `${this.#check}?worker=${worker.id}&done`, MILLIS_TO_END_TURN);
    }
  }

  /** @param {Worker} worker */
  async #awaitTurn(worker) {
    if (this.#mayReuseTurn(worker)) {
      return;
    }
    const end = performance.now() + this.#longestWait;
    let heldSince = performance.now();
    let isFirst = true;
    for (let asked = performance.now(); asked < end; asked = performance.now()) {
      const wait = Math.ceil(Math.min(MILLIS_PER_QUESTION, end - asked));
      const refusal = await this.#askForTurn(worker, wait);
      if (!refusal) {
        if (!isFirst || this.#longestHold < Infinity) this.#tell(null); // an earlier call may have thrown a HeldError
        return;
      }
      // A first refusal that comes early is retried at once, perhaps on the next node.
      if (!isFirst || performance.now() - asked >= wait) {
        const lacksTurn = refusal.body.Reason === "NO_TURN";
        if (!lacksTurn) this.#tell(refusal);
        const interval = lacksTurn ? MILLIS_BETWEEN_TURN_REQUESTS : 1000; // matters where freno answers at once
        await sleep(Math.max(0, Math.min(asked + interval, end) - performance.now()));
      }
      isFirst = false;
      if (refusal.body.Reason === "NO_TURN") {
        heldSince = performance.now();
      } else if (performance.now() - heldSince >= this.#longestHold) {
        throw new HeldError(this.#sentence(refusal));
      }
    }
    const refusal = await this.#checkPlainly(); // the lack of a turn alone must not fail the job
    if (refusal) {
      throw new NotPermittedError(this.#sentence(refusal));
    }
    this.#tell(null);
  }

  /**
   * Null if the worker may write, else the refusal.
   *
   * @param {Worker} worker
   * @param {number} wait in whole milliseconds
   */
  async #askForTurn(worker, wait) {
    if (!this.#getsTurns && performance.now() < this.#validUntil) {
      return null;
    }
    worker.turnOf = "";
    const answer = await this.#ask([`worker=${worker.id}`, `wait=${wait}ms`], wait);
    if (answer.status !== 200) {
      return answer;
    }
    const reuseMillis = answer.body.TurnReuseMillis;
    this.#getsTurns = typeof reuseMillis === "number";
    if (typeof reuseMillis === "number") {
      worker.turnOf = this.#check;
      worker.reusableUntil = performance.now() + reuseMillis;
    }
    return null;
  }

  /** Null if the app may write, else the refusal. */
  async #checkPlainly() {
    if (performance.now() < this.#validUntil) {
      return null;
    }
    const answer = await this.#ask([], 0);
    return answer.status === 200 ? null : answer;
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
      this.#check = checkPath(this.#app, "postgresql", this.#store);
      if (this.#check !== check) {
        return this.#ask(parameters, wait);
      }
    }
    if (WRONG_REQUEST.includes(answer.status) || ["NO_SUCH_STORE", "NO_APP"].includes(answer.body.Reason ?? "")) {
      if (!this.#understood) {
        throw new NotPermittedError(this.#sentence(answer));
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
  #tell(refusal) {
    if (refusal?.status === 417) {
      if (this.#sentence(refusal) === this.#toldRule && performance.now() < this.#lastAllowed + MILLIS_TO_REPEAT_RULE) {
        return;
      }
      this.#toldRule = this.#sentence(refusal);
    }
    const reason = refusal ? (refusal.body.Reason ?? `${refusal.status}`) : "";
    if (reason !== this.#told) {
      this.#told = reason;
      console.error(`freno: ${refusal ? this.#sentence(refusal) : `${this.#app} resumes on ${this.#store}`}`);
    }
  }

  /** @param {Answer} refusal */
  #sentence(refusal) {
    return `${this.#app} must wait on ${this.#store}: ${why(refusal)}`;
  }
}

/**
 * @typedef {{ StatusCode?: number, Reason?: string, Message?: string, Host?: string, Rule?: string, RuleReason?: string,
 *   Paused?: boolean, SuggestedStore?: string, TurnReuseMillis?: number }} Reasons
 * @typedef {{ Value?: number, Threshold?: number, AgeMillis?: number, Load?: number, Dependencies?: Body[] }} Measured
 * @typedef {Reasons & Measured} Body
 * @typedef {{ status: number, retryAfter: string, body: Body, millisValid: number }} Answer
 * @typedef {{ id: string, turnOf: string, reusableUntil: number, blockEnded: number }} Worker turnOf is the path of the
 *   check that has given the worker its turn, or empty without a turn
 * @typedef {{ worker: Worker, isFree: boolean }} Claim
 */

/**
 * @param {string} store
 * @param {Claim} claim
 */
function claimsWith(store, claim) {
  return new Map(CLAIMS.getStore()).set(store, claim);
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
