// Draws what a resource depends on, and what depends on it.

import { make } from "./parts.js";
import { baseId } from "./store.js";

/**
 * @typedef {import("./store.js").Config} Config
 * @typedef {import("./store.js").Report} Report
 * @typedef {{from: string, to: string, kind: "group" | "order" | "colocation" | "apart"}} Edge `to` depends on `from`.
 */

const LEGEND = { group: "group member", order: "ordered after", colocation: "runs with", apart: "runs apart from" };
const [BOX_WIDTH, BOX_HEIGHT, COLUMN, ROW, MARGIN] = [132, 42, 148, 78, 28];
const [LAYER_MAX, TOTAL_MAX, LABEL_MAX] = [4, 24, 18];

/**
 * @template T
 * @param {T[]} items
 * @returns {[T, T][]} Each item with its successor.
 */
const neighbours = (items) => items.slice(1).map((item, at) => [items[at], item]);

/**
 * @param {Config} config
 * @param {string} id
 * @returns {string[]} The primitives of a resource, in start order.
 */
function primitives(config, id) {
  const children = config.byId.get(id)?.children ?? [];
  return children.length > 0 ? children.flatMap((child) => primitives(config, child)) : [id];
}

/**
 * Edges between primitives. A dependency on a group ends at its last member, and one of a group starts at its first.
 * @param {Config} config
 * @returns {Edge[]}
 */
function allEdges(config) {
  const tags = new Map(config.tags.map((tag) => [tag.id, tag.idref_list]));
  const expand = (ids) => ids.flatMap((id) => tags.get(id) ?? [id]);
  const link = (froms, tos, kind) => expand(froms).flatMap((from) => expand(tos).map((to) =>
    ({ from: primitives(config, from).at(-1), to: primitives(config, to)[0], kind })));
  const chain = (ids, kind) => neighbours(ids).flatMap(([from, to]) => link([from], [to], kind));
  const isSequential = (set) => set.sequential !== false;
  // The later of two ordered sets depends on the earlier one; with colocation it is the other way round.
  const ofSets = (sets, kind) => [
    ...sets.filter(isSequential).flatMap((set) => chain(expand(set.resources_ids), kind)),
    ...neighbours(kind === "order" ? sets : [...sets].reverse()).flatMap(([from, to]) =>
      link(from.resources_ids.slice(isSequential(from) ? -1 : 0), to.resources_ids.slice(0, isSequential(to) ? 1 : undefined), kind)),
  ];
  const affinity = ({ attributes }) => (attributes.score?.startsWith("-") ? "apart" : "colocation");
  const { order, order_set, colocation, colocation_set } = config.constraints;
  return [
    ...config.resources.groups.flatMap((group) => chain(group.member_ids, "group")),
    ...order.flatMap((c) => link([c.first_resource_id], [c.then_resource_id], "order")),
    ...order_set.flatMap((c) => ofSets(c.resource_sets, "order")),
    ...colocation.flatMap((c) => link([c.with_resource_id], [c.resource_id], affinity(c))),
    ...colocation_set.flatMap((c) => ofSets(c.resource_sets, affinity(c))),
  ].filter(({ from, to }) => from !== to);
}

/**
 * @param {string[]} start
 * @param {Edge[]} edges
 * @returns {string[]} The start, and all that it needs or that needs it, nearest first.
 */
function related(start, edges) {
  const distances = new Map(start.map((id) => [id, 0]));
  for (const [near, far] of [["to", "from"], ["from", "to"]]) {
    const next = new Map(edges.map((edge) => [edge[near], []]));
    for (const edge of edges) next.get(edge[near]).push(edge[far]);
    // A Map's iterator also visits the entries that are added meanwhile.
    const found = new Map(start.map((id) => [id, 0]));
    for (const [id, distance] of found) {
      for (const other of next.get(id) ?? []) if (!found.has(other)) found.set(other, distance + 1);
      if (!distances.has(id)) distances.set(id, distance);
    }
  }
  return [...distances].sort((a, b) => a[1] - b[1]).map(([id]) => id);
}

/**
 * Puts each resource below all that it depends on. An edge that closes a cycle is ignored.
 * @param {string[]} ids
 * @param {Edge[]} edges
 * @returns {string[][]}
 */
function layers(ids, edges) {
  const depths = new Map();
  const depth = (id) => {
    if (!depths.has(id)) {
      depths.set(id, -1);
      depths.set(id, 1 + Math.max(-1, ...edges.filter(({ to }) => to === id).map(({ from }) => depth(from))));
    }
    return depths.get(id);
  };
  const rows = [];
  for (const id of ids) (rows[depth(id)] ??= []).push(id);
  return rows.filter(Boolean).map((row) => row.slice(0, LAYER_MAX));
}

/**
 * @param {string} name
 * @param {Record<string, string | number>} attributes
 * @param {...(Node | string)} children
 * @returns {SVGElement}
 */
