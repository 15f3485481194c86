// The scan of a segment whose bytes a disk has damaged.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { fc } from "../../../../../property.ts";
import {
  headerOf,
  scanRecords,
} from "../../../../../../server/engine/blocks/store/segment_format.ts";
import { matches } from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { damaged, seeded } from "../../../../../hostile_input.ts";
import { inFolder } from "../../../../../temp_folder.ts";

const sizes = fc.array(fc.nat(300), { minLength: 1, maxLength: 6 });

function recordsOf(lengths: readonly number[]): Buffer[] {
  return lengths.map((length, seed) => testBlock(seed, length))
    .map((block) => Buffer.concat([headerOf(block), block.bytes]));
}

Deno.test("scanRecords() finds every record before a fault, and no block that is not there", () =>
  inFolder((folder) => {
    const segments = sizes.map(recordsOf).chain((records) =>
      damaged(fc.constant(Buffer.concat(records))).map((bytes) => ({ records, bytes }))
    );
    fc.assert(
      fc.property(segments, ({ records, bytes }) => {
        Deno.writeFileSync(`${folder}/1`, bytes);
        using file = Deno.openSync(`${folder}/1`);
        const found = [...scanRecords(file, 0)];
        for (const { cid, bytes: length, end } of found) {
          assert.ok(matches(cid, bytes.subarray(end - length, end)));
        }
        let offset = 0;
        for (const [index, record] of records.entries()) {
          if (!record.equals(bytes.subarray(offset, offset + record.length))) break;
          assert.equal(found[index]?.offset, offset);
          offset += record.length;
        }
      }),
      seeded(500),
    );
    return Promise.resolve();
  }));

Deno.test("scanRecords() finds the records after a damaged header, whatever its block holds", () =>
  inFolder(async (folder) => {
    const [first, ...later] = [9, 70_000, 5].map((length, seed) => testBlock(seed, length));
    // The damaged record holds the beginning of another segment.
    const lost = Buffer.concat([Buffer.alloc(5_000), headerOf(testBlock(9, 30_000))]);
    const records = later.flatMap((block) => [headerOf(block), block.bytes]);
    assert.ok(first);
    const bytes = Buffer.concat([headerOf(first), first.bytes, lost, ...records]);
    await Deno.writeFile(`${folder}/1`, bytes);
    using file = Deno.openSync(`${folder}/1`);
    const found = [...scanRecords(file, 0)].map(({ cid }) => cid);
    assert.deepEqual(found, [first, ...later].map(({ cid }) => cid));
  }));
