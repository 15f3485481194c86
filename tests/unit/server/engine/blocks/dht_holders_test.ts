// A pull of a block that no owner has: the DHT first, and all members only if that fails.

import assert from "node:assert/strict";
import type { NodeId } from "../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import { hashBlock } from "../../../../../server/engine/blocks/block_hash.ts";
import { createDhtHolders } from "../../../../../server/engine/blocks/dht_holders.ts";
import { fetchBlock } from "../../../../../server/engine/blocks/pull.ts";
import { createTestPool, inVirtualTime, testBytes } from "./test_pool.ts";

Deno.test("fetchBlock() asks the DHT before all members, and believes no old record", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 9, clock });
    const bytes = testBytes(1_000);
    const cid = cidOfDigest(hashBlock(bytes), "raw");
    const { exchange, ...own } = pool.ports(0);
    const owners = own.ring.placement().ownersOf(slotOfCid(cid), 3);
    const [holder, former] = pool.nodes.slice(1).filter(({ id }) => !owners.includes(id));
    assert.ok(holder && former);
    await holder.store.put(cid, bytes, "leaf");
    const askedWith = async (records: readonly NodeId[]) => {
      const asked = new Set<NodeId>();
      const have: typeof exchange.have = (peer, ...rest) => {
        asked.add(peer);
        return exchange.have(peer, ...rest);
      };
      const ports = { ...own, exchange: { ...exchange, have } };
      const providers = {
        async *findProviders() {
          for (const id of records) yield await Promise.resolve({ id, addresses: [] });
        },
      };
      const findHolders = createDhtHolders({ ...ports, providers, isLarge: () => true });
      assert.deepEqual(await fetchBlock({ ...ports, findHolders }, cid, {}), bytes);
      return asked.size;
    };
    assert.equal(await askedWith([former.id, holder.id]), 2);
    assert.equal(await askedWith([former.id]), 8);
    await former.store.put(cid, testBytes(999), "leaf");
    assert.equal(await askedWith([former.id]), 8, "the DHT's holder has a bad copy");
  }));
