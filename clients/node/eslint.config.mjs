import js from "@eslint/js";

const globals = ["AbortSignal", "Buffer", "URL", "console", "performance", "process"];
const ofBrowsers = ["document", "fetch", "history", "location", "setTimeout", "window"];
const declare = (names) => ({ globals: Object.fromEntries(names.map((name) => [name, "readonly"])) });

export default [
  js.configs.recommended,
  { languageOptions: declare(globals) },
  { files: ["**/src/main/resources/**/*.js"], languageOptions: declare(ofBrowsers) },
];
