// What all views are made of. Text only ever becomes text.

export const byId = (id) => document.getElementById(id);

/** An element with a class and children, texts among them. */
export function make(name, kind, ...children) {
  const element = document.createElement(name);
  if (kind) element.className = kind;
  element.append(...children.filter((child) => child !== null && child !== undefined && child !== ""));
  return element;
}

/** A button; `key` finds it again when its surroundings are drawn anew. */
export function button(text, does, kind = "", key = "") {
  const made = make("button", kind, text);
  made.type = "button";
  made.addEventListener("click", does);
  if (key) made.dataset.key = key;
  return made;
}

/** Draws the inside of something anew. Whoever is on one of its buttons stays there. */
export function fill(place, children) {
  const held = place.contains(document.activeElement) ? document.activeElement.dataset.key : null;
  place.replaceChildren(...children);
  if (held) place.querySelector(`[data-key="${CSS.escape(held)}"]`)?.focus({ preventScroll: true });
}

export const clock = (ms) => new Date(ms).toLocaleTimeString([], { hour12: false });

/** A time of day, with the date where that is not today. */
export function moment(ms) {
  const at = new Date(ms);
  const isToday = at.toDateString() === new Date().toDateString();
  const time = make("time", "", isToday ? clock(ms) : at.toLocaleString([], { hour12: false }));
  time.dateTime = time.title = at.toISOString();
  return time;
}

export const count = (number, what) => `${number} ${what}${number === 1 ? "" : "s"}`;

/** A length of time in its two largest units. */
export function length(ms) {
  const units = [["d", 86_400_000], ["h", 3_600_000], ["min", 60_000], ["s", 1_000]];
  const at = units.findIndex(([, unit]) => ms >= unit);
  if (at < 0 || at === 3) return `${(ms / 1_000).toFixed(1)} s`;
  const [[name, unit], [small, smaller]] = [units[at], units[at + 1]];
  return `${Math.floor(ms / unit)} ${name} ${Math.floor((ms % unit) / smaller)} ${small}`;
}

/** A table of cells. Where it is narrow each row is a list, in which cells bring their headings. */
export function table(headings, rows) {
  const head = make("tr", "", ...headings.map((text) => make("th", "", text)));
  const body = rows.map((cells) => make("tr", "", ...cells.map((cell, at) => {
    const made = make("td", "", ...[cell].flat());
    made.dataset.heading = headings[at];
    return made;
  })));
  return make("table", "stacks", make("thead", "", head), make("tbody", "", ...body));
}

export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1);
