// The forms for resources, fence devices, properties and attributes. Each one ends in a command of the CLI.

import { act, loadDialog, submitEdit } from "./command.js";
import { choiceField, openForm, optionFields, textField } from "./forms.js";
import { button, make } from "./parts.js";
import { loadConfig, loadOptions, plainValues, query } from "./store.js";

/**
 * @typedef {import("./store.js").Config} Config
 * @typedef {import("./store.js").Option} Option
 * @typedef {import("./store.js").Resource} Resource
 */

/** What nearly every fence device needs, whether or not its agent marks it as required. */
const DEVICE_PARAMETERS = ["ip", "username", "password", "pcmk_host_list"];

/**
 * @param {"resource" | "stonith"} area
 * @param {string} agent
 * @returns {Promise<{name: string, summary: string, parameters: Option[]}>}
 */
async function describe(area, agent) {
  const metadata = JSON.parse(await query(`${area} describe`, [agent]));
  if (area === "stonith") metadata.parameters.push(...(await loadOptions()).fence_device);
  return metadata;
}

/**
 * Opens a form for NAME=VALUE pairs, and submits those that the user changes.
 * @param {string} title
 * @param {{edit: string, names?: string[], values?: string[][]}} request `values` are sent unless the user changes them.
 * @param {(config: Config) => Promise<{options: Option[], values: Map<string, string>, allowsOthers?: boolean}>} load
 */
function editPairs(title, request, load) {
  loadDialog(title, async () => load(await loadConfig()), ({ options, values, allowsOthers }) => {
    const fields = optionFields(options, values, { allowsOthers });
    openForm(title, [make("p", "faint", "Clear a field to remove its value."), ...fields.elements], (goBack) => {
      const changes = fields.changes();
      if (changes.length === 0) return "You have not changed anything.";
      return submitEdit(title, { ...request, values: [...new Map([...(request.values ?? []), ...changes])] }, goBack);
    });
  });
}

/**
 * @param {Config} config
 * @param {string} id
 * @returns {Resource}
 */
function find(config, id) {
  if (!config.byId.has(id)) throw new Error(`${id} is no longer configured`);
  return config.byId.get(id);
}

/**
 * Asks for a name and an agent, then for the agent's parameters.
 * @param {"resource" | "stonith"} area
 */
export function createResource(area) {
  const title = area === "stonith" ? "Add a fence device" : "Add a resource";
  // An empty list is an error of the command, but the name can still be typed.
  loadDialog(title, () => query(`${area} list`).catch(() => ""), (list) => {
    const id = textField("Name", { required: true });
    const example = area === "stonith" ? "fence_rota_ipmi" : "ocf:rota:vip for a virtual IP";
    const suggestions = list.split("\n").filter(Boolean);
    const agent = textField("Agent", { required: true, suggestions, help: `Type to search, for example ${example}.` });
    openForm(title, [id.element, agent.element], (goBack) => {
      const name = id.input.value.trim();
      loadDialog(title, () => describe(area, agent.input.value.trim()), (metadata) => {
        const fields = optionFields(metadata.parameters, new Map(), { prominent: area === "stonith" ? DEVICE_PARAMETERS : [] });
        const heading = `Add ${name}`;
        const summary = make("p", "faint", `${metadata.name}: ${metadata.summary} `, button("Change name or agent", goBack, "link"));
        openForm(heading, [summary, ...fields.elements], (back) =>
          submitEdit(heading, { edit: `${area} create`, names: [name, metadata.name], values: fields.changes() }, back));
      }, [button("Back", goBack)]);
    }, "Next");
  });
}

/** @param {Resource} resource A primitive or a fence device. */
export function editParameters({ id, kind, agent }) {
  const area = kind === "fence device" ? "stonith" : "resource";
  editPairs(`Parameters of ${id}`, { edit: `${area} update`, names: [id] }, async (config) => {
    // The agent may be installed only on other nodes.
    const metadata = await describe(area, agent).catch(() => null);
    const values = plainValues(find(config, id).instance_attributes);
    return { options: metadata?.parameters ?? [], values, allowsOthers: !metadata };
  });
}

/** @param {string} id */
export function editMeta(id) {
  editPairs(`Meta attributes of ${id}`, { edit: "resource meta", names: [id] }, async (config) =>
    ({ options: (await loadOptions()).meta, values: plainValues(find(config, id).meta_attributes), allowsOthers: true }));
}

/**
 * @param {Object} operation As `rota config` prints it.
 * @returns {Map<string, string>} Its options, under the names that the CLI takes.
 */
export function operationValues(operation) {
  const names = ["interval", "timeout", "role", "on_fail", "start_delay", "interval_origin", "enabled", "record_pending"];
  const set = names.filter((name) => operation[name] !== null);
  return new Map(set.map((name) => [name.replace("_", "-"), String(operation[name])]));
}

/**
 * @param {string} id The resource.
 * @param {Object} operation
 */
export function editOperation(id, operation) {
  const values = operationValues(operation);
  const request = { edit: "resource operation", names: [id, operation.name], values: [["id", operation.id]] };
  editPairs(`Operation ${operation.name} of ${id}`, request, async () => ({ options: (await loadOptions()).operation, values }));
}

/** @param {string} id */
export function addToGroup(id) {
  const title = `Add ${id} to a group`;
  loadDialog(title, loadConfig, (config) => {
    const suggestions = config.resources.groups.map((group) => group.id);
    const help = "A new name creates the group. Members start in order, on the same node.";
    const group = textField("Group", { required: true, suggestions, help });
    openForm(title, [group.element], () => act("resource group add", [group.input.value.trim(), id]));
  });
}

/** The cluster-wide sets of pairs: their title, edit, key in the configuration, and table of options. */
export const CLUSTER_SETS = [
  { title: "Cluster properties", edit: "property set", key: "properties", table: "properties" },
  { title: "Resource defaults", edit: "resource defaults", key: "resource_defaults", table: "meta" },
  { title: "Operation defaults", edit: "operation defaults", key: "operation_defaults", table: "operation" },
];

/** @param {(typeof CLUSTER_SETS)[number]} set */
export function editClusterSet({ title, edit, key, table }) {
  editPairs(title, { edit }, async (config) => ({ options: (await loadOptions())[table], values: plainValues(config[key]) }));
}

/**
 * @param {string} name The node.
 * @param {"attribute" | "utilization"} kind
 */
export function editNode(name, kind) {
  const [title, key] = kind === "attribute" ? ["Attributes", "instance_attributes"] : ["Utilization", "utilization"];
  editPairs(`${title} of ${name}`, { edit: `node ${kind}`, names: [name] }, async (config) =>
    ({ options: [], values: plainValues(config.nodes.find((node) => node.uname === name)?.[key] ?? []), allowsOthers: true }));
}

/** @param {Config} config */
export function addLevel(config) {
  const title = "Add a fencing level";
  const devices = [...config.byId.values()].filter(({ kind }) => kind === "fence device").map(({ id }) => id);
  const fields = [
    choiceField("Level", [..."123456789"], { help: "Lower levels are tried first." }),
    textField("Node", { required: true, suggestions: config.nodes.map((node) => node.uname) }),
    textField("Devices", { required: true, suggestions: devices, help: "Separate several devices with commas. All must succeed." }),
  ];
  openForm(title, fields.map(({ element }) => element), (goBack) =>
    submitEdit(title, { edit: "level add", names: fields.map(({ input }) => input.value.replaceAll(" ", "")) }, goBack));
}
