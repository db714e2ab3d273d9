// The node cards. Nodes with a problem come first, and healthy remote nodes are hidden until asked for.

import { showNode } from "./acts.js";
import { matcher, paginate } from "./pager.js";
import { byId, button, count, fill, make } from "./parts.js";

/**
 * @typedef {import("./store.js").ClusterNode} ClusterNode
 * @typedef {import("./store.js").Report} Report
 */

const PAGE = 12;
const URGENCY = ["unclean", "offline", "pending", "maintenance", "standby", "online", "witness"];
const COLOURS = { online: "good", witness: "good", standby: "busy", maintenance: "busy", pending: "busy" };

/**
 * @param {ClusterNode} node
 * @returns {string}
 */
const condition = (node) => (node.witness && node.state === "standby" ? "witness" : node.state);

/**
 * @param {ClusterNode} node
 * @returns {HTMLElement} Its state, in its colour.
 */
export const stateLabel = (node) => make("span", COLOURS[condition(node)] ?? "bad", condition(node));

/**
 * @param {ClusterNode[]} nodes
 * @returns {ClusterNode[]} By urgency, and cluster members before remote nodes.
 */
export function sortNodes(nodes) {
  const rank = (node) => Math.min(URGENCY.indexOf(condition(node)), URGENCY.indexOf("online"));
  return [...nodes].sort((a, b) => rank(a) - rank(b) || Number(a.remote) - Number(b.remote));
}

/**
 * @param {Report} report
 * @param {ClusterNode} node
 * @returns {HTMLElement}
 */
function card(report, node) {
  const isUnclean = node.state === "unclean";
  const running = report.resources.filter((one) => (isUnclean ? one.nodes : one.active_nodes).includes(node.name)).length;
  const fencing = report.fencing_now.find((job) => job.target === node.name);
  const notes = [
    isUnclean && running > 0 && `may still run ${count(running, "resource")}`,
    node.name === report.dc && "DC",
    node.remote ? "remote node" : !node.votes && "no vote",
  ];
  return make("li", isUnclean ? "alarm" : "",
    make("strong", "", button(node.name, () => showNode(report, node), "link", `node ${node.name}`)),
    stateLabel(node), isUnclean ? null : ` · ${count(running, "resource")}`,
    make("small", "", notes.filter(Boolean).join(", ")),
    fencing ? make("p", "bad", fencing.stuck ? "Fencing has failed" : `Fencing: ${fencing.phase}`) : null);
}

/** @param {Report} report */
export function showNodes(report) {
  const filter = byId("node-filter");
  const matches = matcher(filter);
  const isQuiet = (node) => node.remote && node.state === "online";
  const quiet = report.nodes.filter(isQuiet).length;
  const showsAll = byId("all-nodes").checked || filter.value.trim() !== "";
  const found = report.nodes.filter((node) => (showsAll || !isQuiet(node)) && matches(`${node.name} ${condition(node)}`));
  const { shown, controls } = paginate("nodes", sortNodes(found), PAGE, () => showNodes(report));
  const totals = URGENCY.map((state) => [report.nodes.filter((node) => condition(node) === state).length, state]);
  byId("node-count").textContent = totals.filter(([total]) => total > 0).map((total) => total.join(" ")).join(", ");
  byId("node-tools").hidden = report.nodes.length <= PAGE && quiet === 0 && !showsAll;
  byId("all-nodes-label").hidden = quiet === 0;
  byId("all-nodes-text").textContent = `Show ${count(quiet, "healthy remote node")}`;
  fill(byId("nodes"), shown.map((node) => card(report, node)));
  fill(byId("node-pages"), controls);
}
