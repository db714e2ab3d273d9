// Groups history events into incidents and periods of routine activity.

/**
 * @typedef {{is: string, node?: string, resource?: string, up?: boolean, wanted?: boolean, joined?: boolean}} Kind
 * @typedef {{number: string, at_ms: number, text: string, user?: string, administrative?: boolean, kind: Kind}} Event
 * @typedef {{resource: string, from: number, to: ?number}} Outage
 * @typedef {{isIncident: boolean, events: Event[], outages: Outage[]}} Group
 */

/** Unrelated events that are further apart than this belong to different groups. */
const QUIET_MS = 15_000;

/** @param {Kind} kind */
const beginsOutage = (kind) => kind.is === "service" && !kind.up && !kind.wanted;

/** @param {Kind} kind */
const beginsIncident = (kind) => kind.is === "failure" || kind.is === "fencing" || beginsOutage(kind);

/**
 * Whether an event that concerns no lost node and no unavailable resource continues the latest group.
 * @param {Group | undefined} group
 * @param {Event} event
 */
function continues(group, event) {
  if (!group || event.at_ms - group.events.at(-1).at_ms >= QUIET_MS) return false;
  if (!group.isIncident) return !beginsIncident(event.kind);
  return !event.administrative || group.outages.some((outage) => outage.to === null);
}

/**
 * An incident keeps the events of its lost nodes and unavailable resources, however long the recovery takes.
 * @param {Event[]} events Oldest first.
 * @returns {Group[]} Newest first.
 */
export function groupEvents(events) {
  const [groups, byNode, byResource] = [[], new Map(), new Map()];
  let latest;
  for (const event of events) {
    const { kind } = event;
    const open = byResource.get(kind.resource);
    let group = open?.group ?? byNode.get(kind.node) ?? (continues(latest, event) ? latest : null);
    if (!group) {
      group = { isIncident: beginsIncident(kind), events: [], outages: [] };
      groups.push(group);
    }
    group.events.push(event);
    latest = group;
    if (kind.joined) byNode.delete(kind.node);
    else if (kind.node && kind.is === "failure") byNode.set(kind.node, group);
    if ((kind.up || kind.wanted) && open) {
      open.outage.to = event.at_ms;
      byResource.delete(kind.resource);
    } else if (beginsOutage(kind) && !open) {
      group.outages.push({ resource: kind.resource, from: event.at_ms, to: null });
      byResource.set(kind.resource, { group, outage: group.outages.at(-1) });
    }
  }
  return groups.reverse();
}
