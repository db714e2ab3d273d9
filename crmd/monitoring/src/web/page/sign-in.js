// Signing in with an API token, which is valid on every node and across restarts of the daemon.

import { loadDialog } from "./command.js";
import { openForm, textField } from "./forms.js";
import { byId } from "./parts.js";
import { signIn } from "./server.js";

/** @param {() => void} onSignedIn */
export function askForToken(onSignedIn) {
  const title = "Sign in with a token";
  const token = textField("Token", { required: true, help: "'rota api token create NAME' prints one." });
  token.input.type = "password";
  const finish = () => {
    byId("dialog").close();
    onSignedIn();
  };
  openForm(title, [token.element], () => loadDialog(title, () => signIn(token.input.value.trim()), finish), "Sign in");
}
