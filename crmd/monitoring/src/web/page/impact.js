// What the page leads with during a failure: the affected services, the cause and the next step.

import { act } from "./command.js";
import { abridge } from "./pager.js";
import { byId, button, fill, make, sentence } from "./parts.js";
import { me } from "./server.js";

/** The next steps that can be taken from the web UI, and their buttons. */
const ACTIONS = { "stonith confirm": "Confirm fencing …", "resource cleanup": "Clean up …" };

let drawn = "";

/** @param {?import("./store.js").Impact} impact */
export function showImpact(impact) {
  // Screen readers announce every redraw of this region.
  const key = JSON.stringify([impact, me()]);
  if (key === drawn) return;
  drawn = key;
  byId("impact").hidden = !impact;
  if (!impact) return;
  const { services, causes, next_step, command } = impact;
  const names = services.map(({ id, affected, active }) => (active ? `${id} (${affected} of ${affected + active} instances)` : id));
  const buttons = Object.entries(ACTIONS).filter(([verb]) => me() && command?.startsWith(`rota ${verb} `))
    .map(([verb, label]) => button(label, () => act(verb, [command.split(" ").at(-1)]), "", "next step"));
  fill(byId("impact"), [
    make("h2", "", names.length > 0 ? `Affected: ${abridge(names, 12)}` : "No service is affected"),
    make("p", "", make("strong", "", "Cause: "), `${causes.join("; ")}.`),
    make("p", "", make("strong", "", "Next step: "), sentence(next_step), command ? ":" : "."),
    make("p", "tools", command ? make("code", "", command) : null, ...buttons),
  ]);
}
