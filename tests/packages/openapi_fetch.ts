// A package that only tests need. It is not in deno.json, so that a node does not download it.
// deno-lint-ignore-file no-import-prefix

export { default } from "npm:openapi-fetch@0.17.0";

/** Where the package's code is, for a compiler that reads its types. */
export const entryUrl: string = import.meta.resolve("npm:openapi-fetch@0.17.0");
