import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import { createChunker } from "../../../../shared/blocks/chunker.ts";

function cut(pieces: readonly Uint8Array[], chunkBytes: number): Uint8Array[] {
  const chunker = createChunker({ chunkBytes });
  const chunks = pieces.flatMap((piece) => chunker.push(piece));
  const last = chunker.end();
  return last === undefined ? chunks : [...chunks, last];
}

Deno.test("createChunker() cuts any pieces into full chunks and one rest", () => {
  const pieces = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 30 });
  fc.assert(fc.property(pieces, fc.integer({ min: 1, max: 23 }), (input, chunkBytes) => {
    const whole = Buffer.concat(input);
    const chunks = cut(input, chunkBytes);
    assert.deepEqual([...Buffer.concat(chunks)], [...whole]);
    assert.equal(chunks.length, Math.max(1, Math.ceil(whole.length / chunkBytes)));
    for (const chunk of chunks.slice(0, -1)) assert.equal(chunk.length, chunkBytes);
  }));
});

Deno.test("createChunker() gives one empty chunk when nothing came", () => {
  assert.deepEqual(cut([], 4).map((chunk) => chunk.length), [0]);
  assert.deepEqual(cut([new Uint8Array(0)], 4).map((chunk) => chunk.length), [0]);
});

Deno.test("createChunker() keeps nothing of a piece, so the caller may reuse it", () => {
  const chunker = createChunker({ chunkBytes: 4 });
  const chunks = [Uint8Array.of(1), Uint8Array.of(2, 3, 4, 5, 6, 7, 8, 9)].flatMap((piece) => {
    const done = chunker.push(piece);
    piece.fill(0);
    return done;
  });
  assert.deepEqual([...chunks, chunker.end() ?? []].map((chunk) => [...chunk].join("")), [
    "1234",
    "5678",
    "9",
  ]);
});
