// The browser scripts, read once from one file, so that page, worker and cipher always come from
// one build. In a checkout, the launcher may still be building that file when the node starts.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { builtPathOf } from "../../platform/program/built_node.ts";
import { isCheckout, programFolder } from "../../platform/program/program.ts";

/** The name of the file in a package. */
export const packagedBundleName = "tab_bundle.json";
/** The folder in `web/` of each script's source. */
const folders = {
  "dashboard.js": "dashboard",
  "login.js": "dashboard",
  "link.js": "dashboard",
  "link_upload.js": "dashboard",
  "page.js": "tab",
  "worker.js": "tab",
  "cipher.js": "tab",
  "decrypt.js": "tab",
  "check.js": "tab",
  "crowd.js": "crowd",
  "offline.js": "offline",
  "service_worker.js": "offline",
  "edge.js": "edge",
} as const;
export type BundleName = keyof typeof folders;
export const bundleNames = Object.keys(folders) as readonly BundleName[];

/** The source of a script, from the root of the checkout. */
export function bundleEntryOf(name: BundleName): string {
  return `web/${folders[name]}/${name.replace(/\.js$/, ".ts")}`;
}

/** The source of the client library, and the name of its main script. */
export const libraryEntry = "web/library/skyring.ts";
export const libraryName = "skyring.js";

export const decryptPath = "/static/decrypt.js";
export const offlinePath = "/static/offline.js";

/** The file: each script in brotli and base64. */
export interface BundleFile {
  readonly scripts: Readonly<Record<string, string>>;
  /** The files of the client library. */
  readonly library: Readonly<Record<string, string>>;
}

/** A script, and its compressed form. */
export interface TabScript {
  readonly plain: Uint8Array;
  readonly brotli: Uint8Array;
  /** The start of a SHA-256 of `brotli`, in hexadecimal: the version in its address. */
  readonly hash: string;
}

export type TabBundle = ReadonlyMap<BundleName | `library/${string}`, TabScript>;

const scriptsShape = v.record(v.string(), v.string());
const fileShape = v.object({ scripts: scriptsShape, library: scriptsShape });
const buildPollMs = 50;
// Both are set at the start. Sources that change later have another stamp, and their build
// deletes this one.
const bundlePath = findBundlePath();
let read: TabBundle | undefined = readBundleFile();
let building: Promise<void> | undefined;

/** The scripts; undefined if they have not been built from this node's sources. @throws never */
export function readTabBundle(): TabBundle | undefined {
  return read ??= readBundleFile();
}

/** One script. @throws {SkyringError} not_found */
export function requireScript(name: Parameters<TabBundle["get"]>[0]): TabScript {
  const script = readTabBundle()?.get(name);
  if (script !== undefined) return script;
  const text = canSeed()
    ? "Cannot find that script: if the pool was upgraded, reload the page"
    : "Cannot find the browser scripts: they were not built when this node started";
  throw new SkyringError("not_found", text);
}

/** Treats the scripts as pending until they exist, or the launcher has removed `marker`. */
export function followBuild(marker: string | undefined): void {
  if (marker === undefined || read !== undefined) return;
  const poll = async () => {
    while (existsSync(marker) && readTabBundle() === undefined) await waitFor(buildPollMs);
    readTabBundle();
  };
  building = poll().finally(() => building = undefined);
}

/** Resolves when the running build has succeeded or failed; undefined if none is running. */
export function pendingBuild(): Promise<void> | undefined {
  return building;
}

function findBundlePath(): string | undefined {
  try {
    return isCheckout
      ? builtPathOf(programFolder, "browser")
      : join(programFolder, packagedBundleName);
  } catch {
    return undefined; // an edge node may read no files
  }
}

function readBundleFile(): TabBundle | undefined {
  try {
    if (bundlePath === undefined || !existsSync(bundlePath)) return undefined;
    const { scripts, library } = v.parse(fileShape, JSON.parse(readFileSync(bundlePath, "utf8")));
    return new Map([
      ...bundleNames.map((name) => [name, scriptOf(v.parse(v.string(), scripts[name]))] as const),
      ...Object.entries(library).map(([name, text]) =>
        [`library/${name}`, scriptOf(text)] as const
      ),
    ]);
  } catch {
    return undefined; // the dashboard reports that the scripts are missing
  }
}

/** Most nodes never serve the large scripts, so each is decompressed on first use. */
function scriptOf(packed: string): TabScript {
  const brotli = Buffer.from(packed, "base64");
  let plain: Uint8Array | undefined;
  return {
    brotli,
    hash: createHash("sha256").update(brotli).digest("hex").slice(0, 16),
    get plain(): Uint8Array {
      return plain ??= brotliDecompressSync(brotli);
    },
  };
}

/** The address of the script that decrypts files; null when nobody made it. @throws never */
export function decryptAddress(): string | null {
  const hash = readTabBundle()?.get("decrypt.js")?.hash;
  return hash === undefined ? null : `${decryptPath}?v=${hash}`;
}

/** The address of the script for offline files; undefined if it has not been built. */
export function offlineAddress(): string | undefined {
  const hash = readTabBundle()?.get("offline.js")?.hash;
  return hash && `${offlinePath}?v=${hash}`;
}

/** Whether this node has the page. @throws never */
export function canSeed(): boolean {
  return readTabBundle() !== undefined;
}

/** A script for a page that contains it; empty if it has not been built. @throws never */
export function inlineScript(name: BundleName): string {
  return new TextDecoder().decode(readTabBundle()?.get(name)?.plain);
}
