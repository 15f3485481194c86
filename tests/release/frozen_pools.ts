// The pools in frozen/: data folders as a release wrote them, so that tests need not run it.
//
// NAME-VERSION.cbor.br has the folders of the stopped nodes and the user's folder `home`, as
// nested CBOR maps compressed with Brotli. NAME-VERSION.json has the values that the checks expect.
// Only `deno task freeze` writes them. They stand for users' data, so they are never rewritten: if
// one fails to open, fix the product.

import { decode, encode } from "cborg";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { testToken } from "../http/token_fetch.ts";
import { readFolder, type SavedFolder } from "../sim/world/saved_folder.ts";
import { secretFlag } from "./releases.ts";
import { harmfulValueKinds } from "./stored/harmful_values.ts";
import { type Kinds, kindsOf, type Saved } from "./stored/kind.ts";
import { firstSecretKinds, noSecretKinds } from "./stored/late_secret.ts";
import { lostMachineKinds, renewedToken } from "./stored/lost_machine.ts";
import { poolKinds } from "./stored/pool_kinds.ts";
import { twoMachineKinds, twoMachines } from "./stored/two_machines.ts";

/** One frozen pool of one release. */
export interface FrozenPool {
  readonly name: string;
  readonly version: string;
  readonly kinds: Kinds;
  /** The admin token once all kinds are stored. */
  readonly token: string;
  /** For each node, its capacity and zone if they are not the usual ones. */
  readonly nodes: readonly (readonly string[])[];
  /** How many of its nodes are still members once all kinds are stored. */
  readonly members: number;
  /** The flags of every node, when it stores the data and when it opens them. */
  readonly flags: readonly string[];
}

/** The content of a frozen pool's JSON file. */
export interface Manifest {
  readonly commit: string;
  /** When its nodes had stopped. Links and sessions expire, so a test must start at this time. */
  readonly frozenAt: number;
  readonly group: string;
  readonly saved: Saved;
}

const defaults = { token: testToken, nodes: [[], [], []], members: 3, flags: [secretFlag] };
const scenarios = [
  { name: "pool", kinds: poolKinds },
  { name: "lost-machine", kinds: lostMachineKinds, token: renewedToken, members: 2 },
  { name: "harmful-values", kinds: harmfulValueKinds },
  { name: "no-secret", kinds: noSecretKinds, flags: [] },
  { name: "first-secret", kinds: firstSecretKinds, flags: [] },
  { name: "two-machines", kinds: twoMachineKinds, nodes: twoMachines, members: 4 },
];

/** The pools that a release must have. */
export function frozenPoolsOf(version: string): FrozenPool[] {
  return scenarios.map((scenario) => ({ ...defaults, ...scenario, version }))
    .filter(({ kinds }) => kindsOf(kinds, version).length > 0);
}

export function pathsOf({ name, version }: FrozenPool): { archive: string; manifest: string } {
  const base = fileURLToPath(new URL(`frozen/${name}-${version}`, import.meta.url));
  return { archive: `${base}.cbor.br`, manifest: `${base}.json` };
}

/** Archives the content of `folder`. @throws {Deno.errors.AlreadyExists} */
export function writeFrozen(pool: FrozenPool, folder: string, manifest: Manifest): void {
  // The largest window finds what the nodes have in common.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  const archive = brotliCompressSync(encode(readFolder(folder)), { params });
  const [paths, once] = [pathsOf(pool), { createNew: true }];
  Deno.writeFileSync(paths.archive, archive, once);
  Deno.writeTextFileSync(paths.manifest, `${JSON.stringify(manifest, undefined, 2)}\n`, once);
}

export function readFrozen(pool: FrozenPool): Manifest & { readonly folders: SavedFolder } {
  const { archive, manifest } = pathsOf(pool);
  const folders = decode(brotliDecompressSync(Deno.readFileSync(archive)), { useMaps: true });
  return { ...JSON.parse(Deno.readTextFileSync(manifest)), folders };
}
