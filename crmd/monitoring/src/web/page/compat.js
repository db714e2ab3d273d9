// Reads what the released JSON formats state only as text. The results affect only the display.

/**
 * Finds the failure that a problem describes, and the text before and after its time.
 * @template {{key: string, node: string}} Failure
 * @param {string} text
 * @param {Failure[]} failures
 * @returns {{failure: Failure | undefined, parts: string[] | null}}
 */
export function splitFailureText(text, failures) {
  const failure = failures.find(({ key, node }) => text.startsWith(`${key} on ${node} failed, `));
  return { failure, parts: failure ? /^(.*? failed, ).*?(: exit code .*)$/s.exec(text) : null };
}

/**
 * @param {string} stderr
 * @returns {boolean}
 */
export function suggestsForce(stderr) {
  return stderr.includes("--force");
}
