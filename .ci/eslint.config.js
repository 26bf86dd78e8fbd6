// The rules of ".ci/lint javascript".
import { createRequire } from "node:module";

const require = createRequire(new URL("../build/node/", import.meta.url));
const globals = require("globals");
const message = "Log text must never become markup; use dom.js.";

export default [
  require("@eslint/js").configs.recommended,
  { rules: { eqeqeq: "error", "no-eval": "error", "no-var": "error", "prefer-const": "error" } },
  {
    files: ["bk-read/bk-web/page/*.js"],
    languageOptions: { globals: globals.browser },
    rules: {
      "no-restricted-properties": [
        "error",
        ...["innerHTML", "outerHTML", "insertAdjacentHTML", "setHTMLUnsafe", "write"].map((property) => ({ property, message })),
      ],
    },
  },
  // A test also has functions that run in the browser.
  { files: [".ci/*.js", "t/**/*.mjs"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
