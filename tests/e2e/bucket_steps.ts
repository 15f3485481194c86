// The settings of buckets through the gateway and an edge node of a pool, while a node is killed.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import type { NodePool } from "./node_pool.ts";
import { sdkClient } from "./s3_sdk.ts";
import { until } from "./until.ts";
import { send } from "../http/s3_server.ts";
import { fetchWithToken } from "../http/token_fetch.ts";

const Bucket = "media";
const root = { id: "root", secret: "root-secret" };
/** The flags that the nodes need. */
export const bucketFlags = [
  `--access-key=${root.id}`,
  `--secret-key=${root.secret}`,
  "--buckets=media:download,inbox:upload,kept",
  "--site-domain=site.localhost",
];

/** What a web application does, through one entrance. */
async function useBuckets(endpoint: string, Key: string): Promise<void> {
  const s3 = sdkClient({ endpoint, id: "app", secret: "app-secret" });
  await s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body: Key, Tagging: "a=b" }));
  const read = await send(`${endpoint}/media/${Key}`, { headers: { origin: "https://app.test" } });
  const told = ["x-amz-tagging-count", "access-control-allow-origin"].map((name) =>
    read.headers.get(name)
  );
  assert.deepEqual([read.text, ...told], [Key, "1", "*"]);
  for (const host of ["media.localhost", "media.site.localhost"]) {
    assert.equal((await send(`${endpoint}/${Key}`, { headers: { host } })).text, Key, host);
  }
  assert.equal(
    (await send(`${endpoint}/media/${Key}`, { headers: { host: "rebound.test" } })).status,
    403,
  );
  const body = new FormData();
  body.append("key", Key);
  body.append("file", new Blob(["by a form"]));
  assert.equal((await fetch(`${endpoint}/inbox`, { method: "POST", body })).status, 204);
  for (const path of [`/inbox/${Key}`, "/media", "/kept/a"]) {
    assert.equal((await send(endpoint + path)).status, 403, path);
  }
  assert.equal((await send(`${endpoint}/minio/health/live`)).status, 200);
  const { VersionId } = await s3.send(new sdk.PutObjectCommand({ Bucket: "kept", Key, Body: Key }));
  const removal = s3.send(new sdk.DeleteObjectCommand({ Bucket: "kept", Key, VersionId }));
  await assert.rejects(removal, { name: "AccessDenied" });
  s3.destroy();
}

/** Sets and uses the settings. The first node is killed on the way, and is started again. */
export async function keepSettings(
  pool: NodePool,
  { gateway, edge }: { readonly gateway: string; readonly edge: string },
): Promise<void> {
  const api = async (method: string, path: string, json?: object) => {
    const init = { method, headers: { "content-type": "application/json" } };
    const answer = await fetchWithToken(gateway + path, {
      ...init,
      body: json ? JSON.stringify(json) : null,
    });
    await answer.text();
    return answer.ok;
  };
  await until("the buckets", () => api("GET", "/api/buckets/kept"));
  assert.ok(await api("POST", "/api/access", { id: "app", secret: "app-secret" }));
  assert.ok(await api("PATCH", "/api/buckets/media", { website: { index: "index.html" } }));
  const lock = { retention: { mode: "COMPLIANCE", days: 1 } };
  assert.ok(await api("PATCH", "/api/buckets/kept", { lock }));
  await useBuckets(gateway, "before.txt");

  await pool.node(0).kill();
  await useBuckets(gateway, "after.txt");
  await useBuckets(edge, "edge.txt");
  const s3 = sdkClient({ endpoint: gateway, ...root });
  const rule = {
    Status: "Enabled",
    Filter: { Prefix: "before" },
    Expiration: { Date: new Date(0) },
  } as const;
  await s3.send(
    new sdk.PutBucketLifecycleConfigurationCommand({
      Bucket,
      LifecycleConfiguration: { Rules: [rule] },
    }),
  );
  await until(
    "the expiry",
    async () => (await send(`${edge}/media/before.txt`)).status === 404,
  );
  assert.equal((await send(`${edge}/media/after.txt`)).status, 200);

  // A closed bucket is closed on every node at once, also on one that missed the change.
  await s3.send(new sdk.DeleteBucketPolicyCommand({ Bucket }));
  s3.destroy();
  for (const { url } of pool.nodes.slice(1)) {
    assert.equal((await send(`${url}/media/after.txt`)).status, 403);
  }
  pool.node(0).spawn();
  let status = 0;
  await until("an answer of the node that was away", async () => {
    // It does not listen at first.
    const asked = send(`${pool.node(0).url}/media/after.txt`);
    status = await asked.then((answer) => answer.status, () => 503);
    return status !== 503;
  });
  assert.equal(status, 403);
}
