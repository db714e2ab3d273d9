// The resource-by-node grid. Rows and columns are paged, with problems first.

import { showNode, showService } from "./acts.js";
import { sortNodes, stateLabel } from "./nodes.js";
import { state } from "./now.js";
import { matcher, paginate } from "./pager.js";
import { byId, button, fill, make } from "./parts.js";
import { baseId, problemsFirst } from "./store.js";

/**
 * @typedef {import("./store.js").ClusterNode} ClusterNode
 * @typedef {import("./store.js").Instance} Instance
 * @typedef {import("./store.js").Report} Report
 */

const [ROWS, COLUMNS] = [40, 8];

/**
 * @param {Instance[]} instances Those of one resource.
 * @param {ClusterNode} node
 * @param {Set<string>} failures Resources and nodes with a recorded failure, as "RESOURCE NODE".
 * @returns {HTMLElement}
 */
function cell(instances, node, failures) {
  const labels = instances.filter((one) => one.nodes.includes(node.name)).map((one) =>
    (node.state === "unclean" ? make("div", "bad", "UNCLEAN") : make("div", state(one)[1], state(one)[0])));
  const hasFailed = failures.has(`${baseId(instances[0].id)} ${node.name}`);
  return make("td", node.state === "unclean" ? "alarm" : "", ...labels, hasFailed ? make("small", "bad", "failed here") : null);
}

/**
 * @param {"row" | "col"} scope
 * @param {...?Node} children
 * @returns {HTMLElement}
 */
const header = (scope, ...children) => Object.assign(make("th", "", ...children), { scope });

/** @param {Report} report */
export function showGrid(report) {
  const [matchesResource, matchesNode] = [matcher(byId("grid-resources")), matcher(byId("grid-nodes"))];
  const resources = new Map();
  for (const one of problemsFirst(report.resources).filter(({ id, parents }) => matchesResource([id, ...parents].join(" ")))) {
    if (!resources.has(baseId(one.id))) resources.set(baseId(one.id), []);
    resources.get(baseId(one.id)).push(one);
  }
  const redraw = () => showGrid(report);
  const rows = paginate("resources", [...resources], ROWS, redraw, "grid rows");
  const nodes = sortNodes(report.nodes).filter((node) => matchesNode(`${node.name} ${node.state}`));
  const columns = paginate("nodes", nodes, COLUMNS, redraw, "grid columns");
  const failures = new Set(report.failures.map(({ resource, node }) => `${baseId(resource)} ${node}`));
  const column = (node) =>
    header("col", button(node.name, () => showNode(report, node), "link", `column ${node.name}`), make("small", "", stateLabel(node)));
  const row = ([id, instances]) => {
    const used = instances.flatMap((one) => one.nodes);
    const elsewhere = used.filter((name) => !columns.shown.some((node) => node.name === name));
    const [text, kind] = state(instances[0]);
    const note = used.length === 0 ? make("small", kind, text)
      : elsewhere.length > 0 && make("small", "", elsewhere.length === 1 ? `on ${elsewhere[0]}` : `on ${elsewhere.length} other nodes`);
    const name = button(id, () => showService(report, id), "link", `row ${id}`);
    return make("tr", "", header("row", name, note || null), ...columns.shown.map((node) => cell(instances, node, failures)));
  };
  fill(byId("grid-columns"), columns.controls);
  fill(byId("grid-table"), [
    make("thead", "", make("tr", "", header("col", make("span", "", "Resource")), ...columns.shown.map(column))),
    make("tbody", "", ...rows.shown.map(row)),
  ]);
  fill(byId("grid-rows"), rows.controls);
}
