import js from "@eslint/js";

export default [
  js.configs.recommended,
  // The type checker reports undefined names, and it knows the browser's globals.
  { rules: { "no-undef": "off", "no-shadow": "error", "prefer-const": "error" } },
];
