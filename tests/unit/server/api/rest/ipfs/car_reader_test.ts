// The reader must give the CAR library what the library's own reader gives.

import assert from "node:assert/strict";
import { CarReader } from "../../../../../../server/api/rest/ipfs/car_reader.ts";
import { blockBytesMax } from "../../../../../../shared/base/limits.ts";
import { pieces, testBytes } from "../../../engine/blocks/test_pool.ts";

const bytes = testBytes(1_000);

Deno.test("CarReader peeks, reads and skips across chunks of any size", async () => {
  for (const chunkBytes of [1, 3, 64, 1_000]) {
    const reader = new CarReader(pieces(bytes, chunkBytes));
    let at = 0;
    for (const length of [0, 1, 2, 7, 64, 130, 5]) {
      assert.deepEqual(await reader.upTo(8), bytes.slice(at, at + 8));
      assert.deepEqual(await reader.exactly(length), bytes.slice(at, at + length));
      assert.deepEqual(await reader.exactly(length + 9, true), bytes.slice(at, at += length + 9));
      reader.seek(length);
      assert.equal(reader.pos, at += length);
    }
    reader.seek(997 - at);
    assert.deepEqual(await reader.upTo(8), bytes.slice(997));
    await assert.rejects(reader.exactly(4, true), /end of data/);
    reader.seek(50);
    assert.equal((await reader.upTo(8)).length, 0);
  }
});

Deno.test("CarReader refuses impossible lengths before it allocates", async () => {
  const reader = new CarReader(pieces(bytes, 64));
  reader.allocate = () => assert.fail("allocated");
  await assert.rejects(reader.exactly(blockBytesMax + 1, true), { code: "too_large" });
  await assert.rejects(reader.exactly(-1, true), /shorter/);
  assert.throws(() => reader.seek(-1), /header/);
  await reader.drain();
  assert.equal(reader.pos, bytes.length);
});
