// Changed blocks on real nodes: with an erasure code while a node stops.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { openLine } from "../e2e/cut_line.ts";
import { testToken as token } from "../http/token_fetch.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";

const old = bytesOf(1, 64 * MiB);
const edited = old.with(5 * MiB, 1).with(5 * MiB + 1, 2).with(60 * MiB, 1).with(60 * MiB + 1, 2);

Deno.test({
  ...inProcess,
  name: "an edit of a coded file sends its changed blocks, although its node stops halfway",
  async fn() {
    await using pool = await LocalPool.start({ nodes: 7 });
    await using first = await openLine(pool.node(6).url);
    await using second = await openLine(pool.node(1).url);
    const direct = new SkyringClient(pool.node(0).url, { token, patienceMs: 60_000 });
    const code = { need: 4, replicas: 3 };
    await direct.files.put("coded/file", old, code);
    let stopped: Promise<void> | undefined;
    first.after(MiB / 2, () => {
      first.isCut = true;
      stopped = pool.node(6).stop();
    });
    const { files } = new SkyringClient([first.url, second.url], { token, patienceMs: 60_000 });
    const stored = await files.put("coded/file", edited, code);
    assert.ok(stopped !== undefined);
    await stopped;
    assert.equal(stored.need, 4);
    const got = await files.get("coded/file", { old: new Blob([old]) });
    assertSameBytes(await got.bytes(), edited);
    assert.ok(second.sent < 3 * MiB && second.received < 3 * MiB, `${second.sent} bytes sent`);
    assertSameBytes(await (await direct.files.get("coded/file")).bytes(), edited);
  },
});
