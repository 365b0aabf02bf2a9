// The apps at work: their headline, and their table on the front page.
import { storeOf } from "./data.js";
import { cells, h, icon, list, say, table } from "./dom.js";
import { waitsForStore } from "./waits.js";
import * as words from "./words.js";

/**
 * @typedef {{workers: number, turnShare?: number, cause: string, slowedBy: string, silentSeconds: number,
 *   noTurnSeconds?: number}} Work
 * @typedef {{store: string, refusedByStore: number, work?: Work}} AppOnStore
 * @typedef {{name: string, now: AppOnStore[]}} App
 */

const maxRows = 10;

/** @type {(use: AppOnStore) => boolean} */
const getsNoTurn = ({ work }) => (work?.noTurnSeconds ?? 0) > 0;

/** @type {(use: AppOnStore) => boolean} */
const isHeldByRule = ({ work }) => work?.cause === "PAUSE" || work?.cause === "THROTTLE";

/** @type {(apps: App[], matches: (use: AppOnStore) => boolean, singular: string, plural: string) => string} */
function describeCount(apps, matches, singular, plural) {
  const count = apps.filter((app) => app.now.some(matches)).length;
  return count === 0 ? "" : `${count} ${count === 1 ? singular : plural}`;
}

/** @type {(apps: App[]) => string} */
export const describeAppsWithoutTurn = (apps) =>
  describeCount(apps, getsNoTurn, "app gets no turn", "apps get no turn");

/** @type {(use: AppOnStore) => boolean} */
const isPacedByPrimary = ({ work }) => work?.cause === "TURN_PRIMARY" || work?.cause === "CAPACITY";

/** @type {(apps: App[]) => string} */
export const describeAppsPacedByPrimary = (apps) =>
  describeCount(
    apps,
    isPacedByPrimary,
    "app is slowed to protect the primary",
    "apps are slowed to protect the primary",
  );

/**
 * An app that has sent no check for ten seconds is at work only if it sleeps after a refusal, or may be blocked.
 * @type {(use: AppOnStore) => boolean}
 */
const isAtWork = (use) =>
  use.work ? use.work.silentSeconds === 0 || Boolean(use.work.cause || use.work.slowedBy) : waitsForStore(use);

/**
 * Returns a headline such as "3 apps at work, 1 gets no turn".
 * @type {(apps: App[]) => string}
 */
export function summarizeWork(apps) {
  const idleApps = apps.filter((app) => !app.now.some(isAtWork));
  const counts = [
    describeCount(apps, isAtWork, "app at work", "apps at work") || "No app is at work",
    describeCount(apps, waitsForStore, "waits for a store", "wait for a store"),
    describeCount(apps, getsNoTurn, "gets no turn", "get no turn"),
    describeCount(apps, ({ work }) => work?.cause === "PAUSE", "is paused", "are paused"),
    describeCount(apps, ({ work }) => work?.cause === "THROTTLE", "is throttled", "are throttled"),
    describeCount(idleApps, ({ work }) => work != null, "has not asked lately", "have not asked lately"),
  ];
  return counts.filter(Boolean).join(", ");
}

/**
 * Returns 0 for an app that stands still on a store, and 1 for any other.
 * @type {(use: AppOnStore) => number}
 */
export const urgency = (use) => (getsNoTurn(use) || waitsForStore(use) || isHeldByRule(use) ? 0 : 1);

/** @typedef {AppOnStore & {app: string, work: Work}} Use */

/**
 * Returns the uses for each row. In a long table, an app gets one row for each cause, so that an app that asks hundreds of
 * stores does not hide the other apps.
 * @type {(uses: Use[]) => Use[][]}
 */
function groupIntoRows(uses) {
  if (uses.length <= maxRows) return uses.map((use) => [use]);
  return [...Map.groupBy(uses, (use) => `${use.app}/${use.work.cause}/${urgency(use)}`).values()];
}

/** @type {(uses: Use[]) => HTMLElement[]} */
function renderCellsOfSeveralStores(uses) {
  const [first] = uses;
  const isSameEverywhere = uses.every(({ work }) => work.slowedBy === first.work.slowedBy);
  return cells([
    h("a", { href: words.toApp(first.app) }, first.app),
    `${uses.length} stores`,
    `${uses.reduce((sum, { work }) => sum + work.workers, 0) || "–"}`,
    "–",
    [
      waitsForStore(first) && icon("behind"),
      isHeldByRule(first) && icon("hand"),
      first.work.slowedBy ? `${isSameEverywhere ? "" : "for example "}${first.work.slowedBy}` : "–",
      getsNoTurn(first) && h("b", null, " (no turn)"),
    ],
  ]);
}

/** @type {(use: Use) => HTMLElement[]} */
function renderCells(use) {
  const { workers, turnShare, slowedBy, silentSeconds, noTurnSeconds = 0 } = use.work;
  const turns = storeOf(use.store)?.turns?.find(({ app, waiting }) => app === use.app && waiting > 0);
  return cells([
    h("a", { href: words.toApp(use.app) }, use.app),
    words.short(use.store),
    turns ? `${turns.running} of ${turns.running + turns.waiting}` : `${workers || "–"}`,
    turnShare == null ? "–" : words.percent(turnShare),
    [
      waitsForStore(use) && icon("behind"),
      isHeldByRule(use) && icon("hand"),
      slowedBy || "–",
      noTurnSeconds > 0 && h("b", null, ` (no turn for ${words.span(1000 * noTurnSeconds)})`),
      silentSeconds > 0 && ` (no check for ${silentSeconds} s)`,
    ],
  ]);
}

/**
 * The table is hidden while no app is at work. Apps that stand still come first, so that a long list cannot hide them.
 * @returns {{element: HTMLElement, update: (apps: App[], isSearching: boolean) => void}}
 */
export function workTable() {
  const title = h("h2");
  const body = h("tbody");
  const more = h("p.quiet");
  const element = h("section.work", null, title, table(["App", "Store", "Workers", "Turns", "Slowed by"], body), more);
  return {
    element,
    update(apps, isSearching) {
      const uses = apps
        .flatMap((app) => app.now.filter((use) => use.work).map((use) => ({ ...use, app: app.name })))
        .sort((a, b) => urgency(a) - urgency(b) || a.app.localeCompare(b.app));
      const rows = groupIntoRows(uses);
      element.hidden = isSearching || uses.length === 0;
      say(title, summarizeWork(apps));
      list(
        body,
        rows.slice(0, maxRows),
        ([use]) => `${use.app}/${use.store}`,
        () => h("tr"),
        (row, ofRow) => say(row, ofRow.length === 1 ? renderCells(ofRow[0]) : renderCellsOfSeveralStores(ofRow)),
      );
      say(more, rows.length > maxRows && h("a", { href: "#/apps" }, `${rows.length - maxRows} more`));
    },
  };
}
