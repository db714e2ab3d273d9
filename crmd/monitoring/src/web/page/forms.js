// Form fields, generated from descriptions of options.

import { openDialog } from "./command.js";
import { button, make } from "./parts.js";

/**
 * @typedef {import("./store.js").Option} Option
 * @typedef {{element: HTMLElement, input: HTMLInputElement | HTMLSelectElement}} Field
 */

/** What `rota config` prints in place of a secret. */
const REDACTED = "********";

let lastId = 0;

/**
 * @param {string} label
 * @param {HTMLInputElement | HTMLSelectElement} input
 * @param {string} help
 * @returns {Field}
 */
function field(label, input, help) {
  input.id = `field-${++lastId}`;
  const caption = make("label", "", label);
  caption.htmlFor = input.id;
  const hint = make("small", "", help);
  hint.id = `${input.id}-help`;
  input.setAttribute("aria-describedby", hint.id);
  return { element: make("div", "field", caption, input, hint), input };
}

/**
 * @param {string} label
 * @param {{value?: string, help?: string, required?: boolean, suggestions?: string[]}} [settings]
 * @returns {Field}
 */
export function textField(label, { value = "", help = "", required = false, suggestions = [] } = {}) {
  const input = Object.assign(make("input"), { value, required, autocomplete: "off", spellcheck: false });
  input.setAttribute("autocapitalize", "none");
  const made = field(label, input, help);
  if (suggestions.length > 0) {
    const list = make("datalist", "", ...suggestions.map((text) => new Option(text, text)));
    list.id = `${input.id}-list`;
    input.setAttribute("list", list.id);
    made.element.append(list);
  }
  return made;
}

/**
 * @param {string} label
 * @param {(string | [string, string])[]} choices Values, or pairs of a value and its label.
 * @param {{value?: string, help?: string}} [settings]
 * @returns {Field}
 */
export function choiceField(label, choices, { value, help = "" } = {}) {
  const pairs = choices.map((choice) => (Array.isArray(choice) ? choice : [choice, choice]));
  const select = make("select", "", ...pairs.map(([key, text]) => new Option(text, key)));
  if (value !== undefined) select.value = value;
  return field(label, select, help);
}

/**
 * A secret is never sent to the browser, so an empty field means "unchanged" and removal has its own checkbox.
 * @param {Option} option
 * @param {string} help
 * @param {boolean} isSet
 * @returns {{element: HTMLElement, changes: () => string[][]}}
 */
function secretField({ name }, help, isSet) {
  const { element, input } = textField(name, { help });
  Object.assign(input, { type: "password", autocomplete: "new-password", placeholder: isSet ? "unchanged" : "" });
  const remove = Object.assign(make("input"), { type: "checkbox" });
  if (isSet) element.append(make("label", "remove", remove, " Remove the stored value"));
  return { element, changes: () => (input.value || remove.checked ? [[name, input.value]] : []) };
}

/**
 * @param {Option} option
 * @param {string | undefined} value
 * @returns {{element: HTMLElement, changes: () => string[][]}}
 */
function optionField(option, value) {
  const marks = [option.required && !option.deprecated && "Required.", option.deprecated && "Deprecated."];
  const help = [...marks, option.description].filter(Boolean).join(" ");
  if (option.secret || value === REDACTED) return secretField(option, help, value !== undefined);
  const unset = option.default ? `default: ${option.default}` : "";
  const choices = [...new Set([...(option.choices ?? []), ...(value ? [value] : [])])];
  const { element, input } = option.choices?.length
    ? choiceField(option.name, [["", `(${unset || "not set"})`], ...choices], { value: value ?? "", help })
    : textField(option.name, { value, help });
  input.placeholder = unset;
  // The browser drops line breaks from a value, which must not count as an edit.
  const initial = input.value;
  return { element, changes: () => (input.value === initial ? [] : [[option.name, input.value]]) };
}

/** @returns {{element: HTMLElement, changes: () => string[][]}} Fields for a name that no description lists. */
function newPairField() {
  const [name, value] = [textField("New name"), textField("New value")];
  value.input.addEventListener("input", () => { name.input.required = value.input.value !== ""; });
  return {
    element: make("div", "pair", name.element, value.element),
    changes: () => (name.input.value.trim() ? [[name.input.value.trim(), value.input.value]] : []),
  };
}

/**
 * A field for each option and each current value. Options that are neither set nor required are folded away.
 * @param {Option[]} options
 * @param {Map<string, string>} values
 * @param {{allowsOthers?: boolean, prominent?: string[]}} [settings] `prominent` names are never folded away.
 * @returns {{elements: HTMLElement[], changes: () => string[][]}} `changes` has only what the user has edited.
 */
export function optionFields(options, values, { allowsOthers = false, prominent = [] } = {}) {
  const described = options.map((option) =>
    ({ ...option, name: option.aliases?.find((alias) => values.has(alias)) ?? option.name }));
  const others = [...values.keys()].filter((name) => !described.some((option) => option.name === name));
  const all = [...described, ...others.map((name) => ({ name }))];
  const isShown = ({ name, required, deprecated }) =>
    values.has(name) || prominent.includes(name) || (!deprecated && (required || all.length <= 6));
  const fields = (list) => list.map((option) => optionField(option, values.get(option.name)));
  const [shown, folded] = [fields(all.filter(isShown)), fields(all.filter((option) => !isShown(option)))];
  if (allowsOthers) shown.push(newPairField());
  const elements = shown.map(({ element }) => element);
  if (folded.length > 0) {
    const summary = make("summary", "", `More options (${folded.length})`);
    elements.push(make("details", "", summary, ...folded.map(({ element }) => element)));
  }
  return { elements, changes: () => [...shown, ...folded].flatMap(({ changes }) => changes()) };
}

/**
 * Shows a form in the dialog.
 * @param {string} title
 * @param {Node[]} elements
 * @param {(goBack: () => void) => string | void} submit May return a problem to show. `goBack` restores the form with
 *   the user's input.
 * @param {string} [label] Of the submit button.
 */
export function openForm(title, elements, submit, label = "Preview") {
  const problem = make("p", "bad");
  problem.setAttribute("role", "alert");
  // Enter submits a form only if it contains a submit button.
  const form = make("form", "", ...elements, problem, Object.assign(make("input"), { type: "submit", hidden: true }));
  const show = () => openDialog(title, [form], [button(label, () => form.requestSubmit(), "main")]);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const message = submit(show);
    problem.textContent = typeof message === "string" ? message : "";
    if (problem.textContent) problem.scrollIntoView({ block: "center" });
  });
  show();
}
