// A download finds a block through the real DHT. Four nodes are the fewest for which a holder
// need not be an owner, so one of them is told to treat such a pool as large.

import assert from "node:assert/strict";
import { KnownHolders } from "../../server/engine/blocks/holders.ts";
import { Repair } from "../../server/engine/upkeep/replication/repair.ts";
import { until } from "../e2e/until.ts";
import { inProcess, type LocalNode, LocalPool } from "./local_pool.ts";

async function wantedFiles(node: LocalNode): Promise<string[]> {
  const { items } = await node.json("/api/blocks?state=wanted");
  return items.flatMap(({ file }: { file: string | null }) => file ?? []);
}

Deno.test({
  ...inProcess,
  name: "a DHT search finds a block that is not at its owners",
  async fn() {
    using patches = new DisposableStack();
    // Without repair, blocks stay on the first node after others have become their owners.
    patches.adopt(Repair.prototype.worker, (worker) => Repair.prototype.worker = worker);
    Repair.prototype.worker = () => undefined;
    let broadcasts = 0;
    const { find } = KnownHolders.prototype;
    patches.defer(() => KnownHolders.prototype.find = find);
    KnownHolders.prototype.find = function (cid, others) {
      broadcasts++;
      return find.call(this, cid, others);
    };

    await using pool = new LocalPool(await Deno.makeTempDir(), ["--zone=here"]);
    // A public node announces files of any size. This one is so small that it will own few.
    const holder = await pool.add(["--public", "--capacity=256MiB"]);
    await pool.settled();
    for (let number = 0; number < 20; number++) {
      await holder.json(`/api/files/${number}`, { method: "PUT", body: `file ${number}` });
    }
    const owners = [1, 2, 3].map(() => pool.define(["--capacity=4GiB"]));
    const [withDht, withoutDht] = [pool.node(1), pool.node(2)];
    withDht.overrides = { largePoolNodes: 4 };
    await Promise.all(owners.map((node) => node.start([`--join=${holder.url}`])));
    await pool.settled();
    const file = await until("a block that all three owners lack", async () => {
      const lists = await Promise.all(owners.map(wantedFiles));
      return lists[0]?.find((name) => lists.every((list) => list.includes(name)));
    });
    const asksAllNodes = async (node: LocalNode): Promise<boolean> => {
      const before = broadcasts;
      assert.equal(await (await node.fetch(`/api/files/${file}`)).text(), `file ${file}`);
      return broadcasts > before;
    };
    assert.ok(await asksAllNodes(withoutDht));
    assert.ok(await asksAllNodes(withoutDht), "neither the block nor its holder is cached");
    // On a busy machine, a search can run out of time and fall back to asking all nodes.
    await until("a download through the DHT", async () => !await asksAllNodes(withDht));
  },
});
