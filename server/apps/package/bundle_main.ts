// Makes the scripts of the tab and of the node (`built/`), when one of their sources has changed.
// Tasks that need them run this first, because a node may run no other program. It may fail
// without a network at the first time, or in a checkout that may not be written. Then it says so,
// and the node runs from its sources, without the tab's page.

import "./deno_check_main.ts";
import { existsSync } from "node:fs";
import { brotliCompressSync, constants } from "node:zlib";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { messageOf } from "../../../shared/base/errors.ts";
import { toString } from "uint8arrays/to-string";
import {
  bundleEntryOf,
  type BundleFile,
  bundleNames,
  bundlePath,
  readBundleFile,
} from "../../api/app/tab_bundle.ts";
import { parseArguments } from "../launch/deno_program.ts";
import { builtNodeOf, stampOf } from "../../platform/program/built_node.ts";
import { minify } from "./minify.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
/** The other scripts share one document, so each gets a scope of its own. */
const modules: readonly string[] = ["worker.js", "cipher.js", "edge.js"];
const stamp: string = stampOf(root, ["shared", "web"]);
const nodePath: string = builtNodeOf(root);

await buildOnce(() => stamp === readBundleFile()?.stamp, makeTabScripts).catch((error) => {
  console.error(`Cannot build the browser scripts: ${messageOf(error)}`);
  console.error("The node will run, but browser tabs cannot seed.");
});
// Without it a node only starts more slowly, so logs are spared the message.
await buildOnce(() => existsSync(nodePath), () => makeNodeScript(nodePath)).catch((error) => {
  if (!Deno.stderr.isTerminal()) return;
  console.error(
    `Cannot build the node's script, so the node will start more slowly: ${messageOf(error)}`,
  );
});

/**
 * Runs one build at a time in this checkout. The first `deno bundle` on a machine installs esbuild
 * without a lock, so a concurrent one can find it half written.
 */
async function buildOnce(isBuilt: () => boolean, build: () => Promise<void>): Promise<void> {
  // A checkout that is already built may be read-only.
  if (isBuilt()) return;
  await Deno.mkdir(join(root, "built"), { recursive: true });
  using lock = await Deno.open(join(root, "built", "lock"), { create: true, write: true });
  await lock.lock(true).catch(() => undefined); // Some network file systems have no locks.
  if (!isBuilt()) await build();
}

async function makeTabScripts(): Promise<void> {
  const entries = bundleNames.map(bundleEntryOf);
  await make(bundlePath, ["--platform", "browser", "--minify", ...entries], (folder) => {
    const scripts = bundleNames.map((name) => {
      const subfolder = basename(dirname(bundleEntryOf(name)));
      const text = Deno.readTextFileSync(join(folder, subfolder, name));
      const scoped = modules.includes(name) ? text : `(()=>{${text}\n})();`;
      // The best quality saves 9% and takes seconds. Only the cipher needs it for its size limit.
      const params = { [constants.BROTLI_PARAM_QUALITY]: name === "cipher.js" ? 11 : 6 };
      const packed = brotliCompressSync(scoped, { params });
      return [name, toString(packed, "base64")] as const;
    });
    const made: BundleFile = { stamp, scripts: Object.fromEntries(scripts) };
    return JSON.stringify(made);
  });
}

async function makeNodeScript(path: string): Promise<void> {
  if (Deno.stderr.isTerminal()) console.error("Building Skyring from this checkout ...");
  await make(path, ["--platform", "deno", "server/main.ts"], (folder) => {
    return minify(withOwnPlaces(Deno.readTextFileSync(join(folder, "main.js"))));
  });
  // As parseAhead(), which needs permissions that this task does not have.
  await runDeno([...parseArguments, path]);
  for (const { name } of Deno.readDirSync(dirname(path))) {
    const isEarlier = /^node-\w+\.js$/.test(name) && name !== basename(path);
    if (isEarlier) await Deno.remove(join(dirname(path), name));
  }
}

/** Lets each module find its workers and files from the place of its source, which a line names. */
function withOwnPlaces(script: string): string {
  return script.split(/^(?=\/\/ \S+$)/m).map((module) => {
    const source = /^\/\/ ((?:server|shared|web)\/\S+)/.exec(module)?.[1];
    const place = `new URL("../${source}", import.meta.url).href`;
    return source === undefined ? module : module.replaceAll("import.meta.url", place);
  }).join("");
}

/** Bundles beside, then puts one file in the old one's place: who reads gets all old or all new. */
async function make(
  path: string,
  args: readonly string[],
  textOf: (folder: string) => string,
): Promise<void> {
  const fresh = await Deno.makeTempDir({ dir: dirname(path), prefix: "new-" });
  try {
    await runDeno(["bundle", "--quiet", "--outdir", fresh, ...args]);
    const written = join(fresh, "whole");
    await Deno.writeTextFile(written, textOf(fresh));
    await Deno.rename(written, path);
  } finally {
    await Deno.remove(fresh, { recursive: true });
  }
}

async function runDeno(args: string[]): Promise<void> {
  const streams = { stdin: "null", stdout: "null", stderr: "piped" } as const;
  const { code, stderr } = await new Deno.Command("deno", { args, cwd: root, ...streams }).output();
  if (code !== 0) throw new Error(new TextDecoder().decode(stderr).trim());
}
