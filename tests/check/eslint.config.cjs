// CommonJS, because only require() finds the packages through NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

const webUi = ["crmd/monitoring/src/web/**"];

module.exports = [
  js.configs.recommended,
  { files: webUi, languageOptions: { globals: globals.browser } },
  { ignores: webUi, languageOptions: { globals: globals.node } },
];
