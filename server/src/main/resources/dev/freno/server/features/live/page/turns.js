// Waiting for a turn is normal, so turns are shown without a colour or a sign.

import { cells, h, list, say, table } from "./dom.js";
import * as words from "./words.js";

const limits = { REPLICA: "a replica", PRIMARY: "the primary", PRIORITY: "apps of higher priority" };

/** A sentence for each of the stores on which an app takes turns. */
export const describeTurns = (stores, app) =>
  stores.flatMap((store) =>
    (store.turns ?? [])
      .filter((workers) => words.sameName(workers.app, app))
      .map(
        ({ running, waiting, limit }) =>
          `Workers on ${store.short}: ${running} running, ${waiting} waiting for a turn${limits[limit] ? `, paced by ${limits[limit]}` : ""}`,
      ),
  );

/** Adds the apps and stores without a counted check, because all their workers still wait for a first turn. */
export function withWaitingApps({ apps, stores }) {
  const all = apps.map((app) => ({ ...app, now: [...app.now] }));
  for (const store of stores) {
    for (const workers of store.turns ?? []) {
      const app = all.find((known) => words.sameName(known.name, workers.app));
      const noChecks = { store: store.name, allowed: 0, refusedByStore: 0, refusedByRule: 0 };
      if (!app) all.push({ name: workers.app, now: [noChecks] });
      else if (!app.now.some((checks) => checks.store === store.name)) app.now.push(noChecks);
    }
  }
  return all;
}

/** The apps that take turns on a store. The table is hidden while there are none. */
export function turnsTable() {
  const body = h("tbody");
  const element = h(
    "div.turns",
    null,
    h("h2", null, "Workers that take turns"),
    table(["App", "Running", "Waiting", "Pace set by"], body),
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
