import assert from "node:assert/strict";
import { TrashMoves } from "../../../../../server/engine/files/trash_moves.ts";

Deno.test("the trash of a renamed folder does not move by an incomplete catalog", async () => {
  const moves = new TrashMoves({
    catalog: { getAny: () => undefined },
    renames: { pending: () => Promise.resolve([{ from: "a/", to: "b/" }]) },
    assertWritable() {},
    freshCatalog: () => Promise.resolve(false),
  });
  await assert.rejects(moves.follow("a/"), { code: "no_quorum", message: /move the trash/ });
});
