// What happened: failovers as they went, who was fenced, who changed what, how much of the time things served.

import { byId, button, fill, length, make, moment, sentence, table } from "./parts.js";
import { act } from "./command.js";
import { me, run } from "./server.js";

/** What lies further apart than this belongs to different stories. */
const QUIET_MS = 15_000;

/** Events in stories, each in the order in which it went; the newest story first. */
function stories(events) {
  const all = [];
  for (const event of events) {
    const last = all.at(-1);
    if (last && event.at_ms - last.at(-1).at_ms < QUIET_MS) last.push(event);
    else all.push([event]);
  }
  return all.reverse();
}

/** What came of each outage that nobody wanted, by the event that began it; its end may be in a later story. */
function outages(events) {
  const open = new Map();
  const ends = new Map();
  for (const event of events.filter(({ kind }) => kind.is === "service")) {
    const { resource, up, wanted } = event.kind;
    const began = open.get(resource);
    if (up) open.delete(resource);
    else if (!wanted && !began) open.set(resource, event);
    if (up && began) ends.set(began, `${resource} was unavailable for ${length(event.at_ms - began.at_ms)}`);
  }
  for (const [resource, began] of open) ends.set(began, `${resource} has not recovered`);
  return ends;
}

export function showTimeline(events) {
  const ends = outages(events);
  fill(byId("episodes"), stories(events).map((story) => {
    const began = story[0].at_ms;
    const lasted = story.at(-1).at_ms - began;
    const lines = story.map((event) => {
      const after = make("span", "after", `+${((event.at_ms - began) / 1_000).toFixed(2)} s`);
      const kind = event.kind.up !== false ? event.kind.is : event.kind.wanted ? "change" : "failure";
      return make("li", `event ${kind}`, after, make("span", "", event.text));
    });
    const away = story.map((event) => ends.get(event)).filter(Boolean);
    return make("article", "",
      make("h3", "", moment(began), lasted ? ` · ${length(lasted)}` : ""),
      away.length ? make("p", "bad", away.join("; ")) : null,
      make("ol", "", ...lines));
  }));
}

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
    const by = change.what.Configured?.by ?? {};
    return [
      moment(change.at_ms),
      `${by.user ?? ""}${by.origin ? ` on ${by.origin}` : ""}`,
      change.text,
      button("Undo …", () => act("history undo", [change.number]), "", `undo ${change.number}`),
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
