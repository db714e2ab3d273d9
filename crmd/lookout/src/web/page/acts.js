// What can be done: the words of `rota`, each with its plan before it happens.

import { byId, button, make } from "./parts.js";
import { me, run } from "./server.js";

const dialog = () => byId("dialog");

function open(title, body, buttons) {
  byId("dialog-title").textContent = title;
  byId("dialog-body").replaceChildren(...body);
  byId("dialog-buttons").replaceChildren(...buttons, button("Close", () => dialog().close()));
  if (!dialog().open) dialog().showModal();
}

const said = ({ text, notes }) => make("pre", "", [text, notes].filter(Boolean).join("\n").trim() || "Done.");

/** What has no plan says here what it does. */
const WARNINGS = {
  "stonith fence": "Switches its power off, and on again. What runs there is recovered elsewhere once it is proven off.",
  "stonith confirm": "Says to the cluster that this node is off, and has its services started elsewhere. If it is not off, "
    + "they run twice and destroy each other's data: look at the machine first.",
};

/** Shows what a command would lead to, and does it when somebody agrees. */
export async function act(command, names) {
  const title = `rota ${command} ${names.join(" ")}`;
  const wait = [make("p", "faint", "Working out what would follow …")];
  const ask = (body) => open(title, body, [button("Do it", () => carryOut(title, command, names), "main")]);
  if (WARNINGS[command]) return ask([make("p", "", WARNINGS[command])]);
  open(title, wait, []);
  const plan = await answered(() => run(command, names, true));
  if (plan.good) return ask([said(plan)]);
  return open(title, [make("div", "bad", said(plan))], []);
}

async function carryOut(title, command, names) {
  open(title, [make("p", "faint", "…")], []);
  const answer = await answered(() => run(command, names));
  open(title, [make("div", answer.good ? "" : "bad", said(answer))], []);
}

/** What goes wrong on the way is an answer, too. */
async function answered(ask) {
  try {
    return await ask();
  } catch (error) {
    return { good: false, text: "", notes: error.message };
  }
}

const facts = (pairs) => make("dl", "", ...pairs.filter(([, text]) => text).flatMap(([name, text]) => [
  make("dt", "", name), make("dd", "", text)]));

const verbs = (list, names) => !me() ? [] : list.map(([text, command]) => button(text, () => act(command, names)));

export function showNode(report, node) {
  const here = report.resources.filter((one) => one.nodes.includes(node.name)).map((one) => one.id);
  const links = report.links.filter((link) => link.peer === node.name)
    .map((link) => `network ${link.link}: ${link.state}${link.round_trip_us ? `, ${(link.round_trip_us / 1_000).toFixed(1)} ms` : ""}`);
  const body = facts([["State", node.state], [node.state === "unclean" ? "May still run" : "Runs", here.join(", ") || "nothing"], ["Heard from here", links.join("; ")]]);
  const isUnclean = node.state === "unclean";
  open(node.name, [body], verbs([
    node.state === "standby" ? ["Use it again …", "node unstandby"] : ["Standby …", "node standby"],
    node.state === "maintenance" ? ["End maintenance …", "node unmaintenance"] : ["Maintenance …", "node maintenance"],
    ["Fence …", "stonith fence"],
    ...(isUnclean ? [["It is off, I have seen it …", "stonith confirm"]] : []),
  ], [node.name]));
}

/** A service, or a group or clone by its own name. */
export async function showService(report, id) {
  const name = id.split(":")[0];
  const members = report.resources.filter((one) => one.id === id || one.parents.includes(id));
  const where = [...new Set(members.flatMap((one) => one.nodes))];
  const why = make("pre", "", me() ? "…" : members.map((one) => one.why ?? "").filter(Boolean).join("\n"));
  const body = [facts([["Where", where.join(", ") || "nowhere"], ["Agent", members.length === 1 ? members[0].agent : ""]]), why];
  const buttons = verbs([
    ["Restart …", "resource restart"], ["Disable …", "resource disable"], ["Enable …", "resource enable"],
    ["Clean up …", "resource cleanup"], ["Leave alone …", "resource unmanage"], ["Manage …", "resource manage"],
    ["Forget moves …", "resource clear"],
  ], [name]);
  if (me()) buttons.unshift(mover(report, members[0]?.parents[0] ?? name, where));
  open(id, body, buttons);
  if (me()) why.textContent = (await answered(() => run("resource why", [name]))).text.trim() || "Nothing more is known.";
}

/** A choice of nodes to move to. Members of a group go with it. */
function mover(report, whole, where) {
  const choice = make("select", "", make("option", "", `Move ${whole} to …`));
  choice.setAttribute("aria-label", `Move ${whole}`);
  for (const node of report.nodes) {
    if (node.state === "online" && !where.includes(node.name)) choice.append(make("option", "", node.name));
  }
  choice.addEventListener("change", () => choice.selectedIndex > 0 && act("resource move", [whole, choice.value]));
  return choice;
}
