// A kind of stored data: how a release stores it, and how to check that this program still has it.
//
// The two halves can run years apart, so they share only the JSON that `store` returns. The frozen
// pools contain what `store` wrote at their release: a check must keep accepting that.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { NodeChild } from "../../e2e/node_child.ts";
import type { NodePool } from "../../e2e/node_pool.ts";
import type { LocalNode } from "../../pool/local_pool.ts";
import { type Cli, cliOf, currentCli, programOf, type Release } from "../releases.ts";

/** A pool, and a command line that talks to its first node. */
export interface Place {
  readonly pool: {
    readonly nodes: readonly (NodeChild | LocalNode)[];
    node(index: number): NodeChild | LocalNode;
  };
  readonly cli: Cli;
  /** The working directory of `cli`. */
  readonly folder: string;
}

export interface Kind {
  /** The first release that stores it for the tests. */
  readonly since: string;
  /** The last release that can store it, if later ones refuse it. */
  readonly until?: string;
  /** Stores it with a release's programs. @returns what `check` needs, as JSON */
  store(place: Place): Promise<unknown>;
  // deno-lint-ignore no-explicit-any
  check(place: Place, saved: any): Promise<void>;
}

/** Kinds by name, in the order in which they are stored and checked. */
export type Kinds = Readonly<Record<string, Kind>>;

/** The result of each kind's `store`, by its name. */
export type Saved = Readonly<Record<string, unknown>>;

export const tomorrow = () => Date.now() + 86_400_000;

/** A pool of processes with the command line of `release`, or else the current one. */
export async function placeOf(pool: NodePool, release?: Release): Promise<Place> {
  const folder = join(pool.folder, "home");
  await Deno.mkdir(folder, { recursive: true });
  const user = { url: pool.node(0).url, folder, home: folder };
  if (release === undefined) return { pool, folder, cli: currentCli(user) };
  return { pool, folder, cli: cliOf(await programOf(release), { ...user, entry: release.cli }) };
}

/** Stores each kind that a release has. */
export async function storeAll(place: Place, kinds: Kinds, version: string): Promise<Saved> {
  const saved: Record<string, unknown> = {};
  for (const [name, kind] of kindsOf(kinds, version)) saved[name] = await kind.store(place) ?? null;
  return JSON.parse(JSON.stringify(saved));
}

/** Checks each kind that a release has, in a step of its own. */
export async function checkAll(
  test: Pick<Deno.TestContext, "step">,
  place: Place,
  { kinds, version, saved }: { kinds: Kinds; version: string; saved: Saved },
): Promise<void> {
  const stored = kindsOf(kinds, version);
  assert.deepEqual(stored.map(([name]) => name).sort(), Object.keys(saved).sort());
  for (const [name, kind] of stored) await test.step(name, () => kind.check(place, saved[name]));
}

/** Checks that every copy is there, and that no node logged an error or took a new identity. */
export async function assertNoHarm({ pool, cli }: Place): Promise<void> {
  const running = pool.nodes.filter((node) => "log" in node ? node.isRunning : node.running);
  await cli("heal").catch((error) => {
    // A smaller pool has a health warning, which makes the command fail whatever it finds.
    if (running.length >= 3) throw error;
    assert.match(error.message, /blocks lost permanently +0\nblocks with too few copies +0\n/);
  });
  for (const node of pool.nodes) {
    const log = "log" in node ? node.log.join("\n") : node.output();
    assert.doesNotMatch(log, /^\S+ error |identity_renewed|node_renewed/m);
  }
}

/**
 * Content that compresses well, but in which no two 16 KiB are equal. The frozen pools contain
 * these bytes, so this function must never change.
 */
export function contentOf(seed: number, size: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(size);
  // The period is prime, so that a read at a wrong offset returns other bytes.
  for (let at = 0; at < size; at++) bytes[at] = seed + at % 251;
  const view = new DataView(bytes.buffer);
  for (let at = 0; at + 8 <= size; at += 2 ** 14) {
    view.setUint32(at, seed);
    view.setUint32(at + 4, at);
  }
  return bytes;
}

/** Whether a version is the same as `since`, or later. */
export function isSince(version: string, since: string): boolean {
  return version.localeCompare(since, "en", { numeric: true }) >= 0;
}

/** The kinds that a release stores. */
export function kindsOf(kinds: Kinds, version: string): [string, Kind][] {
  return Object.entries(kinds)
    .filter(([, { since, until = version }]) => isSince(version, since) && isSince(until, version));
}
