import assert from "node:assert/strict";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import {
  type RestoredDisk,
  watchRestoredDisk,
} from "../../../../../../server/engine/cluster/consensus/restored_disk.ts";

const [self, a, b, c, d] = ["self", "a", "b", "c", "d"].map(asNodeId) as [NodeId, ...NodeId[]];

/** A watch with a council and other members, and its actions so far. */
function watch(
  council: readonly (NodeId | undefined)[] | undefined,
  others: readonly (NodeId | undefined)[] = [],
): { disk: RestoredDisk; done: string[] } {
  const done: string[] = [];
  const disk = watchRestoredDisk({
    self,
    roster: () =>
      council === undefined
        ? undefined
        : { council, members: [...council, ...others].map((id) => ({ id })) } as unknown as Roster,
    halt: () => void done.push("halt"),
    giveUp: () => void done.push("give up"),
    log: { error: () => undefined },
  });
  return { disk, done };
}

function show(disk: RestoredDisk, ...ids: (NodeId | undefined)[]): void {
  for (const id of ids) if (id !== undefined) disk.shownBy(id);
}

Deno.test("a node that is shown a later start stops voting, and keeps its identity", () => {
  const { disk, done } = watch([self, a, b]);
  assert.equal(disk.fault(), undefined);
  show(disk, a, a, c, d);
  assert.deepEqual(done, ["halt"], "one of a council of three, told twice, and two outside it");
  assert.match(disk.fault() ?? "", /restored from a backup/);
});

Deno.test("a node gives up its identity once most of its council have met a later start", () => {
  const { disk, done } = watch([self, a, b]);
  show(disk, a, b, c);
  assert.deepEqual(done, ["halt", "give up"]);
  const other = watch([a]);
  show(other.disk, a);
  assert.deepEqual(other.done, ["halt", "give up"], "of two nodes the eldest is the council");
});

Deno.test("a node that is the whole council gives up its identity once all others say so", () => {
  const two = watch([self], [a]);
  show(two.disk, a);
  assert.deepEqual(two.done, ["halt", "give up"]);
  const three = watch([self], [a, b]);
  show(three.disk, a, c, d);
  assert.deepEqual(three.done, ["halt"]);
  const alone = watch([self]);
  show(alone.disk, a, b, c, d);
  assert.deepEqual(alone.done, ["halt"], "nobody else has what its disk holds");
});

Deno.test("a node whose disk holds no roster has no votes to keep", () => {
  const { disk, done } = watch(undefined);
  show(disk, a);
  assert.deepEqual(done, ["halt", "give up"]);
});
