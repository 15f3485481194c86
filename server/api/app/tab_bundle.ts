// The tab's scripts, read once from the file that server/apps/package/bundle_main.ts made. A node
// may start no program, so the task that starts the node makes the file when a source has changed.
// All scripts are in one file, so page, worker and cipher always come from one build.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import * as v from "valibot";

/** The file with the scripts; git ignores its folder. */
export const bundlePath: string = fileURLToPath(
  new URL("../../../built/tab_bundle.json", import.meta.url),
);
/**
 * The scripts of page and worker, the cipher that the worker loads later, decryption, the check of
 * proofs, uploads, the page of a crowd link, offline files with their service worker, and the edge
 * node.
 */
export const bundleNames = [
  "page.js",
  "worker.js",
  "cipher.js",
  "decrypt.js",
  "check.js",
  "send.js",
  "crowd.js",
  "offline.js",
  "service_worker.js",
  "edge.js",
] as const;
export type BundleName = typeof bundleNames[number];

const folders: Readonly<Partial<Record<BundleName, string>>> = {
  "crowd.js": "crowd",
  "edge.js": "edge",
  "offline.js": "offline",
  "service_worker.js": "offline",
};

/** The source of a script, from the root of the checkout. */
export function bundleEntryOf(name: BundleName): string {
  return `web/${folders[name] ?? "tab"}/${name.replace(/\.js$/, ".ts")}`;
}

export const decryptPath = "/static/decrypt.js";
export const offlinePath = "/static/offline.js";

/** The file: a mark of its sources, and each script in brotli and base64. */
export interface BundleFile {
  readonly stamp: string;
  readonly scripts: Readonly<Record<string, string>>;
}

/** A script, and its compressed form. */
export interface TabScript {
  readonly plain: Uint8Array;
  readonly brotli: Uint8Array;
  /** The start of a SHA-256 of `brotli`, in hexadecimal: the version in its address. */
  readonly hash: string;
}

export type TabBundle = ReadonlyMap<BundleName, TabScript>;

const fileShape = v.object({ stamp: v.string(), scripts: v.record(v.string(), v.string()) });
let read: TabBundle | undefined;

/** The file; undefined when it is missing or cannot be read. @throws never */
export function readBundleFile(): BundleFile | undefined {
  try {
    const file = v.safeParse(fileShape, JSON.parse(readFileSync(bundlePath, "utf8")));
    return file.success ? file.output : undefined;
  } catch {
    return undefined; // the next task that needs it makes it
  }
}

/** The scripts; undefined when nobody made them, and then the node has no such page. */
export function readTabBundle(): TabBundle | undefined {
  if (read !== undefined) return read;
  const scripts = readBundleFile()?.scripts ?? {};
  const found = bundleNames.flatMap((name) => {
    const packed = scripts[name];
    return packed === undefined ? [] : [[name, scriptOf(packed)] as const];
  });
  if (found.length < bundleNames.length) return undefined; // the next call looks again
  read = new Map(found);
  return read;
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

/**
 * Without the bundle, pages send each file in a single request. They neither skip identical files
 * nor follow a folder rename.
 */
export const plainSender = `
globalThis.skyringSendFile = ({ file, wholePath, query, headers, signal }) =>
  fetch(wholePath + "?" + new URLSearchParams(query),
    { method: "PUT", body: file, headers, signal })
    .then(async (got) => ({ status: got.status, json: await got.json().catch(() => undefined) }))
    .catch(() => ({ status: 0 }));
globalThis.skyringStoredFiles = {
  compare: async () => ({ kind: "absent" }),
  claimNumbered: async (name) => name.replace(/([.][^./]+)?$/, " (" + Date.now() + ")$1"),
};
globalThis.SkyringUploadFolder = class {
  constructor(folder) { this.name = folder && folder.replace(/[/]?$/, "/"); }
  async nameOf(path) { return this.name + path; }
  async upload(path, send) { return { ...await send(this.name + path), name: this.name + path }; }
};`;

/** The globals of web/tab/send.ts as a script, which pages include in their own. @throws never */
export function senderScript(): string {
  const bundled = readTabBundle()?.get("send.js")?.plain;
  return bundled === undefined ? plainSender : new TextDecoder().decode(bundled);
}
