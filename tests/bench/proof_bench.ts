// The proof of one member of a large set, on one node with a real block store. Of the members, the
// store has only those that are read: so a proof that needed another one would fail.
// Run: deno run -A tests/bench/proof_bench.ts [members]

import { join } from "node:path";
import { hashBlock } from "../../server/engine/blocks/block_hash.ts";
import { openBlockFiles } from "../../server/engine/blocks/store/block_files.ts";
import { blockMigrations } from "../../server/engine/blocks/store/block_index.ts";
import type { PullPorts } from "../../server/engine/blocks/pull.ts";
import { createTransferShares } from "../../server/engine/blocks/transfer_shares.ts";
import { smallMember } from "../../server/engine/files/sets/member_store.ts";
import { SetReader } from "../../server/engine/files/sets/set_reader.ts";
import { openDatabase } from "../../server/platform/disk/database.ts";
import { systemClock } from "../../server/platform/work/clock.ts";
import { asNodeId, type Cid } from "../../shared/base/ids.ts";
import { provesMember } from "../../shared/files/merkle/proof.ts";
import { placement } from "../../shared/cluster/ring/placement.ts";
import { listBlocks } from "../../shared/files/sets/set_list.ts";

const count = Number(Deno.args[0] ?? 1_000_000);
const proofs = 1_000;

const folder = await Deno.makeTempDir({ prefix: "skyring-proofs-" });
const database = await openDatabase({
  path: join(folder, "skyring.db"),
  migrations: [blockMigrations],
});
const store = await openBlockFiles({
  database,
  root: join(folder, "blocks"),
  capacityBytes: 2 ** 36,
  now: Date.now,
});
try {
  const beganAt = performance.now();
  const list = await storeList();
  const seconds = (performance.now() - beganAt) / 1_000;
  const { blocks, blockBytes, metadataBytes } = store.use();
  console.log(
    `${count} members: ${list.size} bytes in the list, ${blocks} blocks with ` +
      `${Math.round((blockBytes + metadataBytes) / 2 ** 20)} MiB beside the members, ` +
      `made in ${seconds.toFixed(1)} s`,
  );
  let reads = 0;
  const counted = { ...store, get: (cid: Cid) => (reads++, store.get(cid)) };
  const warm = new SetReader(portsOf(counted));
  for (
    const [what, readerOf] of [
      ["with an empty memory", () => new SetReader(portsOf(counted))],
      ["one after another", () => warm],
    ] as const
  ) {
    reads = 0;
    const times: number[] = [];
    for (let at = 0; at < proofs; at++) {
      const index = Math.floor(at * 7_919 % proofs * count / proofs);
      const set = { count, replicas: 1, life: "bench000", list };
      const startedAt = performance.now();
      const { dag, start, end, leaf, path } = await readerOf().find(set, index);
      for await (const bytes of dag.read({ start, end })) {
        if (new TextDecoder().decode(bytes) !== textOf(index)) throw new Error("another member");
      }
      times.push(performance.now() - startedAt);
      const proof = { index, treeSize: count, path };
      if (!provesMember(leaf, proof, { root: list.root, hash: hashBlock })) {
        throw new Error(`member ${index} is not proven`);
      }
    }
    times.sort((left, right) => left - right);
    const at = (share: number) => (times[Math.floor(share * proofs)] ?? 0).toFixed(2);
    console.log(
      `a member with its proof, ${what}: median ${at(.5)} ms, p99 ${at(.99)} ms, ` +
        `${(reads / proofs).toFixed(1)} blocks read`,
    );
  }
} finally {
  await store.stop();
  await database.stop();
  await Deno.remove(folder, { recursive: true });
}

async function storeList() {
  const put: Promise<unknown>[] = [];
  const members = function* () {
    const every = Math.floor(count / proofs);
    for (let index = 0; index < count; index++) {
      const member = smallMember(index, new TextEncoder().encode(textOf(index)));
      if (index % every === 0) put.push(store.put(member.cid, member.bytes, "leaf"));
      yield member;
    }
  };
  const steps = listBlocks(members(), { count, hash: hashBlock });
  for (let step = steps.next();; step = steps.next()) {
    if (step.done) {
      await Promise.all(put);
      return step.value;
    }
    put.push(store.put(step.value.cid, step.value.bytes, "inner"));
    if (put.length > 64) await Promise.all(put.splice(0));
  }
}

function textOf(index: number): string {
  return `member ${index} of the set`;
}

/** The ports of a node that is alone. */
function portsOf(own: typeof store): PullPorts {
  const self = asNodeId("12D3KooWAlone");
  const members = [{ id: self, since: 1, capacity: 2 ** 36, zone: "here" }];
  return {
    store: own,
    clock: systemClock,
    shares: createTransferShares(),
    exchange: undefined as never,
    ring: { self, placement: () => placement({ members }), isUsable: () => true },
  };
}
