// What can be done: the words of `rota`, each with its plan before it happens.

import { act, openDialog } from "./command.js";
import { resourceDetails } from "./config.js";
import { editNode } from "./config-forms.js";
import { dependencyPicture } from "./dependencies.js";
import { openForm, textField } from "./forms.js";
import { abridge } from "./pager.js";
import { button, make } from "./parts.js";
import { me } from "./server.js";
import { baseId, currentReport, loadConfig, query, watchStatus } from "./store.js";

const facts = (pairs) => make("dl", "", ...pairs.filter(([, text]) => text).flatMap(([name, text]) => [
  make("dt", "", name), make("dd", "", text)]));

const verbs = (list, names) => !me() ? [] : list.map(([text, command]) => button(text, () => act(command, names)));

export function showNode(report, node) {
  const here = report.resources.filter((one) => one.nodes.includes(node.name)).map((one) => one.id);
  const links = report.links.filter((link) => link.peer === node.name)
    .map((link) => `link ${link.link}: ${link.state}${link.round_trip_us ? `, ${(link.round_trip_us / 1_000).toFixed(1)} ms` : ""}`);
  const body = facts([["State", node.state], [node.state === "unclean" ? "May still run" : "Runs", abridge(here, 30) || "nothing"], ["Links", links.join("; ")],
    ["Fencing", report.fencing_now.find((job) => job.target === node.name)?.phase]]);
  const isUnclean = node.state === "unclean";
  const attributes = me() ? [button("Attributes …", () => editNode(node.name, "attribute"))] : [];
  openDialog(node.name, [body], attributes.concat(verbs([
    node.state === "standby" ? ["Unstandby …", "node unstandby"] : ["Standby …", "node standby"],
    node.state === "maintenance" ? ["End maintenance …", "node unmaintenance"] : ["Maintenance …", "node maintenance"],
    ["Fence …", "stonith fence"],
    ...(isUnclean ? [["Confirm fencing …", "stonith confirm"]] : []),
  ], [node.name])));
}

/**
 * @param {import("./store.js").Report} report
 * @param {string} id A resource, group or clone.
 * @returns {import("./store.js").Instance[]}
 */
const instancesOf = (report, id) =>
  report.resources.filter((one) => [one.id, ...one.parents].some((known) => known === id || baseId(known) === id));

/**
 * @param {import("./store.js").Report} report
 * @param {?import("./store.js").Config} config
 * @param {string} id
 * @returns {HTMLElement[]} The part of a resource's dialog that follows the status.
 */
function currentState(report, config, id) {
  const members = instancesOf(report, id);
  const where = [...new Set(members.flatMap((one) => one.nodes))];
  const unclean = report.nodes.filter((node) => node.state === "unclean" && where.includes(node.name)).map((node) => node.name);
  const alarm = unclean.length ? make("span", "bad", `UNCLEAN on ${abridge(unclean)}`) : "";
  return [
    facts([["State", alarm], ["Location", abridge(where) || "not running"], ["Agent", members.length === 1 ? members[0].agent : ""]]),
    ...(config ? [make("h3", "heading", "Dependencies"), dependencyPicture(config, report, baseId(id))] : []),
  ];
}

/** A service, or a group or clone by its own name. */
export async function showService(report, id) {
  const name = id.split(":")[0];
  const members = instancesOf(report, id);
  const where = [...new Set(members.flatMap((one) => one.nodes))];
  const why = make("pre", "", me() ? "…" : members.map((one) => one.why ?? "").filter(Boolean).join("\n"));
  const [live, details] = [make("div", "", ...currentState(report, null, id)), make("div")];
  const body = [live, details, me() ? make("details", "", make("summary", "", "Why it is placed this way"), why) : why];
  const area = members[0]?.agent.startsWith("stonith:") ? "stonith" : "resource";
  const buttons = verbs([
    ["Disable …", `${area} disable`], ["Enable …", `${area} enable`],
    ["Clean up …", "resource cleanup"], ["Unmanage …", "resource unmanage"], ["Manage …", "resource manage"],
    ["Clear moves …", "resource clear"],
  ], [name]);
  // Instance numbers of an anonymous clone are not stable, so its node identifies an instance.
  const restarts = id === name ? [["Restart …", [name]]] : where.map((node) => [`Restart on ${node} …`, [name, node]]);
  buttons.unshift(...restarts.flatMap(([label, names]) => verbs([[label, "resource restart"]], names)));
  if (me() && id !== name) body.push(make("p", "faint", `Except for a restart, these actions apply to all instances of ${name}.`));
  if (me()) buttons.unshift(mover(report, members[0]?.parents[0] ?? name, where));
  const isCurrent = openDialog(id, body, buttons);
  let config = null;
  const redraw = (latest) => {
    if (!isCurrent()) return;
    const next = make("div", "", ...currentState(latest, config, id));
    if (!next.isEqualNode(live)) live.replaceChildren(...next.children);
  };
  watchStatus(redraw);
  if (!me()) return;
  // With many nodes the explanation is expensive, so it is computed on request.
  why.parentElement.addEventListener("toggle", async () => {
    why.textContent = await query("resource why", [name]).catch((error) => error.message);
  }, { once: true });
  try {
    config = await loadConfig();
    redraw(currentReport());
    details.append(...resourceDetails(config, name));
  } catch (error) {
    details.append(make("p", "bad", error.message));
  }
}

/** A choice of nodes to move to. Members of a group go with it. */
function mover(report, whole, where) {
  const suggestions = report.nodes.filter((node) => node.state === "online" && !where.includes(node.name)).map((node) => node.name);
  const target = textField("Node", { suggestions, help: "Leave this empty to let the cluster choose." });
  const move = () => act("resource move", [whole, target.input.value.trim()].filter(Boolean));
  return button("Move …", () => openForm(`Move ${whole}`, [target.element], move));
}