function svg(name, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

/**
 * @param {Report} report
 * @param {string} id
 * @returns {[string, string]} Its state in a few words, and the class for its colour.
 */
function summary(report, id) {
  const instances = report.resources.filter((one) => baseId(one.id) === id);
  const critical = instances.find((one) => one.severity === "critical");
  const nodes = instances.flatMap((one) => one.active_nodes);
  if (critical) return [critical.health === "unclean" ? `UNCLEAN ${critical.nodes[0]}` : critical.health, "bad"];
  if (nodes.length === 0) return [instances.some((one) => one.nodes.length > 0) ? "unconfirmed" : "stopped", "busy"];
  return [nodes.length === 1 ? `on ${nodes[0]}` : `on ${nodes.length} nodes`, "good"];
}

/**
 * @param {string} id
 * @param {{x: number, y: number}} top The middle of its upper edge.
 * @param {[string, string]} state
 * @param {boolean} isSubject
 * @returns {SVGElement}
 */
function box(id, { x, y }, [text, kind], isSubject) {
  const short = (label) => (label.length > LABEL_MAX ? `${label.slice(0, LABEL_MAX - 1)}…` : label);
  return svg("g", { class: `box ${kind}${isSubject ? " subject" : ""}`, "data-id": id },
    svg("title", {}, `${id}: ${text}`),
    svg("rect", { x: x - BOX_WIDTH / 2, y, width: BOX_WIDTH, height: BOX_HEIGHT, rx: 6 }),
    svg("text", { x, y: y + 17, class: "name" }, short(id)),
    svg("text", { x, y: y + 34 }, short(text)));
}

/**
 * An arrow from the dependent resource to the one that it depends on.
 * @param {Edge} edge
 * @param {Map<string, {x: number, y: number}>} places
 * @returns {SVGElement}
 */
function arrow({ from, to, kind }, places) {
  const [upper, lower] = [places.get(from), places.get(to)];
  const shift = { group: 0, order: -16, colocation: 16, apart: 32 }[kind];
  const [top, bottom] = [upper.y + BOX_HEIGHT, lower.y];
  const middle = (top + bottom) / 2;
  // Any arrow that does not join two adjacent layers runs beside the boxes.
  const [side, y] = [BOX_WIDTH / 2, BOX_HEIGHT / 2 + shift / 3];
  const outside = Math.max(upper.x, lower.x) + side + MARGIN;
  const d = lower.y - upper.y === ROW
    ? `M${lower.x + shift},${bottom} C${lower.x + shift},${middle} ${upper.x + shift},${middle} ${upper.x + shift},${top}`
    : `M${lower.x + side},${lower.y + y} C${outside},${lower.y + y} ${outside},${upper.y + y} ${upper.x + side},${upper.y + y}`;
  return svg("path", { d, class: `edge ${kind}`, "marker-end": "url(#arrowhead)" }, svg("title", {}, `${to}: ${LEGEND[kind]} ${from}`));
}

/**
 * @param {Config} config
 * @param {Report} report
 * @param {string} id
 * @returns {HTMLElement}
 */
export function dependencyPicture(config, report, id) {
  const [subjects, edges] = [primitives(config, id), allEdges(config)];
  const all = related(subjects, edges);
  if (all.length === 1) return make("p", "faint", "It depends on no other resource, and none depends on it.");
  const among = (ids) => edges.filter(({ from, to }) => ids.includes(from) && ids.includes(to));
  const nearest = all.slice(0, TOTAL_MAX);
  const rows = layers(nearest, among(nearest));
  const [drawn, width] = [among(rows.flat()), Math.max(...rows.map((row) => row.length)) * COLUMN + 2 * MARGIN];
  const places = new Map(rows.flatMap((row, depth) => row.map((name, at) =>
    [name, { x: width / 2 + (at - (row.length - 1) / 2) * COLUMN, y: 2 + depth * ROW }])));
  const description = drawn.map(({ from, to, kind }) => `${to}: ${LEGEND[kind]} ${from}`).join("; ");
  const head = svg("marker", { id: "arrowhead", viewBox: "0 0 8 8", refX: 8, refY: 4, markerWidth: 6, markerHeight: 6, orient: "auto" },
    svg("path", { d: "M0,0 L8,4 L0,8 z" }));
  const picture = svg("svg", { width, height: (rows.length - 1) * ROW + BOX_HEIGHT + 4, role: "img", "aria-label": description },
    svg("defs", {}, head),
    ...drawn.map((edge) => arrow(edge, places)),
    ...[...places].map(([name, place]) => box(name, place, summary(report, name), subjects.includes(name))));
  const legend = [...new Set(drawn.map(({ kind }) => kind))].map((kind) =>
    make("span", "", svg("svg", { width: 26, height: 8 }, svg("path", { d: "M0,4 H22", class: `edge ${kind}` })), LEGEND[kind]));
  const omitted = all.length > places.size ? `${all.length - places.size} more are not shown.` : "";
  return make("figure", "", make("div", "scrolls", picture),
    make("figcaption", "tools faint", ...legend, make("span", "", `An arrow points to what a resource depends on. ${omitted}`)));
}
