// A package that only tests need. It is not in deno.json, so that a node does not download it.
// deno-lint-ignore-file no-import-prefix

export * from "npm:@aws-sdk/client-s3@3.1194.0";
