// Zeros become holes, wherever the pieces of a download end.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { appendSparse } from "../../../../../server/transfer/local/sparse_file.ts";

Deno.test("appendSparse() writes the same bytes, and takes no space for zeros", async () => {
  const content = Buffer.alloc(8 * 2 ** 20 + 5);
  for (const at of [4095, 4096, 70_000, 3 * 2 ** 20 - 1]) content[at] = 7;
  for (const pieceBytes of [content.length, 65_536, 9_973]) {
    const path = Deno.makeTempFileSync();
    try {
      using file = Deno.openSync(path, { write: true });
      for (let length = 0; length < content.length; length += pieceBytes) {
        const bytes = content.subarray(length, length + pieceBytes);
        await appendSparse(file, { bytes, length });
        assert.equal(file.statSync().size, length + bytes.length);
      }
      assert.ok(content.equals(Deno.readFileSync(path)));
      assert.ok((file.statSync().blocks ?? 0) * 512 < 2 ** 20);
    } finally {
      Deno.removeSync(path);
    }
  }
});
