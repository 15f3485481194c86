// A change of many names shares its commits, and reads each record only a few times.

import assert from "node:assert/strict";
import { CatalogRows } from "../../../server/engine/names/catalog_rows.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { DeleteObjectsCommand } from "../../packages/aws_s3.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { operate } from "../backup_fixture.ts";
import { sdkClient } from "../fetch_sdk.ts";
import { LocalPool } from "../local_pool.ts";

const files = 128;
const deferredMs = 12_000;

simulatedTest("changes of many names share their work", async (_, world) => {
  using cleanup = new DisposableStack();
  let scanned = 0;
  const page = cleanup.adopt(CatalogRows.prototype.page, (one) => CatalogRows.prototype.page = one);
  CatalogRows.prototype.page = function (query) {
    const entries = page.call(this, query);
    scanned += entries.length;
    return entries;
  };
  /** Checks what an action and its background work cost for each file. */
  const assertAtMost = async (limits: Record<string, number>, action: () => Promise<unknown>) => {
    await waitFor(deferredMs);
    const before = { ...world.counts, scanned };
    await action();
    await waitFor(deferredMs);
    const after = { ...world.counts, scanned };
    for (const [name, limit] of Object.entries(limits)) {
      const cost = (Reflect.get(after, name) - Reflect.get(before, name)) / files;
      assert.ok(cost > 0 && cost <= limit, `${action}: ${cost} ${name} for each file`);
    }
  };

  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  const names = Array.from({ length: files }, (_, at) => `${at}.txt`);
  await Promise.all(names.map((name) => send(`PUT /api/files/office/old/${name}`, name)));
  await run("backup --files-only saved");
  // The first rename, like the first S3 deletion below, must give the bucket its marker.
  const renaming = { fsyncs: 0.2, scanned: 5, statements: 24 };
  await assertAtMost(renaming, () => run("mv office/old office/new"));
  await assertAtMost({ fsyncs: 0.12, scanned: 3 }, () => run("rm -r --force office/new"));

  await using fresh = await LocalPool.start({ nodes: 1 });
  const second = operate(fresh, pool.folder);
  await assertAtMost({ fsyncs: 0.12 }, () => second.run("backup --restore saved"));
  const key = await second.send("POST /api/access", {});
  const Delete = { Objects: names.map((name) => ({ Key: `old/${name}` })) };
  await assertAtMost({ fsyncs: 0.12 }, async () => {
    const command = new DeleteObjectsCommand({ Bucket: "office", Delete });
    const { Deleted } = await sdkClient({ ...key, endpoint: second.url }).send(command);
    assert.equal(Deleted?.length, files);
  });

  // A drive's upload checks its name and its parent for a folder.
  const dav = async (method: string, path: string, body?: string) => {
    const response = await fresh.node(0).fetch(`/dav/drive/${path}`, { method, body });
    await response.arrayBuffer();
    return response.status;
  };
  assert.deepEqual([await dav("MKCOL", ""), await dav("MKCOL", "sub")], [201, 201]);
  await assertAtMost({ statements: 18 }, async () => {
    for (const name of names) assert.equal(await dav("PUT", name, `drive ${name}`), 201);
  });
  assert.deepEqual([await dav("PUT", "sub", "x"), await dav("PUT", "no/a", "x")], [405, 409]);
});
