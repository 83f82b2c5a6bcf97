// This file uses CommonJS, because only require finds the cached packages through NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  { ignores: ["clients/**/target/"] }, // Maven's output
  js.configs.recommended,
  {
    languageOptions: { ecmaVersion: 2022, globals: globals.browser },
    rules: {
      eqeqeq: "error",
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-shadow": "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-properties": [
        "error",
        { property: "innerHTML", message: "Use textContent, so that names and errors stay text." },
        { property: "insertAdjacentHTML", message: "Use insertAdjacentText." },
      ],
    },
  },
];
