import assert from "node:assert/strict";
import { WorkerClient } from "../../../../../server/platform/work/worker_client.ts";

Deno.test("WorkerClient matches replies to requests, and fails the rest after a crash", async () => {
  const script = "onmessage = ({ data }) => postMessage(data.toUpperCase())";
  const client = new WorkerClient(new URL(`data:text/javascript,${encodeURIComponent(script)}`));
  assert.deepEqual(await Promise.all([client.request("a"), client.request("b")]), ["A", "B"]);
  void client.request(1);
  await assert.rejects(client.request(2), /toUpperCase/);
  assert.ok(client.isStopped);
  client.stop("a later reason");
  await assert.rejects(client.request("c"), /toUpperCase/);
});
