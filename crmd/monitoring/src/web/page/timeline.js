// The timeline: each incident as cause, fencing, recovery and outage, and the other events between them.

import { groupEvents } from "./incidents.js";
import { byId, count, fill, length, make, moment } from "./parts.js";

/**
 * @typedef {import("./incidents.js").Event} Event
 * @typedef {import("./incidents.js").Group} Group
 */

/** @type {Group[]} */
let groups = [];

/** The incidents whose full list is open, by first event, so that a redraw keeps them open. */
const expanded = new Set();

/** @param {Event} event */
const describe = (event) => (event.user ? `${event.user}: ${event.text}` : event.text);

/**
 * @param {Event[]} events
 * @param {number} began
 */
function eventList(events, began) {
  return make("ol", "", ...events.map((event) => {
    const seconds = (event.at_ms - began) / 1_000;
    const offset = make("span", "after", `${seconds < 0 ? "" : "+"}${seconds.toFixed(2)} s`);
    const { is, up, wanted } = event.kind;
    const style = event.administrative || wanted ? "change" : up === false ? "failure" : is;
    return make("li", `event ${style}`, offset, make("span", "", describe(event)));
  }));
}

/** @param {Group} incident */
function incidentSections({ events, outages }) {
  const [first] = events;
  const list = (test, none) =>
    (events.some(test) ? eventList(events.filter(test), first.at_ms) : make("p", "faint", none));
  const durations = outages.map(({ resource, from, to }) =>
    (to === null ? `${resource} has not recovered` : `${resource} was unavailable for ${length(to - from)}`));
  const isRecovery = (event) => event !== first && event.kind.is !== "fencing"
    && (event.administrative || event.kind.is === "operation" || event.kind.joined);
  const sections = {
    Cause: list((event) => event === first || event.kind.is === "failure"),
    Fencing: list(({ kind }) => kind.is === "fencing", "No fencing has completed."),
    Recovery: list(isRecovery, "No action has completed."),
    Outage: outages.length ? make("p", "bad", durations.join("; ")) : make("p", "faint", "No service was interrupted."),
  };
  const all = make("details", "", make("summary", "", `All ${count(events.length, "event")}`), eventList(events, first.at_ms));
  all.open = expanded.has(first.number);
  all.addEventListener("toggle", () => (all.open ? expanded.add(first.number) : expanded.delete(first.number)));
  const rows = Object.entries(sections).flatMap(([name, content]) => [make("dt", "", name), make("dd", "", content)]);
  return [make("dl", "", ...rows), all];
}

/** Draws the groups that pass the filters. An incident is shown whole if any of its events matches. */
export function drawTimeline() {
  const words = byId("event-filter").value.toLowerCase().split(/\s+/);
  const scope = byId("event-scope").value;
  const matches = (event) => (scope !== "changes" || event.administrative)
    && words.every((word) => describe(event).toLowerCase().includes(word));
  const shown = groups.filter((group) => (scope !== "incidents" || group.isIncident) && group.events.some(matches));
  const articles = shown.map((group) => {
    const began = group.events[0].at_ms;
    return group.isIncident && scope !== "changes"
      ? make("article", "incident", make("h3", "", "Incident at ", moment(began)), ...incidentSections(group))
      : make("article", "", make("h3", "", moment(began)), eventList(group.events.filter(matches), began));
  });
  fill(byId("episodes"), articles.length ? articles : [make("p", "faint", "No recent event matches.")]);
}

/** @param {Event[]} events */
export function showTimeline(events) {
  groups = groupEvents(events);
  drawTimeline();
}
