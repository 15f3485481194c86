// A package that only tests need. Later versions send a WebDriver command for colour schemes that
// Debian's Firefox ESR 153 does not know.
// deno-lint-ignore-file no-import-prefix

export { firefox } from "npm:playwright-core@1.64.1";
