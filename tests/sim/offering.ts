// Each simulated machine brings over the records of an ended chain, as
// server/engine/names/offers.ts does.

import { latestOf, offerOf } from "../../shared/cluster/consensus/offer.ts";
import { feed, type SimNode, steadyOf } from "./sim_node.ts";
import type { World } from "./world.ts";

/** Offers all records that the node has set aside, once. Those with an outcome are deleted. */
export function offerRecords(world: World, node: SimNode): void {
  for (const [key, values] of node.disk.offers) {
    const latest = latestOf(values);
    const name = (id: number) => `${node.id}/${id}`;
    if (latest === undefined || node.offering.has(key)) continue;
    const id = ++world.counts.operations;
    node.offering.add(key);
    world.results.set(name(id), ({ outcome }) => {
      node.offering.delete(key);
      if (outcome.kind !== "ok" && outcome.kind !== "failed") return;
      const later = (node.disk.offers.get(key) ?? []).filter((value) => !values.includes(value));
      if (later.length > 0) node.disk.offers.set(key, later);
      else node.disk.offers.delete(key);
    });
    const deadlineAt = steadyOf(world, node) + world.profile.deadlineMs;
    feed(world, node, { kind: "operation", id, key, change: offerOf(latest), deadlineAt });
  }
}
