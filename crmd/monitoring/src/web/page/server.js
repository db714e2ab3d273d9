// The daemon at the other end: who is signed in, what it shows, what it does.

const KEY = "rota-key";
const NAME = "rota-name";
const PATIENCE_MS = 4_000;

/** Who is signed in, in this tab; null if nobody is. */
export const me = () => sessionStorage.getItem(NAME);

function headers() {
  const key = sessionStorage.getItem(KEY);
  return key ? { Authorization: `Bearer ${key}` } : {};
}

async function read(answer) {
  const text = await answer.text();
  if (answer.ok) return text;
  // The key has ended, or the daemon was started anew.
  if (answer.status === 401) forget();
  throw Object.assign(new Error(text.trim()), { status: answer.status });
}

function forget() {
  sessionStorage.removeItem(KEY);
  sessionStorage.removeItem(NAME);
}

/** Reads a document. */
export async function get(path) {
  return read(await fetch(path, { headers: headers(), signal: AbortSignal.timeout(PATIENCE_MS) }));
}

/** Has `rota` run: its answer is { good, text, notes }. */
export async function run(command, names = [], plan = false) {
  const body = JSON.stringify({ command, names, plan });
  return JSON.parse(await read(await fetch("command", { method: "POST", headers: headers(), body })));
}

/** Submits a form: its answer is that of `run`, with the command's `arguments`. */
export async function edit(form) {
  return JSON.parse(await read(await fetch("edit", { method: "POST", headers: headers(), body: JSON.stringify(form) })));
}

/** Signs in with what a link of `rota web` ends in. */
export async function signIn(ticket) {
  const { key, name } = JSON.parse(await read(await fetch("session", { method: "POST", body: ticket })));
  sessionStorage.setItem(KEY, key);
  sessionStorage.setItem(NAME, name);
}

export async function signOut() {
  const gone = fetch("session", { method: "DELETE", headers: headers() });
  forget();
  await gone;
}
