// A package that only tests need. It is not in deno.json, so that a node does not download it.
// deno-lint-ignore-file no-import-prefix

export { astToString, default } from "npm:openapi-typescript@7.13.0";
