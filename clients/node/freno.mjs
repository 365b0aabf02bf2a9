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

import http from "node:http";
import https from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

export const VERSION = "1.5.0";

const MILLIS_TO_ANSWER = 2000;
const MILLIS_PER_QUESTION = 3000;
const WRONG_REQUEST = [400, 401, 403];

// They go to freno directly, and try all addresses of a name. Node.js 18 does not do that unless asked: localhost may be ::1 first.
const CONNECTING = { autoSelectFamily: true, keepAlive: true, timeout: 5000 };
const HTTP = new http.Agent(CONNECTING);
const HTTPS = new https.Agent(CONNECTING);

/** The app must not write, and waiting does not help, or has taken long enough. */
export class NotPermittedError extends Error {
  name = "NotPermittedError";
}

/** Asks whether an app may write to a store, such as main1, which is short for mysql/main1, or postgresql/orders. */
export class Permission {
  #app;
  #store;
  #longestWait;
  #check;
  #nodes;
  #validUntil = -Infinity;
  #understood = false;
  #told = "";

  /**
   * @param {string} app
   * @param {string} store
   * @param {{ longestWait?: number }} [options] after longestWait, in seconds, wait() throws a NotPermittedError
   */
  constructor(app, store, { longestWait = Infinity } = {}) {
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
    this.#check = ["/check", ...[app, ...names].map(encodeURIComponent)].join("/");
    const urls = (process.env.FRENO_URL ?? "").split(",").filter((url) => url.trim());
    this.#nodes = (urls.length ? urls : ["http://localhost:9777"]).map(node);
  }

  /** Resolves when the app may write. Await it outside of transactions: they would keep their locks meanwhile. */
  async wait() {
    const end = performance.now() + this.#longestWait;
    let refusal = await this.#ask(0);
    while (refusal) {
      const asked = performance.now();
      if (asked >= end) {
        throw new NotPermittedError(this.#sentence(refusal));
      }
      refusal = await this.#ask(Math.ceil(Math.min(MILLIS_PER_QUESTION, end - asked)));
      this.#tell(refusal);
      if (refusal) {
        // A question a second, where freno answers at once.
        await sleep(Math.max(0, Math.min(asked + 1000, end) - performance.now()));
      }
    }
  }

  /** Does not wait. Resolves to null if the app may write now, else to the seconds after which to ask again. */
  async retryAfter() {
    const refusal = await this.#ask(0);
    this.#tell(refusal);
    return refusal && (Number.parseInt(refusal.retryAfter, 10) || MILLIS_PER_QUESTION / 1000);
  }

  /**
   * Null if the app may write. A question that is wrong from the start is an error; later on it can be mended.
   *
   * @param {number} wait in whole milliseconds
   */
  async #ask(wait) {
    const asked = performance.now();
    if (asked < this.#validUntil) {
      return null;
    }
    const target = this.#check + (wait ? `?wait=${wait}ms` : "");
    const nodes = this.#nodes;
    const answer = await get(nodes[0], target, MILLIS_TO_ANSWER + wait);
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
    if (answer.status !== 200) {
      return answer;
    }
    this.#validUntil = asked + answer.millisValid;
    return null;
  }

  /**
   * Says why the app waits, once for each reason, and that it goes on.
   *
   * @param {Answer | null} refusal
   */
  #tell(refusal) {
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
 *   SuggestedStore?: string }} Reasons
 * @typedef {{ Value?: number, Threshold?: number, AgeMillis?: number, Load?: number, Dependencies?: Body[] }} Measured
 * @typedef {Reasons & Measured} Body
 * @typedef {{ status: number, retryAfter: string, body: Body, millisValid: number }} Answer
 */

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
        if (status !== 200) {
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
  const message = body.Rule ? `held by the rule for ${body.Rule}` : body.Message;
  const hint = body.RuleReason ?? (status === 401 ? "FRENO_TOKEN" : body.Host);
  return hint ? `${message} (${hint})` : message;
}
