import assert from "node:assert/strict";
import { appendPiece, joined } from "../../../../shared/base/bytes.ts";

Deno.test("appendPiece() keeps a body that comes byte by byte in few pieces", () => {
  const body = Uint8Array.from({ length: 5_000 }, (_, at) => at);
  const pieces: Uint8Array[] = [];
  for (const byte of body) appendPiece(pieces, Uint8Array.of(byte));
  assert.deepEqual([joined(pieces), pieces.length], [body, 10]);
});
