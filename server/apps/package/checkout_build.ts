// Builds a checkout's scripts in `built/`. Each is written to a temporary folder and then renamed,
// so an interrupted build leaves no partial script. The next build removes what it left behind.

import { existsSync, readdirSync } from "node:fs";
import { brotliCompressSync, constants } from "node:zlib";
import { basename, dirname, join, relative } from "node:path";
import {
  bundleEntryOf,
  type BundleFile,
  bundleNames,
  libraryEntry,
} from "../../api/app/tab_bundle.ts";
import { parseArguments } from "../launch/deno_program.ts";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import { flushContents } from "../../platform/disk/flush.ts";
import { type BuildName, builtPathOf } from "../../platform/program/built_node.ts";
import { whenReleased } from "../../platform/work/system.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { checkout } from "./bundled_folder.ts";
import { withStableNames } from "./chunk_names.ts";
import { withLazyBuiltins } from "./lazy_builtins.ts";
import { withMergedImports } from "./merged_imports.ts";
import { minify } from "./minify.ts";
import { referenceTexts, withoutTexts } from "./reference_texts.ts";

const builtFolder = join(checkout, "built");
/** The other scripts share one document, so each gets a scope of its own. */
const modules: readonly string[] = ["worker.js", "cipher.js", "edge.js"];
/** The processes and threads that a start waits for. The others run from their sources. */
const serverEntries: readonly string[] = [
  "server/main.ts",
  "server/skyring_main.ts",
  "server/apps/cluster/main.ts",
  "server/apps/cluster/gateway_main.ts",
  "server/apps/gateway/main.ts",
  "server/platform/disk/database_worker.ts",
  "server/platform/disk/reader_worker.ts",
  "server/engine/names/index/index_worker.ts",
];
/** Keeps 1.8 MB of encoding tables out of every node's script. Deno loads them on first use. */
export const serverExternals: readonly string[] = ["--external=jschardet", "--external=iconv-lite"];
/** A build that hangs, for example in a download, must not keep pages waiting indefinitely. */
const buildMsMax = 10 * 60_000;

/** Writes a build into an empty folder. @returns the file or folder to publish */
type Builder = (folder: string, signal: AbortSignal) => Promise<string>;

const builders: Readonly<Record<BuildName, Builder>> = {
  browser: buildBrowserScripts,
  node: buildNode,
  cli: buildCli,
};

/**
 * Runs a build unless it is current. Builds of one checkout run in turn, because the first
 * `deno bundle` on a machine installs esbuild without a lock.
 * @throws if the checkout is read-only, the bundler fails, or the signal aborts
 */
export async function buildIfMissing(name: BuildName, stopped?: AbortSignal): Promise<void> {
  const path = builtPathOf(checkout, name);
  // A checkout that is already built may be read-only.
  if (existsSync(path)) return;
  await Deno.mkdir(builtFolder, { recursive: true });
  using lock = await Deno.open(join(builtFolder, "lock"), { create: true, write: true });
  // Some network file systems have no locks.
  const locking = lock.lock(true).then(() => true, () => false);
  const isLocked = await (stopped ? orAborted(locking, stopped) : locking);
  if (existsSync(path)) return;
  const signal = AbortSignal.any([AbortSignal.timeout(buildMsMax), ...stopped ? [stopped] : []]);
  const target = name === "cli" ? dirname(path) : path;
  const folder = await Deno.makeTempDir({ dir: builtFolder, prefix: "new-" });
  try {
    const built = await builders[name](folder, signal);
    await whenReleased(() => Deno.rename(built, target));
  } finally {
    await removeIfThere(folder, { recursive: true });
  }
  await removeLeftovers({ name, kept: basename(target), isLocked });
  // A node that is the first to parse its script keeps more memory: see parseAhead().
  if (name === "node") await runDeno([...parseArguments, join(path, "main.js")], signal);
}

async function buildBrowserScripts(folder: string, signal: AbortSignal): Promise<string> {
  const entries = bundleNames.map(bundleEntryOf);
  await bundle(folder, ["--platform", "browser", "--minify", ...entries], signal);
  const scripts = bundleNames.map((name) => {
    const subfolder = basename(dirname(bundleEntryOf(name)));
    const text = Deno.readTextFileSync(join(folder, subfolder, name));
    const scoped = modules.includes(name) ? text : `(()=>{${text}\n})();`;
    // The best quality saves 9% and takes seconds. Only the cipher needs it for its size limit.
    return [name, packScript(scoped, name === "cipher.js" ? 11 : 6)] as const;
  });
  const library = await buildLibrary(join(folder, "library"), signal);
  const file: BundleFile = { scripts: Object.fromEntries(scripts), library };
  const path = join(folder, "scripts.json");
  await Deno.writeTextFile(path, JSON.stringify(file));
  await flushContents([path]);
  return path;
}

