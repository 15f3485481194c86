// An archive reads small files ahead, which must change none of its bytes.

import assert from "node:assert/strict";
import { archiveOf } from "../../../../../../server/api/rest/files/archive.ts";
import { zipOf } from "../../../../../../server/api/rest/files/zip.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { KiB } from "../../../../../../shared/base/limits.ts";
import { pieces, testBytes } from "../../../engine/blocks/test_pool.ts";

Deno.test("archiveOf() reads each file once, in bounded groups, and keeps their order", async () => {
  const sizes = [
    ...Array.from({ length: 70 }, (_, at) => at % 9 === 0 ? 0 : at),
    ...[600, 200, 200, 200, 1, 512, 1].map((size) => size * KiB),
  ];
  const files = sizes.map((size, at) => ({
    name: `${at}`,
    cid: `bafk${at}` as Cid,
    size,
    changedAt: 0,
  }));
  const read = ({ size }: { size: number }) => pieces(testBytes(size), 100_000);
  const fileOf = (cid: Cid) => files[Number(cid.slice(4))];
  const asked: number[][] = [];
  const isLocal = (size: number) => size % 2 === 1;
  const smallBlocks = (cids: readonly Cid[]) => {
    asked.push(cids.map((cid) => fileOf(cid).size));
    const local = cids.map(fileOf).filter(({ size }) => isLocal(size));
    return Promise.resolve(new Map(local.map(({ cid, size }) => [cid, testBytes(size)])));
  };
  const groups: number[][] = [];
  let opening: number[] | undefined;
  const openCid = async (cid: Cid) => {
    if (opening === undefined) groups.push(opening = []);
    opening.push(fileOf(cid).size);
    await Promise.resolve();
    opening = undefined;
    return { read: () => read(fileOf(cid)) };
  };
  const response = archiveOf(files, {
    pool: { openCid: openCid as never, smallBlocks },
    name: "a",
    request: new Request("http://node/"),
  });
  const expected = await new Response(ReadableStream.from(zipOf(files, read))).bytes();
  assert.deepEqual(await response.bytes(), expected);
  const batched = asked.flat().filter(isLocal);
  assert.deepEqual([...batched, ...groups.flat()].sort(), sizes.filter((size) => size > 0).sort());
  assert.deepEqual(asked.map(({ length }) => length), [57, 5, 2, 2]);
});
