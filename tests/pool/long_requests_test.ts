// Requests that look up every block of a file must keep their connections alive.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { DatabaseReader } from "../../server/platform/disk/database_reader.ts";
import { reportProgress } from "../../server/platform/work/work_progress.ts";
import { lateType } from "../../shared/api/late_response.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { connect } from "../../web/client/connection.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { stamped } from "../http/html_forms.ts";

/** Makes each lookup of four or more blocks take 12 seconds, and counts the late responses. */
function slowLookups() {
  const { preload } = DatabaseReader.prototype;
  const { fetch } = globalThis;
  DatabaseReader.prototype.preload = function (items, read) {
    const isSlow = Array.isArray(items) && /^baf/.test(items[3]);
    return isSlow ? waitFor(12_000) : preload.call(this, items, read);
  };
  let late = 0;
  globalThis.fetch = async (...request) => {
    const response = await fetch(...request);
    if (response.headers.get("content-type") === lateType) late++;
    return response;
  };
  return {
    async assertKeptAlive(action) {
      late = 0;
      const result = await action();
      assert.equal(late, 1, String(action));
      return result;
    },
    [Symbol.dispose]() {
      DatabaseReader.prototype.preload = preload;
      globalThis.fetch = fetch;
    },
  };
}

simulatedTest("completions, copies, restores and sync --free are kept alive", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const { files } = new SkyringClient(node.url, { token: testToken });
  const cli = async (...words: string[]) => {
    const { code, text } = await runVerb(words, { ...pool, url: node.url, token: testToken });
    assert.equal(code, 0, text);
  };
  using disk = slowLookups();
  const name = "team/video/a";
  const { cid } = await disk.assertKeptAlive(() =>
    files.put(name, randomBytes(3 * MiB), { partBytes: MiB })
  );
  await disk.assertKeptAlive(() => cli("cp", name, "b"));
  await files.delete("b");
  assert.equal((await disk.assertKeptAlive(() => files.link("b", cid))).cid, cid);

  await cli("sync", "--once", "local", "team");
  assert.ok(existsSync(`${pool.folder}/local/video/a`));
  await disk.assertKeptAlive(() => cli("sync", "--once", "local", "team", "--free", "team/video"));
  assert.ok(!existsSync(`${pool.folder}/local/video/a`));

  const page = await node.fetch("/ui/forms/file/copy", {
    method: "POST",
    headers: { "upgrade-insecure-requests": "1" },
    body: stamped({ name, cid, as: "c" }),
  });
  assert.match(await page.text(), /Keep this page open.*"refresh" content="0;url=\/ui\/file/);
  const plain = await node.json(`/api/files/${name.replace(/[^/]*$/, "c")}?view=info`);
  assert.equal(plain.cid, cid, "other clients get the usual response");
});

simulatedTest("a client waits for as long as the work advances", async (_, world) => {
  world.limitMs = 3 * 3_600_000;
  let left = 0;
  await using server = Deno.serve({}, async ({ url, signal }) => {
    const { pathname } = new URL(url);
    if (pathname === "/health") return new Response();
    for (let step = 0; step < (pathname === "/hour" ? 450 : 3); step++) {
      await waitFor(8_000);
      reportProgress(signal);
    }
    if (pathname === "/refused") throw new SkyringError("full", "Cannot store the file");
    if (pathname === "/hung") await waitFor(3_600_000, signal).then(() => left++);
    return Response.json({ done: true }, { headers: { etag: "a" } });
  });
  const connection = connect([`http://127.0.0.1:${server.addr.port}`], {});
  const get = (path: string) => connection.askJson("GET", path, { mayBeSlow: true });
  const { value, headers } = await get("/hour");
  assert.deepEqual([value, headers.get("etag")], [{ done: true }, "a"]);
  await assert.rejects(get("/refused"), { code: "full" });
  await assert.rejects(get("/hung"), { code: "timeout" });
  await waitFor(1_000);
  assert.equal(left, 1, "the work ends when its client leaves");
});
