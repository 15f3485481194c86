import assert from "node:assert/strict";
import { entryAt } from "../../../../server/transfer/local/local_entry.ts";
import { hashOf } from "../../../../server/transfer/same_content.ts";
import { GiB, MiB } from "../../../../shared/base/limits.ts";
import { transferContextOf } from "../../../../server/transfer/transfer_context.ts";

Deno.test("hashOf() shows its progress in a huge file, and stops when it is interrupted", async () => {
  const path = await Deno.makeTempFile();
  try {
    await Deno.truncate(path, GiB);
    const abort = new AbortController();
    const lines = [];
    const complain = (line) => lines.push(line) === 3 && abort.abort();
    let now = 0;
    const command = { terminal: { complain }, now: () => now += 5_000, signal: abort.signal };
    const hashes = new Map();
    await assert.rejects(
      hashOf(transferContextOf(command), entryAt(path), { chunkBytes: MiB, hashes }),
      {
        name: "AbortError",
      },
    );
    assert.match(lines.at(-1), /^comparing .* MB of 1\.07 GB .* left/);
    assert.equal(hashes.size, 0);
  } finally {
    await Deno.remove(path);
  }
});
