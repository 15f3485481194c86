// `deno task freeze VERSION`, a step of each release: real nodes of that release store every kind
// of data, and their folders are archived in frozen/. It never replaces an archive.

import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { type FrozenPool, frozenPoolsOf, pathsOf, writeFrozen } from "./frozen_pools.ts";
import { firstFormat, programOf, type Release, releases } from "./releases.ts";
import { placeOf, storeAll } from "./stored/kind.ts";

const [version] = Deno.args;
const release = [firstFormat, ...releases].find((one) => one.version === version) ??
  fail(`Cannot freeze "${version ?? ""}": name a version in tests/release/releases.ts`);
const missing = frozenPoolsOf(release.version)
  .filter((pool) => !Object.values(pathsOf(pool)).some(existsSync));
if (missing.length === 0) fail(`Cannot freeze ${version} again: frozen pools are never rewritten`);
for (const pool of missing) {
  await freeze(pool, release);
  console.log(`Wrote ${pathsOf(pool).archive}`);
}

async function freeze(frozen: FrozenPool, release: Release): Promise<void> {
  const program = await programOf(release);
  const { nodes, flags } = frozen;
  const flagsOf = (index: number) => nodes[index];
  await NodePool.with({ nodes: nodes.length, program, flags, flagsOf }, async (pool) => {
    const saved = await storeAll(await placeOf(pool, release), frozen.kinds, release.version);
    const running = pool.nodes.filter((node) => node.running);
    for (const code of await Promise.all(running.map((node) => node.stop()))) assert.equal(code, 0);
    // The reserve is 16 MiB of random bytes, which a node recreates when it starts.
    for (const { data } of pool.nodes) rmSync(join(data, "blocks/reserve"), { force: true });
    const manifest = { commit: release.commit, frozenAt: Date.now(), group: pool.group, saved };
    writeFrozen(frozen, pool.folder, manifest);
  });
}

function fail(message: string): never {
  console.error(message);
  Deno.exit(1);
}
