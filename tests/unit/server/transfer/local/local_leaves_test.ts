// The leaves of local files, at the sizes where parts and threads take turns.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { leavesOf } from "../../../../../server/transfer/local/local_leaves.ts";
import { KiB, MiB } from "../../../../../shared/base/limits.ts";
import { inFolder } from "../../../../temp_folder.ts";

Deno.test("leavesOf() hashes each leaf once and in order, with and without threads", () =>
  inFolder(async (folder) => {
    const path = `${folder}/file`;
    const words = new Uint32Array(81 * MiB / 4);
    for (let at = 0; at < words.length; at++) words[at] = at;
    const bytes = new Uint8Array(words.buffer);
    await Deno.writeFile(path, bytes);
    const cases = [
      [81 * MiB, MiB],
      [80 * MiB, MiB],
      [72 * MiB, 256 * KiB],
      [64 * MiB + 1, 300_001],
      [8 * MiB, MiB],
      [1, MiB],
      [0, MiB],
    ] as const;
    for (const [size, chunkBytes] of cases) {
      await Deno.truncate(path, size);
      const expected = Array.from({ length: Math.ceil(size / chunkBytes) }, (_, at) => {
        const leaf = bytes.subarray(at * chunkBytes, Math.min(size, (at + 1) * chunkBytes));
        return `${createHash("sha256").update(leaf).digest("hex")} ${leaf.length}`;
      });
      const found = await Array.fromAsync(leavesOf(path, chunkBytes));
      assert.deepEqual(found.map(({ digest, size }) => `${digest.toHex()} ${size}`), expected);
    }
  }));
