// Shows the configuration: as a view of its own, and for one resource in its dialog.

import { act, submitEdit } from "./command.js";
import * as forms from "./config-forms.js";
import { CONSTRAINT_FORMS, editScore, isEditable, listConstraints } from "./constraints.js";
import { abridge, matcher, paginate } from "./pager.js";
import { byId, button, fill, make, table } from "./parts.js";
import { me } from "./server.js";
import { loadConfig } from "./store.js";

/**
 * @typedef {import("./store.js").Config} Config
 * @typedef {import("./store.js").PairSet} PairSet
 * @typedef {import("./store.js").Resource} Resource
 * @typedef {{text: string, cells: () => Array}} Row `text` is what the filter searches.
 */

const PAGE = 25;

/** @type {?{config: Config, openResource: (id: string) => void}} */
let shown = null;
let lastLoad = 0;

/**
 * @param {PairSet[]} sets
 * @returns {string[]}
 */
function pairTexts(sets) {
  return sets.flatMap(({ rule, nvpairs }) =>
    nvpairs.map(({ name, value }) => `${name}=${value ?? ""}${rule ? ` (if ${rule.as_string})` : ""}`));
}

/**
 * @param {string[]} texts
 * @returns {HTMLElement[]}
 */
const pairList = (texts) => texts.map((text) => make("code", "pair-text", text));

/**
 * A button whose accessible name also says what it acts on.
 * @param {string} label
 * @param {string} subject
 * @param {() => void} action
 * @returns {HTMLElement}
 */
function rowButton(label, subject, action) {
  const made = button(label, action, "small", `${label} ${subject}`);
  made.setAttribute("aria-label", `${label} ${subject}`);
  return made;
}

/**
 * @param {Resource} resource
 * @returns {boolean}
 */
const hasAgent = ({ kind }) => kind === "primitive" || kind === "fence device";

/**
 * @param {Resource} resource
 * @returns {Row}
 */
function resourceRow(resource) {
  const { id, kind, agent, children, parent } = resource;
  const values = [...pairTexts(resource.instance_attributes), ...pairTexts(resource.meta_attributes).map((text) => `meta ${text}`)];
  const type = hasAgent(resource) ? agent : `${kind} of ${abridge(children)}`;
  const cells = () => [
    [button(id, () => shown.openResource(id), "link", `configured ${id}`), parent ? make("small", "", `in ${parent}`) : null],
    type,
    pairList(values),
    [
      rowButton("Edit", id, () => (hasAgent(resource) ? forms.editParameters(resource) : forms.editMeta(id))),
      rowButton("Delete", id, () => act(kind === "fence device" ? "stonith delete" : "resource delete", [id])),
    ],
  ];
  return { text: [id, type, parent, ...values].join(" "), cells };
}

/**
 * @param {import("./constraints.js").Constraint} constraint
 * @returns {Row}
 */
function constraintRow(constraint) {
  const { id, kind, text } = constraint;
  const cells = () => [[text, make("small", "", id)], kind, [
    isEditable(constraint) ? rowButton("Edit", id, () => editScore(constraint)) : null,
    rowButton("Delete", id, () => act("constraint delete", [id])),
  ]];
  return { text: `${id} ${kind} ${text}`, cells };
}

/**
 * @param {Object} level
 * @returns {Row}
 */
function levelRow({ index, devices, target, target_pattern, target_attribute, target_value }) {
  const name = target ?? (target_pattern ? `regexp%${target_pattern}` : `attrib%${target_attribute}=${target_value}`);
  const subject = `level ${index} of ${name}`;
  const remove = () => submitEdit(`Delete fencing ${subject}`, { edit: "level delete", names: [String(index), name] });
  // A name with '=' cannot be sent.
  const cells = () => [name, String(index), devices.join(", "), target_attribute ? null : rowButton("Delete", subject, remove)];
  return { text: `${name} ${devices.join(" ")}`, cells };
}

/**
 * @param {{uname: string, instance_attributes: PairSet[], utilization: PairSet[]}} node
 * @returns {Row}
 */
function nodeRow({ uname, instance_attributes, utilization }) {
  const [attributes, capacity] = [pairTexts(instance_attributes), pairTexts(utilization)];
  const cells = () => [uname, pairList(attributes), pairList(capacity), [
    rowButton("Attributes", `of ${uname}`, () => forms.editNode(uname, "attribute")),
    rowButton("Utilization", `of ${uname}`, () => forms.editNode(uname, "utilization")),
  ]];
  return { text: [uname, ...attributes, ...capacity].join(" "), cells };
}

/**
 * @param {string} title
 * @param {HTMLElement[]} buttons
 * @returns {HTMLElement}
 */
const heading = (title, buttons) => make("div", "tools heading", make("h2", "", title), ...buttons);

/**
 * @param {string} title
 * @param {HTMLElement[]} buttons
 * @param {string[]} columns
 * @param {Row[]} rows
 * @returns {HTMLElement[]}
 */
function section(title, buttons, columns, rows) {
  const matches = matcher(byId("config-filter"));
  const page = paginate(title.toLowerCase(), rows.filter(({ text }) => matches(text)), PAGE, drawConfig, `config ${title}`);
  const empty = make("p", "faint", rows.length > 0 ? "Nothing matches the filter." : "None.");
  const body = page.shown.length > 0 ? table([...columns, ""], page.shown.map(({ cells }) => cells())) : empty;
  return [heading(title, buttons), body, ...page.controls];
}

