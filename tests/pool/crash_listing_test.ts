// Listings after every node has lost its latest catalog commits, as in a power failure.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { Records } from "../../server/engine/names/records.ts";
import { databaseFile } from "../../server/platform/disk/renewal.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { until } from "../e2e/until.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

const names = Array.from({ length: 20 }, (_, index) => `new/${10 + index}`);

/** Uploads the test files, stops the pool, and deletes the files' rows from each node's catalog. */
async function loseCatalogCommits(pool: LocalPool, moreSql: (node: LocalNode) => string) {
  for (const node of pool.nodes) {
    await node.json("/api/workers/record%20sweep/pause", { method: "POST" });
  }
  for (const name of names) {
    await pool.node(0).json(`/api/files/${name}`, { method: "PUT", body: name });
  }
  await Promise.all(pool.nodes.map((node) => node.stop()));
  for (const node of pool.nodes) {
    const database = new DatabaseSync(join(node.folder, databaseFile));
    database.exec(`DELETE FROM catalog WHERE name LIKE 'new/%'; ${moreSql(node)}`);
    database.close();
  }
}

/** The listed names, or undefined if the node reports that some may be missing. */
async function completeListing(node: LocalNode): Promise<string[] | undefined> {
  const response = await node.fetch("/api/files?prefix=new/");
  const { items } = await response.json();
  if (response.status === 503 || response.headers.has("skyring-stale")) return undefined;
  return items.map(({ name }: { name: string }) => name);
}

const histories = {
  "this release": "",
  "a release without a vote log": "DELETE FROM vote_log; UPDATE vote_log_run SET run = 'earlier'",
};
for (const [release, sql] of Object.entries(histories)) {
  simulatedTest(`the first listing after a crash of ${release} is complete`, async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    await loseCatalogCommits(pool, () => sql);
    await pool.node(0).start();
    await pool.settled({ membersOnly: true });
    assert.deepEqual(await completeListing(pool.node(0)), names);
  });
}

simulatedTest("no node claims a complete listing until the voters recover", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  // Clear the last node's vote log, so that it acts like a non-voter with nothing to recover.
  await loseCatalogCommits(pool, (node) => node === pool.node(2) ? "DELETE FROM vote_log" : "");
  const { read } = Records.prototype;
  Records.prototype.read = function (key, options) {
    if (key.name !== names[0]) return read.call(this, key, options);
    return Promise.reject(new SkyringError("no_quorum", "Cannot read: no voter responded"));
  };
  try {
    await Promise.all(pool.nodes.map((node) => node.start()));
    await pool.settled({ membersOnly: true });
    for (const node of pool.nodes) {
      assert.equal(await completeListing(node), undefined, node.name);
      const dav = await node.fetch("/dav/new/", { method: "PROPFIND", headers: { depth: "1" } });
      assert.equal(dav.status, 503, await dav.text());
    }
  } finally {
    Records.prototype.read = read;
  }
  for (const node of pool.nodes) {
    assert.deepEqual(await until("a complete listing", () => completeListing(node)), names);
  }
});
