// A node whose disk was full at its start offers more when there is room.

import assert from "node:assert/strict";
import { grow } from "../../../../../../server/engine/upkeep/admin/resize.ts";

/** What a node offers after each look at its disk. */
function offersOf(asked: number, rooms: readonly number[]): number[] {
  let capacityBytes = 100;
  const proposed: number[] = [];
  return rooms.map((room) => {
    grow({
      store: {
        use: () => ({ capacityBytes }),
        resize: (bytes) => void (capacityBytes = bytes),
      },
      consensus: {
        propose: (proposal) =>
          void (proposal.kind === "resize" && proposed.push(proposal.capacity)),
      },
      asked: () => asked,
      possible: () => room,
    });
    assert.equal(proposed.at(-1) ?? 100, capacityBytes);
    return capacityBytes;
  });
}

Deno.test("grow() follows the room on the disk up to what was asked for, but never down", () => {
  assert.deepEqual(offersOf(1_000, [50, 105, 400, 300, 5_000]), [100, 100, 400, 400, 1_000]);
  assert.deepEqual(offersOf(100, [5_000]), [100]);
});

Deno.test("grow() follows a share of the disk that has become smaller", () => {
  assert.deepEqual(offersOf(60, [5_000, 5_000]), [60, 60]);
});