/**
 * @param {Config} config
 * @returns {Resource[]} Each group or clone, followed by its members.
 */
function inTreeOrder(config) {
  const withMembers = (id) => (config.byId.has(id) ? [config.byId.get(id), ...config.byId.get(id).children.flatMap(withMembers)] : []);
  return [...config.byId.values()].filter(({ parent }) => !parent).flatMap(({ id }) => withMembers(id));
}

/** Draws the configuration that was loaded last. */
export function drawConfig() {
  if (!shown) return;
  const { config } = shown;
  const add = (label, action) => button(`Add ${label}`, action, "", `add ${label}`);
  const resources = (isDevice) => inTreeOrder(config).filter(({ kind }) => (kind === "fence device") === isDevice).map(resourceRow);
  const addConstraints = Object.entries(CONSTRAINT_FORMS).map(([kind, open]) => add(kind, () => open(config)));
  const matches = matcher(byId("config-filter"));
  const clusterSet = (set) => {
    const values = pairList(pairTexts(config[set.key]).filter(matches));
    const edit = rowButton("Edit", set.title.toLowerCase(), () => forms.editClusterSet(set));
    return [heading(set.title, [edit]), values.length > 0 ? make("p", "", ...values) : make("p", "faint", "None.")];
  };
  fill(byId("config"), [
    section("Resources", [add("resource", () => forms.createResource("resource"))], ["Name", "Type", "Settings"], resources(false)),
    section("Constraints", addConstraints, ["Constraint", "Type"], listConstraints(config).map(constraintRow)),
    section("Fence devices", [add("fence device", () => forms.createResource("stonith"))], ["Name", "Agent", "Settings"], resources(true)),
    section("Fencing levels", [add("level", () => forms.addLevel(config))], ["Target", "Level", "Devices"],
      Object.values(config.fencing_levels).flat().map(levelRow)),
    ...forms.CLUSTER_SETS.map(clusterSet),
    section("Nodes", [], ["Name", "Attributes", "Utilization"], config.nodes.map(nodeRow)),
  ].flat());
}

/**
 * Loads the configuration and draws its view.
 * @param {(id: string) => void} openResource
 */
export async function showConfig(openResource) {
  const load = ++lastLoad;
  try {
    if (!me()) throw new Error("Sign in to see the configuration: run 'rota web' on this node, and open its link.");
    const config = await loadConfig();
    if (load !== lastLoad) return;
    shown = { config, openResource };
    drawConfig();
  } catch (error) {
    if (load !== lastLoad) return;
    shown = null;
    fill(byId("config"), [make("p", me() ? "bad" : "faint", error.message)]);
  }
}

/**
 * @param {Resource} resource
 * @param {Config} config
 * @returns {HTMLElement[]} The buttons that change which group or clone it is in.
 */
function structureButtons({ id, kind, parent }, config) {
  const change = (label, command, names = [id]) => button(`${label} …`, () => act(command, names), "small");
  if (kind === "fence device" || kind === "bundle") return [];
  if (kind === "clone") return [change("Unclone", "resource unclone")];
  if (parent) return config.byId.get(parent).kind === "group" ? [change(`Remove from ${parent}`, "resource group delete", [parent, id])] : [];
  const group = kind === "primitive" ? [button("Add to group …", () => forms.addToGroup(id), "small")] : [];
  return [...group, change("Clone", "resource clone"), change("Make promotable", "resource promotable")];
}

/**
 * @param {Config} config
 * @param {string} id
 * @returns {HTMLElement[]} The settings and constraints of one resource.
 */
export function resourceDetails(config, id) {
  const resource = config.byId.get(id);
  if (!resource) return [];
  const part = (title, edit, content) =>
    [make("div", "tools heading", make("h3", "", title), edit), ...(content.length > 0 ? content : [make("p", "faint", "None.")])];
  const pairs = (title, sets, edit) => part(title, rowButton("Edit", title.toLowerCase(), edit), pairList(pairTexts(sets)));
  const operation = (op) => make("p", "",
    make("code", "", [op.name, ...[...forms.operationValues(op)].map((pair) => pair.join("="))].join(" ")), " ",
    rowButton("Edit", op.id, () => forms.editOperation(id, op)), rowButton("Delete", op.id, () => act("resource op delete", [op.id])));
  const addMonitor = button("Add monitor …", () => submitEdit(`Add a monitor to ${id}`,
    { edit: "resource operation", names: [id, "monitor"], values: [["interval", "10s"]] }), "small");
  const hasMonitor = resource.operations?.some(({ name }) => name === "monitor");
  const lineage = [id, resource.parent, config.byId.get(resource.parent)?.parent];
  const constraints = listConstraints(config).filter(({ resources }) => resources.some((name) => lineage.includes(name)));
  return [
    ...(hasAgent(resource) ? pairs("Parameters", resource.instance_attributes, () => forms.editParameters(resource)) : []),
    ...pairs("Meta attributes", resource.meta_attributes, () => forms.editMeta(id)),
    ...(hasAgent(resource) ? part("Operations", hasMonitor ? null : addMonitor, resource.operations.map(operation)) : []),
    ...part("Constraints", null, constraints.map(({ text }) => make("p", "", text))),
    make("p", "tools", ...structureButtons(resource, config)),
  ];
}
