// Constraints: their descriptions, and the forms that create them.

import { submitEdit } from "./command.js";
import { choiceField, openForm, textField } from "./forms.js";

/**
 * @typedef {import("./store.js").Config} Config
 * @typedef {{id: string, kind: string, text: string, resources: string[], source: Object}} Constraint
 */

const SCORE_HELP = "INFINITY is mandatory, and -INFINITY forbids it. Other numbers are preferences.";
const ACTIONS = ["start", "promote", "stop", "demote"];

/**
 * @param {?string} role
 * @param {string} id
 * @returns {string}
 */
const withRole = (role, id) => (role ? `${id} (${role})` : id);

/**
 * @param {Object} attributes Of a location constraint.
 * @returns {string}
 */
function placement({ node, score, rules }) {
  if (node) return `${score?.startsWith("-") ? "avoids" : "prefers"} ${node}, score ${score}`;
  const rule = ({ options, as_string }) => `has score ${options.score ?? options["score-attribute"]} where ${as_string}`;
  return rules.map(rule).join("; ");
}

/**
 * @param {Object} constraint One with resource sets.
 * @param {string} separator
 * @returns {string}
 */
function sets(constraint, separator) {
  const set = ({ resources_ids, sequential, role, action }) =>
    withRole(role ?? action, `{${resources_ids.join(", ")}${sequential === false ? "; in any order" : ""}}`);
  return constraint.resource_sets.map(set).join(separator);
}

/** @type {Record<string, (constraint: Object) => string>} */
const DESCRIPTIONS = {
  location: (c) => `${withRole(c.role, c.resource_id ?? `/${c.resource_pattern}/`)} ${placement(c.attributes)}`,
  location_set: (c) => `${sets(c, ", ")} ${placement(c.attributes)}`,
  colocation: (c) => `${withRole(c.resource_role, c.resource_id)} ${c.attributes.score?.startsWith("-") ? "apart from" : "with"} `
    + `${withRole(c.with_resource_role, c.with_resource_id)}, score ${c.attributes.score ?? 0}`,
  colocation_set: (c) => `${sets(c, " with ")}, score ${c.attributes.score ?? 0}`,
  order: (c) => `${c.first_action ?? "start"} ${c.first_resource_id}, then ${c.then_action ?? c.first_action ?? "start"} `
    + `${c.then_resource_id} (${c.attributes.kind ?? "Mandatory"})`,
  order_set: (c) => `${sets(c, ", then ")} (${c.attributes.kind ?? "Mandatory"})`,
  ticket: (c) => `${withRole(c.role, c.resource_id)} needs ticket ${c.attributes.ticket}`,
  ticket_set: (c) => `${sets(c, ", ")} needs ticket ${c.attributes.ticket}`,
};

/**
 * @param {Config} config
 * @returns {Constraint[]}
 */
export function listConstraints(config) {
  return Object.entries(DESCRIPTIONS).flatMap(([kind, describe]) => config.constraints[kind].map((source) => {
    const named = [source.resource_id, source.with_resource_id, source.first_resource_id, source.then_resource_id];
    const resources = [...named, ...(source.resource_sets ?? []).flatMap((set) => set.resources_ids)].filter(Boolean);
    return { id: source.attributes.constraint_id, kind: kind.replace("_", " "), text: describe(source), resources, source };
  }));
}

/**
 * @param {Constraint} constraint
 * @returns {boolean} Whether `constraint location … prefers` replaces it, so that its score can be edited.
 */
export function isEditable({ id, kind, source }) {
  return kind === "location" && Boolean(source.resource_id && source.attributes.node) && !source.role
    && source.attributes.lifetime.length === 0 && !id.startsWith("cli-");
}

/**
 * @param {string} title
 * @param {import("./forms.js").Field[]} fields
 * @param {(values: string[]) => {edit: string, names: string[], values: string[][]}} request Empty values are omitted.
 */
function openConstraintForm(title, fields, request) {
  openForm(title, fields.map(({ element }) => element), (goBack) => {
    const made = request(fields.map(({ input }) => input.value.trim()));
    submitEdit(title, { ...made, values: made.values.filter(([, value]) => value) }, goBack);
  });
}

/**
 * @param {Config} config
 * @param {string} label
 * @returns {import("./forms.js").Field}
 */
const resourceField = (config, label) => textField(label, { required: true, suggestions: [...config.byId.keys()] });

/**
 * @param {string} [value]
 * @returns {import("./forms.js").Field}
 */
const scoreField = (value = "INFINITY") => textField("Score", { value, required: true, help: SCORE_HELP });

/** @param {Constraint} constraint */
export function editScore({ source: { resource_id, attributes } }) {
  openConstraintForm(`Location of ${resource_id} on ${attributes.node}`, [scoreField(attributes.score)], ([score]) =>
    ({ edit: "location", names: [resource_id], values: [[attributes.node, score]] }));
}

/** @type {Record<string, (config: Config) => void>} The forms for new constraints. */
export const CONSTRAINT_FORMS = {
  location(config) {
    const node = textField("Node", { required: true, suggestions: config.nodes.map(({ uname }) => uname) });
    openConstraintForm("Add a location constraint", [resourceField(config, "Resource"), node, scoreField()],
      ([resource, name, score]) => ({ edit: "location", names: [resource], values: [[name, score]] }));
  },
  rule(config) {
    const fields = [
      resourceField(config, "Resource"),
      textField("Node attribute", { required: true }),
      choiceField("Comparison", [["eq", "equals"], ["ne", "does not equal"], ["lt", "is less than"], ["gt", "is greater than"]]),
      textField("Value", { required: true }),
      scoreField(),
    ];
    openConstraintForm("Add a location rule", fields, (values) =>
      ({ edit: "location rule", names: values.slice(0, 4), values: [["score", values[4]]] }));
  },
  colocation(config) {
    const role = choiceField("Role of that resource", [["", "any"], "Promoted", "Unpromoted"]);
    openConstraintForm("Add a colocation constraint",
      [resourceField(config, "Resource"), resourceField(config, "Runs with"), role, scoreField()],
      ([resource, other, withRole, score]) =>
        ({ edit: "colocation", names: [resource, other], values: [["score", score], ["with-rsc-role", withRole]] }));
  },
  order(config) {
    const fields = [
      choiceField("First action", ACTIONS), resourceField(config, "First resource"),
      choiceField("Then action", ACTIONS), resourceField(config, "Then resource"),
      choiceField("Kind", ["Mandatory", "Optional", "Serialize"]),
    ];
    openConstraintForm("Add an order constraint", fields, (values) =>
      ({ edit: "order", names: values.slice(0, 4), values: [["kind", values[4]]] }));
  },
};
