// The packed library in a project of Node.js, as users install it: without a network, with its
// types, and with all tests of the client.

import assert from "node:assert/strict";
import { join } from "node:path";
import ts from "../packages/typescript.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { run, withClientPackage } from "./client_package.ts";
import { withClientServer } from "./client_server.ts";

/** Runs all cases, and notes the methods that none of them calls. */
const script = `
import * as lib from "skyring-client";
import { runCases } from "./cases.js";
const [url, token] = process.argv.slice(2);
const client = new lib.SkyringClient(url);
const uncalled = new Set();
const { files, keys, sets, nodes } = client;
for (const part of [client, files, files.trash, files.undo, keys, sets, nodes]) {
  const methods = Object.getPrototypeOf(part);
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(methods))) {
    if (name === "constructor" || typeof value !== "function") continue;
    const label = part.constructor.name + "." + name;
    uncalled.add(label);
    methods[name] = function (...given) {
      uncalled.delete(label);
      return value.apply(this, given);
    };
  }
}
const results = await runCases({ lib, url, token });
const store = lib.fileStore("roots.json");
await store.set("a", { size: 1, root: "0x" });
const stored = await lib.fileStore("roots.json").get("a");
await store.delete("a");
console.log(JSON.stringify({ results, uncalled: [...uncalled], stored }));
`;

interface Ran {
  readonly results: readonly (readonly [name: string, failure: string])[];
  readonly uncalled: readonly string[];
  readonly stored: unknown;
}

/** What a typed program does with the library. */
const typed = `
import { type FileInfo, SkyringClient, SkyringError } from "skyring-client";
const skyring = new SkyringClient(["http://a", "http://b"], { token: "t" });
const stored: FileInfo = await skyring.files.put("name", "text", { onlyIf: "absent" });
try {
  for await (const { kind } of skyring.events()) if (kind === "file") break;
} catch (error) {
  if (error instanceof SkyringError && error.code === "not_found") console.log(stored.cid);
}
// @ts-expect-error: the type of a result comes from its schema
const share: string = (await skyring.nodes.status()).share;
// @ts-expect-error: a name is a text
await skyring.files.get(7);
`;

Deno.test({
  ...needing(["node", "npm"], "the packed client works in Node.js, with types"),
  fn: () =>
    withClientPackage(async (folder) => {
      await Deno.writeTextFile(join(folder, "package.json"), '{"type":"module"}');
      const [packed = ""] = (await run(folder, ["pack", "./client", "--silent"], "npm")).split(
        "\n",
      );
      const flags = ["--offline", "--no-audit", "--no-fund", "--silent"];
      await run(folder, ["install", ...flags, `./${packed}`], "npm");
      await Deno.writeTextFile(join(folder, "run.js"), script);
      await Deno.writeTextFile(join(folder, "typed.ts"), typed);
      assert.deepEqual(typeErrors(join(folder, "typed.ts")), []);
      await withClientServer(async (url) => {
        const { results, uncalled, stored }: Ran = JSON.parse(
          await run(folder, ["run.js", url, testToken], "node"),
        );
        assert.ok(results.length > 5);
        assert.deepEqual(results.filter(([, failure]) => failure !== ""), []);
        assert.deepEqual(uncalled, [], "each method needs a case that runs in Node.js");
        assert.deepEqual(stored, { size: 1, root: "0x" });
      });
    }),
});

function typeErrors(path: string): string[] {
  const program = ts.createProgram([path], {
    strict: true,
    noEmit: true,
    types: [],
    lib: ["lib.esnext.d.ts", "lib.dom.d.ts"],
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.NodeNext,
  });
  return ts.getPreEmitDiagnostics(program)
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"));
}
