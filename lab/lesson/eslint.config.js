/* tools/lint runs eslint in this folder. TypeScript, not eslint, checks that names are defined. */
import { createRequire } from "node:module";

const require = createRequire(new URL("../../build/lesson/", import.meta.url));

export default [
  require("@eslint/js").configs.recommended,
  {
    rules: {
      curly: "error",
      eqeqeq: "error",
      "no-nested-ternary": "error",
      "no-undef": "off",
      "no-unused-vars": ["error", { argsIgnorePattern: "^_" }],
      "no-var": "error",
      "prefer-const": "error",
    },
  },
];
