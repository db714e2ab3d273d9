// Splits long lists into pages.

import { button, make } from "./parts.js";

/** @type {Map<string, number>} The current page of each list; it survives redraws. */
const pages = new Map();

/**
 * @template T
 * @param {string} name What the list contains, such as "nodes". Unique, unless `key` is given.
 * @param {T[]} items
 * @param {number} size Items per page.
 * @param {() => void} redraw Called after the user has turned the page.
 * @param {string} [key]
 * @returns {{shown: T[], controls: HTMLElement[]}} There are no controls if everything fits on one page.
 */
export function paginate(name, items, size, redraw, key = name) {
  const last = Math.max(0, Math.ceil(items.length / size) - 1);
  const page = Math.min(pages.get(key) ?? 0, last);
  pages.set(key, page);
  const shown = items.slice(page * size, (page + 1) * size);
  if (last === 0) return { shown, controls: [] };
  const turn = (label, to) => {
    const control = button(label, () => { pages.set(key, to); redraw(); }, "", `${key} ${label}`);
    control.disabled = to < 0 || to > last;
    control.setAttribute("aria-label", `${label} ${name}`);
    return control;
  };
  const range = make("span", "faint", `${page * size + 1}–${page * size + shown.length} of ${items.length} ${name}`);
  return { shown, controls: [make("p", "tools", turn("Previous", page - 1), turn("Next", page + 1), range)] };
}

/**
 * @param {HTMLInputElement} input A search field.
 * @returns {(text: string) => boolean} Whether a text contains all of the field's words.
 */
export function matcher(input) {
  const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
  return (text) => words.every((word) => text.toLowerCase().includes(word));
}

/**
 * @param {string[]} names
 * @param {number} [limit]
 * @returns {string} The first names, and the number of the others.
 */
export function abridge(names, limit = 8) {
  return names.slice(0, limit).join(", ") + (names.length > limit ? ` and ${names.length - limit} more` : "");
}
