// Asks this node again and again, and shows what has changed.

import { byId, button, clock, fill } from "./parts.js";
import { showService } from "./acts.js";
import { drawConfig, showConfig } from "./config.js";
import { showForecast } from "./forecast.js";
import { showGrid } from "./grid.js";
import { showImpact } from "./impact.js";
import { currentReport, storeStatus } from "./store.js";
import { showNow, showVerdict } from "./now.js";
import { showAvailability, showChanges, showFenced, tryDevices } from "./past.js";
import { get, me, signIn, signOut } from "./server.js";
import { askForToken } from "./sign-in.js";
import { drawTimeline, showTimeline } from "./timeline.js";

const EVERY_MS = 1_000;
/** The daemon simulates each node's loss again whenever the cluster has changed. */
const FORECAST_EVERY_MS = 5_000;
const VIEWS = ["now", "timeline", "fencing", "changes", "availability", "grid", "configuration"];
/** What a link of `rota web` ends in is longer than any name of a view. */
const TICKET_LENGTH = 43;

let report = null;
let forecast = null;
let answered = Date.now();
/** Why there was no response since; null while there are some. */
let silence = null;

const judge = () => report && showVerdict(report, silence && { ms: Date.now() - answered, why: silence }, forecast);

function show() {
  if (!report) return;
  document.title = `${report.cluster} · Rota`;
  byId("cluster").textContent = report.cluster;
  judge();
  showImpact(report.impact);
  showNow(report);
  if (!byId("view-grid").hidden) showGrid(report);
  showFenced(report);
}

function showMe() {
  const leave = button("Sign out", async () => { await signOut(); showMe(); open(); }, "link", "sign out");
  const hint = report ? "Read-only. Run 'rota web' to sign in. " : "";
  const token = button("Use a token …", () => askForToken(() => { showMe(); open(); }), "link", "token");
  fill(byId("me"), me() ? [`${me()} · `, leave] : [hint, token]);
}

/** Asks again and again, and uses what has changed. */
function follow(path, use, failed, everyMs = EVERY_MS) {
  let before = null;
  const ask = async () => {
    try {
      const text = await get(path);
      if (text !== before) use(JSON.parse(text));
      before = text;
      failed(null);
    } catch (error) {
      before = null;
      failed(error);
    }
    setTimeout(ask, everyMs);
  };
  ask();
}

function noteAnswer(error) {
  const wasSilent = silence !== null;
  // What a browser says of a host that is gone is about itself.
  silence = error && (error.status ? error.message : "the daemon does not answer");
  if (!error) answered = Date.now();
  if (error || wasSilent) judge();
  const from = report ? `Reported by ${report.via} at ${clock(answered)}` : "";
  const since = report ? `${from} – no answer since (${error?.message})` : error?.message;
  byId("seen").textContent = error ? since : from;
  byId("seen").className = error ? "bad" : "";
  if (error?.status === 401) showMe();
}

function noteForecast(next) {
  forecast = next;
  showForecast(forecast);
  judge();
}

/** Shows the view that the address names. */
function open() {
  const name = VIEWS.find((view) => location.hash === `#${view}`) ?? VIEWS[0];
  for (const view of VIEWS) byId(`view-${view}`).hidden = view !== name;
  for (const tab of byId("tabs").children) {
    if (tab.hash === `#${name}`) tab.setAttribute("aria-current", "page");
    else tab.removeAttribute("aria-current");
  }
  byId("try").hidden = !me();
  if (name === "availability") showAvailability();
  show();
  reload();
}

/** Reads again what a change of the configuration outdates. */
function reload() {
  if (!byId("view-changes").hidden) showChanges();
  if (!byId("view-configuration").hidden) showConfig((id) => showService(currentReport(), id));
}

let lastChange;

function noteEvents(events) {
  showTimeline(events);
  const change = events.findLast((event) => event.administrative)?.number ?? lastChange;
  if (change !== lastChange) reload();
  lastChange = change;
}

/** Somebody who comes by a link of `rota web` signs in by it; it does not stay in the address. */
async function enter() {
  const ticket = location.hash.slice(1);
  if (ticket.length !== TICKET_LENGTH) return;
  history.replaceState(null, "", "#now");
  try {
    await signIn(ticket);
  } catch (error) {
    byId("seen").textContent = error.message;
  }
}

function keys(event) {
  const isTyping = event.target.matches("input, select, textarea") || byId("dialog").open;
  if (isTyping || event.ctrlKey || event.altKey || event.metaKey) return;
  const view = VIEWS[Number(event.key) - 1];
  if (view) location.hash = view;
  if (event.key !== "/") return;
  event.preventDefault();
  location.hash = "now";
  byId("filter").focus();
}

await enter();
showMe();
open();
follow("status.json", (next) => {
  const isFirst = !report;
  report = storeStatus(next);
  if (isFirst) showMe();
  show();
}, noteAnswer);
follow("events.json", noteEvents, () => {});
follow("forecast.json", noteForecast, (error) => error && noteForecast(null), FORECAST_EVERY_MS);
for (const id of ["filter", "node-filter", "all-nodes", "grid-resources", "grid-nodes"]) byId(id).addEventListener("input", show);
for (const id of ["event-filter", "event-scope"]) byId(id).addEventListener("input", drawTimeline);
byId("config-filter").addEventListener("input", drawConfig);
document.addEventListener("configuration-changed", reload);
byId("trouble").addEventListener("change", show);
byId("try").addEventListener("click", tryDevices);
window.addEventListener("hashchange", async () => { await enter(); showMe(); open(); });
document.addEventListener("keydown", keys);
