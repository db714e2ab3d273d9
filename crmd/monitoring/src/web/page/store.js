// The data that the views share: the status, the configuration and the descriptions of options.

import { get, run } from "./server.js";

const REMOTE_AGENT = "ocf:pacemaker:remote";

/**
 * @typedef {{name: string, state: string, votes: boolean, witness?: boolean, remote: boolean}} ClusterNode
 * @typedef {{id: string, agent: string, parents: string[], role: string, nodes: string[], active_nodes: string[],
 *   health: string, severity: string, doing?: string, why?: string}} Instance
 * @typedef {{services: {id: string, affected: number, active: number}[], causes: string[], next_step: string,
 *   command: ?string}} Impact
 * @typedef {{dc: ?string, nodes: ClusterNode[], resources: Instance[], impact: ?Impact,
 *   fencing_now: {target: string, phase: string}[]}} Report
 * @typedef {{rule: ?{as_string: string}, nvpairs: {name: string, value: ?string}[]}} PairSet
 * @typedef {{name: string, description?: string, default?: ?string, choices?: string[], aliases?: string[],
 *   required?: boolean, deprecated?: boolean, secret?: boolean}} Option
 * @typedef {{id: string, kind: string, agent: string, children: string[], parent?: string, operations?: Object[],
 *   instance_attributes: PairSet[], meta_attributes: PairSet[]}} Resource
 * @typedef {Object & {byId: Map<string, Resource>}} Config The output of `rota config`, with an index.
 */

/** @type {?Report} */
let latest = null;

/** @type {(report: Report) => void} */
let watcher = () => {};

/**
 * Calls back with each new status, in place of the previous callback. It keeps the dialog current.
 * @param {(report: Report) => void} callback
 */
export function watchStatus(callback) {
  watcher = callback;
}

/** @returns {?Report} The last status. */
export const currentReport = () => latest;

/**
 * Stores a status document, with each resource's health merged into it.
 * @param {Object} status
 * @returns {Report}
 */
export function storeStatus(status) {
  const resources = status.resources.map((one, at) => ({ ...one, ...status.resource_health[at] }));
  const marked = (list, remote) => list.map((node) => ({ remote, ...node }));
  const nodes = [...marked(status.nodes, false), ...marked(status.remotes ?? [], true)];
  latest = { ...status, nodes, resources };
  watcher(latest);
  return latest;
}

/**
 * @param {string} id
 * @returns {string} The id without the number of a clone instance.
 */
export const baseId = (id) => id.replace(/:\d+$/, "");

/**
 * Groups instances by their outermost resource. Those with a problem come first, then services, then fence devices
 * and connections to remote nodes.
 * @param {Instance[]} instances
 * @returns {Instance[]}
 */
export function problemsFirst(instances) {
  const outermost = (one) => one.parents[0] ?? one.id;
  const critical = new Set(instances.filter((one) => one.severity === "critical").map(outermost));
  const rank = (one) => (critical.has(outermost(one)) ? 0 : 3)
    + (one.agent === REMOTE_AGENT ? 2 : Number(one.agent.startsWith("stonith:")));
  return [...instances].sort((a, b) => rank(a) - rank(b));
}

/**
 * Runs a read-only command.
 * @param {string} command
 * @param {string[]} [names]
 * @returns {Promise<string>} Its output. Rejects with its error message.
 */
export async function query(command, names = []) {
  const answer = await run(command, names);
  if (!answer.good) throw new Error(answer.notes.trim() || `'rota ${command}' failed, or its output is too large`);
  return answer.text;
}

/** @returns {Promise<Config>} The configuration that the user's ACLs allow to read, without secrets. */
export async function loadConfig() {
  const config = JSON.parse(await query("config"));
  const { primitives, groups, clones, bundles } = config.resources;
  const primitive = (one) => {
    const { standard, provider, type } = one.agent_name;
    const isDevice = standard === "stonith";
    const agent = isDevice ? type : [standard, provider, type].filter(Boolean).join(":");
    return { ...one, kind: isDevice ? "fence device" : "primitive", agent, children: [] };
  };
  const container = (kind) => (one) =>
    ({ ...one, kind, agent: "", children: one.member_ids ?? [one.member_id].filter(Boolean) });
  const all = [
    ...clones.map(container("clone")), ...bundles.map(container("bundle")), ...groups.map(container("group")),
    ...primitives.map(primitive),
  ];
  const byId = new Map(all.map((one) => [one.id, one]));
  for (const one of all) {
    for (const child of one.children.filter((id) => byId.has(id))) byId.get(child).parent = one.id;
  }
  return { ...config, byId };
}

/** @returns {Promise<Record<"properties" | "meta" | "operation" | "fence_device", Option[]>>} */
export const loadOptions = async () => JSON.parse(await get("options.json"));

/**
 * @param {PairSet[]} sets
 * @returns {Map<string, string>} The values that apply without a rule. The first set takes precedence.
 */
export function plainValues(sets) {
  const values = new Map();
  for (const { name, value } of sets.filter((set) => !set.rule).flatMap((set) => set.nvpairs)) {
    if (name && !values.has(name)) values.set(name, value ?? "");
  }
  return values;
}
