// The permissions of a node: all addresses, its folders, some facts of the system, and its own
// environment variables. The facts are the host name (for the zone), the network interfaces, the
// free space, the uptime, its user's number, and the folder that `~` stands for. It may start no
// process and load no foreign code.
// --ignore-env hides other variables, because some dependencies would fail without permission.

import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { knownV8Flags } from "./deno_program.ts";

/**
 * Settings of V8's garbage collector: a small young generation that one thread collects, and a full
 * collection when the heap has grown to 1.7 times its live size. By default V8 lets dead blocks
 * grow to four times, or collects ten times a second when the heap is at its limit. Without the
 * last flag, V8 learns from writes that values live long, and then keeps those of reads too.
 */
const collectorFlags = [
  "--max-semi-space-size=8",
  "--no-parallel-scavenge",
  "--heap-growing-percent=70",
  "--no-concurrent-array-buffer-sweeping",
  "--no-allocation-site-pretenuring",
];
/** Lets an idle node return its memory (idle_memory.ts). */
const idleFlag = "--expose-gc";
/** By default, V8's best compiler takes a fifth of a busy node's first seconds. */
const compilerFlag = "--invocation-count-for-turbofan=10000";

/**
 * Environment variables of a node. glibc raises these thresholds once a large buffer is freed, and
 * then keeps such buffers. Fixed ones make it return them to the system.
 */
export const allocatorVariables: Readonly<Record<string, string>> = {
  MALLOC_MMAP_THRESHOLD_: "131072",
  MALLOC_TRIM_THRESHOLD_: "1048576",
};

/** Flags of `deno run` for a node that uses these folders and files. Unset ones are left out. */
export function nodeRights(paths: {
  readonly read: readonly (string | undefined)[];
  readonly write: readonly (string | undefined)[];
  readonly chain?: string | undefined;
}): string[] {
  return [
    ...trustOf(paths.chain),
    ...v8Arguments(),
    "--no-prompt",
    "--allow-net",
    "--allow-sys=hostname,networkInterfaces,statfs,homedir,osUptime,uid",
    "--allow-env=SKYRING_*,MINIO_ROOT_USER,MINIO_ROOT_PASSWORD,JOURNAL_STREAM",
    "--ignore-env",
    `--allow-read=${listOf(paths.read)}`,
    `--allow-write=${listOf(paths.write)}`,
  ];
}

/** Flags of `deno run` for a gateway. */
export function gatewayRights(paths: {
  readonly read: readonly (string | undefined)[];
  readonly write: string;
  /** Whether to allow reading the host name and IP addresses, which a LAN certificate lists. */
  readonly httpsLan?: boolean;
  readonly chain?: string | undefined;
}): string[] {
  return [
    ...trustOf(paths.chain),
    ...v8Arguments(),
    "--no-prompt",
    "--allow-net",
    `--allow-sys=homedir${paths.httpsLan ? ",hostname,networkInterfaces" : ""}`,
    "--allow-env=SKYRING_*,JOURNAL_STREAM",
    "--ignore-env",
    `--allow-read=${listOf(paths.read)}`,
    `--allow-write=${listOf([paths.write])}`,
  ];
}

/** The flags of V8 for a node or a gateway. */
export function nodeV8Flags(): readonly string[] {
  return knownV8Flags([...collectorFlags, idleFlag, compilerFlag]);
}

/** Blocks are short-lived. Frequent collections keep memory small (docs/internals/speed.md). */
export function v8Arguments(): string[] {
  const flags = nodeV8Flags();
  return flags.length === 0 ? [] : [`--v8-flags=${flags.join(",")}`];
}

/** Nodes of one pool mostly have the same issuer, so the own chain helps to accept the others. */
function trustOf(chain: string | undefined): string[] {
  return chain === undefined ? [] : [`--cert=${chain}`];
}

/**
 * The paths, and where they lie behind links, because Deno checks both. A comma separates paths, so
 * a path with one is replaced by the nearest folder above it.
 */
function listOf(paths: readonly (string | undefined)[]): string {
  const all = new Set(paths.flatMap((path) => path === undefined ? [] : [path, realPathOf(path)]));
  return [...all].map((path) => path.replace(/[/\\][^/\\]*,.*$/, "") || "/").join(",");
}

/** Where a path leads. It need not exist yet. */
function realPathOf(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  const parent = dirname(path);
  return parent === path ? path : join(realPathOf(parent), basename(path));
}
