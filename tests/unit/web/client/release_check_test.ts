import assert from "node:assert/strict";
import { oldestPeerVersion } from "../../../../shared/base/version.ts";
import { SkyringClient } from "../../../../web/client/skyring_client.ts";

const needs = { release: "3.1.0", action: "use --new" };

/** A node that accepts every request, and lists them. */
function startNode(version: string, status: { oldestVersion?: string } = {}) {
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    node.requests.push(`${request.method} ${new URL(request.url).pathname}`);
    const headers = { "skyring-version": node.version };
    return Response.json({ version: node.version, ...status }, { headers });
  });
  const node = {
    version,
    requests: [] as string[],
    url: `http://127.0.0.1:${server.addr.port}`,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
  return node;
}

Deno.test("a node older than the previous release gets no change until it is upgraded", async () => {
  await using node = startNode("0.9.0");
  const client = new SkyringClient(node.url);
  const message = `Cannot use the pool: a node runs 0.9.0; ` +
    `upgrade all nodes to ${oldestPeerVersion} or later`;
  for (const method of ["DELETE", "POST", "GET"]) {
    await assert.rejects(client.json(method, "/api/x"), { code: "node_too_old", message });
  }
  for (const uploader of [client, new SkyringClient(node.url)]) {
    await assert.rejects(uploader.files.put("a", "text"), { code: "node_too_old" });
  }
  assert.deepEqual(node.requests.filter((line) => !line.startsWith("GET")), []);

  node.version = oldestPeerVersion;
  await client.json("DELETE", "/api/x");
  assert.equal(node.requests.at(-1), "DELETE /api/x");
});

Deno.test("a client asks for the release only before a change that is its first request", async () => {
  await using node = startNode(oldestPeerVersion);
  for (const methods of [["GET", "POST"], ["POST", "DELETE"]]) {
    const client = new SkyringClient(node.url);
    for (const method of methods) await client.json(method, "/x");
  }
  assert.deepEqual(node.requests, ["GET /x", "POST /x", "GET /health", "POST /x", "DELETE /x"]);
});

Deno.test("a change skips a node that is too old", async () => {
  await using old = startNode("0.9.0");
  await using current = startNode(oldestPeerVersion);
  await new SkyringClient([old.url, current.url]).json("POST", "/x");
  assert.deepEqual([old.requests, current.requests.at(-1)], [["GET /health"], "POST /x"]);
});

Deno.test("a request that needs a release is sent only if all nodes have it", async () => {
  const message = "Cannot use --new: a node runs 3.0.0; upgrade all nodes to 3.1.0 or later";
  await using old = startNode("3.0.0", { oldestVersion: "3.0.0" });
  await using mixed = startNode("3.1.0", { oldestVersion: "3.0.0" });
  for (const { url, requests } of [old, mixed]) {
    await assert.rejects(new SkyringClient(url).json("POST", "/x", { needs }), { message });
    assert.deepEqual(requests, ["GET /api/status"]);
  }
  await using upgraded = startNode("3.1.0", { oldestVersion: "3.1.0" });
  await new SkyringClient(upgraded.url).json("POST", "/x", { needs });
  assert.deepEqual(upgraded.requests, ["GET /api/status", "POST /x"]);
});

Deno.test("a restore under a new name is not sent to the previous release", async () => {
  await using node = startNode(oldestPeerVersion, { oldestVersion: oldestPeerVersion });
  const { trash } = new SkyringClient(node.url).files;
  for (const options of [{ to: "new/" }, { to: "new/", operation: "id" }]) {
    await assert.rejects(trash.restore("old/", options), { code: "node_too_old" });
  }
  assert.deepEqual(node.requests.filter((line) => !line.startsWith("GET")), []);
});
