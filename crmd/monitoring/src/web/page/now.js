// The cluster as it is: what is wrong, nodes, services.

import { byId, button, count, fill, make, moment } from "./parts.js";
import { showService } from "./acts.js";
import { splitFailureText } from "./compat.js";
import { showNodes } from "./nodes.js";
import { abridge, paginate } from "./pager.js";
import { problemsFirst } from "./store.js";

const ROWS_MAX = 100;

const TROUBLES_MAX = 5;

/** The words of a failure hold the time of its host; here all times are those of the browser. */
function inOurTime(what, failures) {
  const { failure, parts } = splitFailureText(what, failures);
  return parts ? [parts[1], moment(failure.at * 1_000), parts[2]] : [what];
}

/** What is wrong first, in words, each with the way out: the same as `rota status` says. Without an answer it says
 * how old all of it is: a green verdict of a daemon that is gone would be believed. */
export function showVerdict(report, silence, forecast) {
  const age = silence && `This status is ${Math.round(silence.ms / 1_000)} s old: ${silence.why}`;
  const troubles = [...(age ? [{ what: age }] : []), ...report.troubles];
  const busy = report.pending.length > 0 || report.fencing_now.length > 0;
  const idle = report.resources.filter((one) => one.why || !one.managed).length;
  const away = report.nodes.filter((node) => node.state === "offline").map((node) => node.name);
  const risk = forecast?.risks[0];
  const calm = away.length ? `Offline: ${abridge(away)}. ${risk ? `Now, ${risk}.` : "There are no other problems."}`
    : risk ? `No problems now, but ${risk}.`
    : busy ? "No problems. Actions are pending."
    : idle ? `No problems. Disabled or unmanaged: ${count(idle, "resource")}.` : "All is well.";
  const lines = troubles.slice(0, TROUBLES_MAX).map(({ what, command }) =>
    make("p", "", ...inOurTime(what, report.failures), command ? make("code", "", command) : null));
  if (troubles.length > lines.length) lines.push(make("p", "", `and ${troubles.length - lines.length} more; see 'rota status'`));
  const verdict = byId("verdict");
  verdict.className = troubles.length ? "bad" : busy || away.length || risk ? "busy" : "good";
  verdict.replaceChildren(...(lines.length ? lines : [make("p", "", calm)]));
}

function showDoing(report) {
  byId("doing-part").hidden = report.pending.length === 0;
  fill(byId("doing"), report.pending.map((text) => make("li", "", text)));
}

const needsAttention = (one) => one.severity === "critical";

const SEVERITY_KINDS = { ok: "good", notice: "busy", critical: "bad" };

const HEALTH_NOTES = { unclean: "UNCLEAN", unknown: "unconfirmed" };

/** What a service does, in words, and how that is. */
export function state(one) {
  const words = [one.doing ?? one.role, one.failed && "failed", one.blocked && "blocked", !one.managed && "unmanaged"];
  return [[...words, HEALTH_NOTES[one.health]].filter(Boolean).join(", "), SEVERITY_KINDS[one.severity]];
}

/** The groups and clones that begin with a service, outermost first. */
function openings(one, above) {
  const same = one.parents.findIndex((parent, at) => above[at] !== parent);
  return same < 0 ? [] : one.parents.slice(same).map((parent, at) => [parent, same + at]);
}

function groupRow(report, id, depth) {
  const members = report.resources.filter((one) => one.parents.includes(id));
  const active = members.filter((one) => one.active_nodes.length > 0).length;
  const name = button(id, () => showService(report, id), "link", `service ${id}`);
  const row = make("tr", "whole", make("td", "", name), make("td", members.some(needsAttention) ? "bad" : "faint", `${active} of ${members.length} active`),
    make("td"), make("td", "wide"));
  row.firstChild.style.paddingLeft = `${depth}rem`;
  return row;
}

function serviceRow(report, one) {
  const [text, kind] = state(one);
  const name = button(one.id, () => showService(report, one.id), "link", `service ${one.id}`);
  const row = make("tr", "",
    make("td", "", name),
    make("td", "", make("span", kind, text), one.why ? make("small", "", one.why) : null),
    make("td", "", one.nodes.join(", ") || "–"),
    make("td", "wide faint", one.agent));
  row.firstChild.style.paddingLeft = `${one.parents.length}rem`;
  return row;
}

function showServices(report) {
  const wanted = byId("filter").value.toLowerCase().split(/\s+/).filter(Boolean);
  const onlyTrouble = byId("trouble").checked;
  const found = problemsFirst(report.resources).filter((one) => {
    const text = [one.id, one.agent, state(one)[0], ...one.nodes, ...one.parents].join(" ").toLowerCase();
    return (!onlyTrouble || needsAttention(one)) && wanted.every((word) => text.includes(word));
  });
  byId("count").textContent = `${found.length} of ${report.resources.length}`;
  const rows = [];
  let above = [];
  const { shown, controls } = paginate("resources", found, ROWS_MAX, () => showServices(report));
  fill(byId("service-pages"), controls);
  for (const one of shown) {
    rows.push(...openings(one, above).map(([id, depth]) => groupRow(report, id, depth)), serviceRow(report, one));
    above = one.parents;
  }
  fill(byId("services"), rows);
}

function showFailures(report) {
  byId("failures-part").hidden = report.failures.length === 0;
  fill(byId("failures"), report.failures.map((failure) => {
    const said = failure.reason ? `: ${failure.reason}` : "";
    return make("li", "", moment(failure.at * 1_000), ` ${failure.key} on ${failure.node}, exit code ${failure.rc}${said}`);
  }));
}

export function showNow(report) {
  showNodes(report);
  showDoing(report);
  showServices(report);
  showFailures(report);
}
