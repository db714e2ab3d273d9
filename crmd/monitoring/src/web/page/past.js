// The views of fencing, administrative changes and availability.

import { byId, button, fill, length, make, moment, sentence, table } from "./parts.js";
import { act } from "./command.js";
import { me, run } from "./server.js";

export function showFenced(report) {
  const past = report.fencing_history.map((one) =>
    make("li", "", moment(one.at * 1_000), ` ${one.target}: `, make("span", one.proven ? "good" : "", one.outcome)));
  fill(byId("fenced"), past.length ? past.reverse() : [make("li", "faint", "No node has been fenced.")]);
}

const SIGN_IN = "Sign in to see this: run 'rota web' on this node, and open its link.";

/** Puts what a command found into its place, or why it found nothing. */
async function load(place, command, draw) {
  if (!me()) return fill(place, [make("p", "faint", SIGN_IN)]);
  try {
    const answer = await run(command);
    return fill(place, answer.text ? draw(answer) : [make("p", "bad", answer.notes || "There are no entries yet.")]);
  } catch (error) {
    return fill(place, [make("p", "bad", error.message)]);
  }
}

const lines = (answer) => answer.text.trim().split("\n").filter(Boolean).map((line) => JSON.parse(line));

function reachTable({ covers, troubles, verdict }) {
  const rows = covers.map((cover) => {
    const by = cover.by.join(", ") || (cover.together ? "the other nodes together" : "no node");
    const failures = cover.failures.map((one) => make("small", "", `${one.device} from ${one.node}: ${one.why}`));
    return [cover.target, make("span", cover.by.length || cover.together ? "good" : "bad", by), cover.devices.join(", "), failures];
  });
  return [
    make("p", troubles.length ? "bad" : "good", `${sentence(verdict)}.`),
    ...troubles.map((trouble) => make("p", "bad", trouble)),
    table(["Node", "Can be fenced by", "Devices", "Failed checks"], rows),
  ];
}

export async function tryDevices() {
  byId("try").disabled = true;
  byId("reach-note").textContent = "Checking …";
  await load(byId("reach"), "stonith check", (answer) => reachTable(JSON.parse(answer.text)));
  byId("reach-note").textContent = "This does not change any power state.";
  byId("try").disabled = false;
}

export const showChanges = () => load(byId("changes"), "history", (answer) => {
  const rows = lines(answer).reverse().map((change) => {
    const by = change.what.Configured?.by ?? change.command ?? {};
    return [
      moment(change.at_ms),
      `${by.user ?? ""}${by.origin ? ` on ${by.origin}` : ""}`,
      change.text,
      change.what.Configured ? button("Undo …", () => act("history undo", [change.number]), "", `undo ${change.number}`) : null,
    ];
  });
  return [table(["Time", "User", "Change", ""], rows)];
});

const percent = (part) => `${(Math.floor(part * 1_000_000) / 10_000).toFixed(4)} %`;

export const showAvailability = () => load(byId("availability"), "availability", (answer) => {
  const all = lines(answer);
  const rows = all.map((one) => {
    const failures = one.outages.filter((outage) => !outage.wanted).reverse();
    const told = failures.slice(0, 5).map((outage) => make("small", "", moment(outage.from_ms),
      ` ${outage.to_ms ? length(outage.to_ms - outage.from_ms) : "ongoing"}: ${outage.why}`));
    const kind = one.availability >= 0.9995 ? "good" : one.availability >= 0.99 ? "busy" : "bad";
    return [one.resource, make("span", kind, percent(one.availability)), length(one.down_ms), `${failures.length}`, told];
  });
  const since = all.length ? make("p", "faint", "Since ", moment(all[0].since_ms)) : null;
  return [since, table(["Resource", "Availability", "Downtime", "Outages", "Recent outages"], rows)].filter(Boolean);
});
