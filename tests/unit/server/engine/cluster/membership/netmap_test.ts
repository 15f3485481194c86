// The live netmap: owners from the roster, usability from liveness, rows from both.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import {
  createNetmap,
  waitUntilResumed,
} from "../../../../../../server/engine/cluster/membership/netmap.ts";
import { asLineage, asSlot, type NodeId } from "../../../../../../shared/base/ids.ts";
import { GiB } from "../../../../../../shared/base/limits.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import { profileOf, SwimHub } from "./swim_hub.ts";

function rosterOf(ids: readonly NodeId[]): Roster {
  return {
    lineage: asLineage("0".repeat(64)),
    epoch: 1,
    placement: 1,
    members: ids.map((id) => ({ id, since: 1, capacity: 10 * GiB, zone: "here" })),
    council: ids.slice(0, 1),
    lost: [],
    foundedAt: 0,
    founder: ids[0] as NodeId,
    salt: "00",
  };
}

function netmapOf(hub: SwimHub) {
  return createNetmap({
    liveness: hub.driver(0),
    goodbyes: { excuses: () => false, lastWord: () => undefined },
    now: () => hub.now,
    wallNow: () => 1_700_000_000_000 + hub.now,
  });
}

Deno.test("Netmap knows no owners before a roster, then those of placement", async () => {
  const hub = new SwimHub(5);
  const netmap = netmapOf(hub);
  throws(() => netmap.placement());
  deepStrictEqual(netmap.snapshot(), []);
  netmap.setRoster(rosterOf(hub.ids));
  strictEqual(new Set(netmap.placement().ownersOf(asSlot(1), 3)).size, 3);
  const rows = netmap.snapshot();
  strictEqual(rows.length, 5);
  ok(Math.abs(rows.reduce((sum, row) => sum + row.share, 0) - 1) < 1e-9);
  strictEqual(rows[0]?.tokens, 512);
  await hub.stop();
});

Deno.test("Netmap passes over the dead, counts for how long, and keeps owners", async () => {
  const hub = new SwimHub(5);
  const netmap = netmapOf(hub);
  netmap.setRoster(rosterOf(hub.ids));
  hub.run(2_000);
  const victim = hub.ids[3] as NodeId;
  const before = netmap.placement().ownersOf(asSlot(7), 3);
  hub.down.add(victim);
  hub.run(10_000);
  strictEqual(netmap.isUsable(victim), false);
  strictEqual(netmap.stateOf(victim), "dead");
  deepStrictEqual(netmap.alive(), hub.ids.filter((id) => id !== victim));
  deepStrictEqual(netmap.placement().ownersOf(asSlot(7), 3), before);
  const row = netmap.snapshot().find(({ id }) => id === victim);
  strictEqual(row?.state, "dead");
  ok(row.lastSeenAt > 1_700_000_000_000 && row.lastSeenAt < 1_700_000_003_000);
  hub.down.delete(victim);
  hub.run(6_000);
  strictEqual(netmap.isUsable(victim), true);
  netmap.setRoster(rosterOf(hub.ids.filter((id) => id !== victim)));
  strictEqual(netmap.stateOf(victim), undefined);
  strictEqual(netmap.isUsable(victim), false);
  await hub.stop();
});

Deno.test("a member that starts again may lack blocks until it says otherwise", async () => {
  const hub = new SwimHub(3);
  const netmap = netmapOf(hub);
  netmap.setRoster(rosterOf(hub.ids));
  const member = hub.ids[1] as NodeId;
  const says = () => {
    hub.driver(1).setProfile(profileOf("node-2"));
    hub.run(3_000);
    return netmap.lacksNothing(member);
  };
  ok(says());
  hub.down.add(member);
  hub.run(10_000);
  hub.down.delete(member);
  hub.restart(1, {});
  hub.run(3_000);
  ok(netmap.isUsable(member));
  strictEqual(netmap.profileOf(member)?.name, "node-2");
  ok(!netmap.lacksNothing(member), "others have stored blocks meanwhile");
  ok(says());
  await hub.stop();
});

Deno.test("names are lost with most deciders, and in a pool of two with its elder", async () => {
  const key = { kind: "file", name: "a.txt" };
  for (
    const { members, dead, isLost } of [
      { members: 2, dead: [1], isLost: false },
      { members: 3, dead: [2], isLost: false },
      { members: 3, dead: [1, 2], isLost: true },
    ]
  ) {
    const hub = new SwimHub(members);
    const netmap = netmapOf(hub);
    netmap.setRoster(rosterOf(hub.ids));
    for (const index of dead) hub.down.add(hub.ids[index] as NodeId);
    hub.run(20_000);
    strictEqual(netmap.alive().length, members - dead.length);
    const awaited = isLost ? dead.map((index) => hub.ids[index]) : [];
    deepStrictEqual(netmap.awaitedFor(key).toSorted(), awaited.toSorted());
    deepStrictEqual(netmap.undecided().waitsFor.toSorted(), awaited.toSorted());
    strictEqual(netmap.undecided().share, isLost ? 1 : 0);
    await hub.stop();
  }
});

Deno.test("waitUntilResumed() holds a request until the node has caught up", async () => {
  const listeners = new Set<(event: { kind: "resumed" }) => void>();
  const steps: string[] = [];
  const waiting = waitUntilResumed({
    paused: () => true,
    onEvent: (listener) => listeners.add(listener) && (() => listeners.delete(listener)),
  }).then(() => steps.push("request"));
  await new Promise((resolve) => setTimeout(resolve));
  steps.push("resumed");
  for (const listener of listeners) listener({ kind: "resumed" });
  await waiting;
  deepStrictEqual([steps, listeners.size], [["resumed", "request"], 0]);
});
