// The packed library in a project of Node.js, as users install it: without a network, with its
// types, and with all tests of the client.

import assert from "node:assert/strict";
import { join } from "node:path";
import ts from "../packages/typescript.ts";
import { clientExports } from "../../server/apps/package/client_folder.ts";
import { builtPackage } from "../e2e/built_command.ts";
import { checkout } from "../e2e/node_child.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { tempFolder } from "../temp_folder.ts";
import { run, withClientCases } from "./client_package.ts";
import { withClientServer } from "./client_server.ts";

/** Runs all cases, and notes the methods that none of them calls. */
const script = `
import * as lib from "skyring/client";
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
import { type FileInfo, openLink, SkyringClient, SkyringError } from "skyring/client";
const skyring = new SkyringClient(["http://a", "http://b"], { token: "t" });
const stored: FileInfo = await skyring.files.put("name", "text", { onlyIf: "absent" });
try {
  for await (const { kind } of skyring.events()) if (kind === "file") break;
} catch (error) {
  if (error instanceof SkyringError && error.code === "not_found") console.log(stored.cid);
}
// @ts-expect-error: the type of a result comes from its schema
const share: string = (await skyring.nodes.status()).share;
// @ts-expect-error: progress is in numbers
await openLink("http://a/s/b/c", { seed: true, onProgress: ({ done }) => done.length });
// @ts-expect-error: a name is a text
await skyring.files.get(7);
`;

Deno.test({
  ...needing(["node", "npm"], "the packed client works in Node.js, with types"),
  fn: () =>
    withClientCases(async (folder) => {
      await Deno.writeTextFile(join(folder, "package.json"), '{"type":"module"}');
      // npm would also download the package's copy of Deno.
      const packed = await run(folder, ["pack", builtPackage(), "--silent"], "npm");
      await Deno.mkdir(join(folder, "node_modules"));
      await run(folder, ["xzf", packed.trim()], "tar");
      await Deno.rename(join(folder, "package"), join(folder, "node_modules/skyring"));
      await Deno.writeTextFile(join(folder, "run.js"), script);
      await Deno.writeTextFile(join(folder, "typed.ts"), typed);
      assert.deepEqual(typeErrors(join(folder, "typed.ts")), []);
      await Deno.writeTextFile(join(folder, "keys.js"), printExports("skyring/client"));
      assert.match(await run(folder, ["run", "--no-lock", "keys.js"]), /SkyringClient.*openLink/);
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

Deno.test({
  ...needing(["node", "npm"], "skyring-client has the files of skyring/client"),
  async fn() {
    await using temp = await tempFolder();
    const [folder, own] = [temp.path, join(temp.path, "client")];
    await run(checkout, ["task", "--quiet", "client", own]);
    const packed = await run(folder, ["pack", own, "--silent"], "npm");
    await Deno.writeTextFile(join(folder, "package.json"), '{"type":"module"}');
    const flags = ["--offline", "--no-audit", "--no-fund", "--silent"];
    await run(folder, ["install", ...flags, `./${packed.trim()}`], "npm");
    await Deno.writeTextFile(join(folder, "keys.js"), printExports("skyring-client"));
    assert.match(await run(folder, ["keys.js"], "node"), /SkyringClient.*openLink/);
    const inPackage = join(builtPackage(), "client");
    await run(
      folder,
      ["-r", "-x", "package.json", "node_modules/skyring-client", inPackage],
      "diff",
    );
    const exportsOf = (parent: string) =>
      JSON.parse(Deno.readTextFileSync(join(parent, "package.json"))).exports;
    assert.deepEqual(exportsOf(own), clientExports("."));
    // After an installation from a git URL, npm builds the package in that folder.
    assert.deepEqual(exportsOf(checkout)["./client"], clientExports("./built/skyring/client"));
  },
});

function printExports(module: string): string {
  return `import * as lib from "${module}"; console.log(Object.keys(lib).join());`;
}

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