/** It is split, so that a page loads encryption and seeding only if it uses them. */
async function buildLibrary(folder: string, signal: AbortSignal): Promise<BundleFile["library"]> {
  await bundle(
    folder,
    ["--platform", "browser", "--minify", "--code-splitting", libraryEntry],
    signal,
  );
  const texts = referenceTexts(join(checkout, "shared/api"));
  const files = readdirSync(folder).map((name) =>
    [name, withoutTexts(Deno.readTextFileSync(join(folder, name)), texts)] as const
  );
  const renamed = [...withStableNames(new Map(files))];
  return Object.fromEntries(renamed.map(([name, text]) => [name, packScript(text, 6)]));
}

function packScript(text: string, quality: number): string {
  const params = { [constants.BROTLI_PARAM_QUALITY]: quality };
  return brotliCompressSync(text, { params }).toString("base64");
}

function buildNode(parent: string, signal: AbortSignal): Promise<string> {
  return buildScripts(parent, { args: [...serverExternals, ...serverEntries], signal });
}

/** The client is split into several files, so that common commands do not load all the others. */
function buildCli(parent: string, signal: AbortSignal): Promise<string> {
  const args = ["--code-splitting", "server/apps/cli/main.ts"];
  return buildScripts(parent, { args, signal, adapt: withLazyBuiltins });
}

/** @returns a new folder in `parent`. Its scripts work once it has moved to `built/`. */
async function buildScripts(
  parent: string,
  { args, signal, adapt = (script) => script }: {
    readonly args: readonly string[];
    readonly signal: AbortSignal;
    readonly adapt?: (script: string) => string;
  },
): Promise<string> {
  const folder = join(parent, "scripts");
  await bundle(folder, ["--platform", "deno", ...args], signal);
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".js"));
  for (const name of names) {
    const toCheckout = relative(dirname(join(parent, name)), checkout).replaceAll("\\", "/");
    const script = withSourceUrls(await Deno.readTextFile(join(folder, name)), toCheckout);
    await Deno.writeTextFile(join(folder, name), minify(withMergedImports(adapt(script))));
  }
  await flushContents(names.map((name) => join(folder, name)));
  return folder;
}

/** Gives each module the URL of its source, from which it finds its workers and files. */
function withSourceUrls(script: string, toCheckout: string): string {
  return script.split(/^(?=\/\/ \S+$)/m).map((module) => {
    const source = /^\/\/ ((?:server|shared|web)\/\S+)/.exec(module)?.[1];
    const url = `new URL("${toCheckout}/${source}", import.meta.url).href`;
    return source === undefined ? module : module.replaceAll("import.meta.url", url);
  }).join("");
}

/** Removes the earlier builds of this name, and the files of builds that were killed. */
async function removeLeftovers(
  { name, kept, isLocked }: {
    readonly name: BuildName;
    readonly kept: string;
    readonly isLocked: boolean;
  },
): Promise<void> {
  for (const { name: entry } of [...Deno.readDirSync(builtFolder)]) {
    const path = join(builtFolder, entry);
    const changedAt = await Deno.stat(path).then(({ mtime }) => mtime?.getTime(), () => undefined);
    const isAbandoned = Date.now() - (changedAt ?? 0) > 2 * buildMsMax;
    const isEarlier = entry !== kept && new RegExp(`^${name}-[0-9a-f]{16}\\b`).test(entry);
    const isLeftover = isEarlier ||
      entry.startsWith("new-") && (isLocked || isAbandoned) ||
      entry.startsWith("pending-") && isAbandoned;
    if (isLeftover) await removeIfThere(path, { recursive: true });
  }
}

function bundle(folder: string, args: readonly string[], signal: AbortSignal): Promise<void> {
  return runDeno(["bundle", "--quiet", "--outdir", folder, ...args], signal);
}

async function runDeno(args: string[], signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const streams = { stdin: "null", stdout: "null", stderr: "piped" } as const;
  const command = new Deno.Command(Deno.execPath(), { args, cwd: checkout, signal, ...streams });
  const ended = await command.output();
  signal.throwIfAborted();
  if (ended.success) return;
  // A bundler that the system kills for lack of memory prints nothing.
  const status = `deno ${args[0]} ended with ${ended.signal ?? `exit code ${ended.code}`}`;
  throw new Error(new TextDecoder().decode(ended.stderr).trim() || status);
}
