// Waiting for a turn is normal, so turns are shown without a colour or a sign.

import { cells, h, list, say, table } from "./dom.js";
import * as words from "./words.js";

const limits = {
  REPLICA: "turns, paced by a replica",
  PRIMARY: "turns, paced by the primary",
  PRIORITY: "turns of higher priority",
  RULE: "a rule",
  STORE: "the store's refusal",
};

/** One sentence about an app on a store: its workers, its share of the turns, and what slows it. */
export function describeWork({ store, work: { workers, turnShare, cause, slowedBy, silentSeconds, noTurnSeconds } }) {
  const facts = [
    workers > 0 && `${workers} ${workers === 1 ? "worker" : "workers"}`,
    turnShare != null && `${words.percent(turnShare)} of the turns`,
    noTurnSeconds > 0 && `no turn for ${words.span(1000 * noTurnSeconds)}`,
    silentSeconds > 0 && `no check for ${silentSeconds} s`,
    cause ? `slowed by ${slowedBy}` : slowedBy || (!silentSeconds && "runs freely"),
  ];
  return `On ${words.short(store)}: ${facts.filter(Boolean).join(", ")}`;
}

/** The apps that take turns on a store. The table is hidden while there are none. */
export function turnsTable() {
  const body = h("tbody");
  const element = h(
    "div.turns",
    null,
    h("h2", null, "Workers that take turns"),
    table(["App", "Running", "Waiting", "Slowed by"], body),
  );
  const update = ({ turns = [] }) => {
    element.hidden = !turns.length;
    list(
      body,
      turns,
      (workers) => workers.app,
      () => h("tr"),
      (row, { app, running, waiting, limit }) =>
        say(row, cells([h("a", { href: words.toApp(app) }, app), `${running}`, `${waiting}`, limits[limit] ?? "–"])),
    );
  };
  return { element, update };
}
