// The dialog, and its path for every change: preview, confirm, result.

import { suggestsForce } from "./compat.js";
import { byId, button, make } from "./parts.js";
import { edit, run } from "./server.js";

/** @typedef {{good: boolean, text: string, notes: string, arguments?: string[]}} Answer */

/** Commands that have no preview. */
const WARNINGS = {
  "stonith fence": "This power-cycles the node without a shutdown. Its resources are recovered on other nodes.",
  "stonith confirm": "This tells the cluster that the node is powered off, and starts its resources elsewhere. "
    + "If the node is still running, they run twice and can corrupt data. Check the machine first.",
};

/** Counts the dialog's contents, so that a late reply does not replace newer ones. */
let generation = 0;

/**
 * @param {string} title
 * @param {Node[]} body
 * @param {Node[]} [buttons]
 * @returns {() => boolean} Whether the dialog still shows this content.
 */
export function openDialog(title, body, buttons = []) {
  const dialog = byId("dialog");
  byId("dialog-title").textContent = title;
  byId("dialog-body").replaceChildren(...body);
  byId("dialog-buttons").replaceChildren(...buttons, button("Close", () => dialog.close()));
  if (!dialog.open) dialog.showModal();
  byId("dialog-title").focus();
  dialog.scrollTop = 0;
  const mine = ++generation;
  return () => mine === generation && dialog.open;
}

/**
 * Shows a placeholder while data is loaded, and the error if that fails.
 * @template T
 * @param {string} title
 * @param {() => Promise<T>} load
 * @param {(loaded: T) => void} show
 * @param {Node[]} [buttons] Offered with an error.
 */
export async function loadDialog(title, load, show, buttons = []) {
  const isCurrent = openDialog(title, [make("p", "faint", "Loading …")]);
  try {
    const loaded = await load();
    if (isCurrent()) show(loaded);
  } catch (error) {
    if (isCurrent()) openDialog(title, [make("pre", "bad", error.message)], buttons);
  }
}

/**
 * @param {string[]} words
 * @returns {string} The command as it would be typed into a shell.
 */
function commandLine(words) {
  const quote = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  return ["rota", ...words.filter((word) => word !== "--dry-run").map(quote)].join(" ");
}

/**
 * @param {Answer} answer
 * @returns {HTMLElement[]}
 */
function output({ good, text, notes }) {
  const all = [notes, text].map((part) => part.trim()).filter(Boolean).join("\n");
  const shown = [make("pre", good ? "" : "bad", all || (good ? "Done." : "The command failed."))];
  if (!good && suggestsForce(notes)) shown.push(make("p", "faint", "--force is available only on the command line."));
  return shown;
}

/**
 * @param {Promise<Answer>} request
 * @returns {Promise<Answer>} A network error becomes a failed answer.
 */
const settled = (request) => request.catch((error) => ({ good: false, text: "", notes: error.message }));

/**
 * @param {string} title
 * @param {(isPreview: boolean) => Promise<Answer>} send
 * @param {Node[]} heading Shown above the result.
 * @param {Node[]} back Offered if the change fails.
 */
async function apply(title, send, heading, back) {
  const isCurrent = openDialog(title, [...heading, make("p", "faint", "Applying …")]);
  const answer = await settled(send(false));
  document.dispatchEvent(new Event("configuration-changed"));
  // A failure is shown even if the user has moved on.
  if (isCurrent() || !answer.good) openDialog(title, [...heading, ...output(answer)], answer.good ? [] : back);
}

/**
 * @param {string} title
 * @param {(isPreview: boolean) => Promise<Answer>} send
 * @param {Node[]} back
 */
async function preview(title, send, back) {
  const isCurrent = openDialog(title, [make("p", "faint", "Computing the preview …")]);
  const answer = await settled(send(true));
  if (!isCurrent()) return;
  const heading = answer.arguments ? [make("p", "", make("code", "", commandLine(answer.arguments)))] : [];
  const confirm = answer.good ? [button("Apply", () => apply(title, send, heading, back), "main")] : [];
  openDialog(title, [...heading, ...output(answer)], [...confirm, ...back]);
}

/**
 * Previews a command that takes only names, and runs it after confirmation.
 * @param {string} command
 * @param {string[]} names
 */
export function act(command, names) {
  const title = commandLine([...command.split(" "), ...names]);
  const send = (isPreview) => run(command, names, isPreview);
  if (!WARNINGS[command]) preview(title, send, []);
  else openDialog(title, [make("p", "", WARNINGS[command])], [button("Apply", () => apply(title, send, [], []), "main")]);
}

/**
 * Previews an edit, and applies it after confirmation.
 * @param {string} title
 * @param {{edit: string, names?: string[], values?: string[][]}} request See `web/edits.rs`.
 * @param {() => void} [goBack] Shows the form again.
 */
export function submitEdit(title, request, goBack) {
  preview(title, (plan) => edit({ ...request, plan }), goBack ? [button("Back", goBack)] : []);
}
