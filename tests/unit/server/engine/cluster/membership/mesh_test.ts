// Which failed dials the mesh reports as a failure to join.

import assert from "node:assert/strict";
import { Mesh, type MeshOptions } from "../../../../../../server/engine/cluster/membership/mesh.ts";
import type { LogFields } from "../../../../../../server/platform/work/log.ts";

/** One step of a node that has no other members, and reaches nobody. @returns each dial's level */
async function levelsOfDials(isMember: boolean): Promise<Record<string, string>> {
  const levels: Record<string, string> = {};
  const failed = Promise.withResolvers<void>();
  const at = (level: string) => (_event: string, { address }: LogFields = {}) => {
    levels[String(address)] = level;
    if (Object.keys(levels).length === 2) failed.resolve();
  };
  const mesh = new Mesh({
    network: { connected: () => [], dial: () => Promise.reject(new Error("refused")) },
    database: { readMemoized: () => [{ id: "gone", addresses: '["former member"]' }] },
    log: { debug: at("debug"), info: at("info") },
    join: ["--join"],
    members: () => [],
    isMember: () => isMember,
    toMeet: () => [],
  } as unknown as MeshOptions);
  await mesh.worker().step(new AbortController().signal);
  await failed.promise;
  return levels;
}

Deno.test("Mesh does not report a former member as a failure to join, once a pool has one node", async () => {
  assert.deepEqual(await levelsOfDials(true), { "--join": "info", "former member": "debug" });
  assert.deepEqual(await levelsOfDials(false), { "--join": "info", "former member": "info" });
});
