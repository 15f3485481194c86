import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect, mayHaveHappened } from "../../../../web/client/connection.ts";
import { FileWrites } from "../../../../web/client/file_writes.ts";
import { bodyOf } from "../../../../web/client/sent_body.ts";

Deno.test("a change is repeated, with its key, after its only node resets the connection", async () => {
  const keys: unknown[] = [];
  const server = createServer((request, response) => {
    const isReset = request.method !== "GET" && keys.push(request.headers["idempotency-key"]) !== 2;
    if (isReset) request.socket.resetAndDestroy();
    else response.setHeader("connection", "close").end("{}");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    const connection = connect([`http://127.0.0.1:${(server.address() as AddressInfo).port}`], {});
    await connection.askJson("GET", "/api/files");
    await connection.askJson("PUT", "/api/files/a", { body: bodyOf(new Uint8Array(9)) });
    assert.deepEqual(keys, [keys[0], keys[0]]);
    // Without a key, the node could apply it twice.
    await assert.rejects(connection.askJson("POST", "/api/moves"), { code: "unreachable" });
    assert.equal(keys.length, 3);
    server.prependOnceListener("request", () => server.close());
    await assert.rejects(connection.askJson("DELETE", "/api/files/a"), mayHaveHappened);
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
});

Deno.test("uploads that insist outlast the restart of their only node", async () => {
  const stored: string[] = [];
  const server = createServer((request, response) => {
    if (request.method === "PUT") stored.push(`${request.url}`);
    request.resume().on("end", () => response.setHeader("connection", "close").end("{}"));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  const writes = new FileWrites(connect([`http://127.0.0.1:${port}`], {}));
  const waiting = new Set<string>();
  const put = (name: string, insists: boolean) => {
    const bytes = new Uint8Array(9);
    const onWait = () => void (waiting.add(name).size === 3 && server.listen(port, "127.0.0.1"));
    const sent = { body: bodyOf(bytes), onProgress: undefined, partBytes: undefined };
    return writes.write(
      name,
      { insists, onWait },
      {
        query: { "chunk-size": undefined, type: undefined },
        sent: { ...sent, key: undefined },
        batched: name === "alone" ? undefined : bytes,
      },
    );
  };
  try {
    await assert.rejects(put("alone", false), { code: "unreachable" });
    await Promise.all(["a", "alone", "b"].map((name) => put(name, true)));
    assert.deepEqual(stored.sort(), ["/api/files/a", "/api/files/alone", "/api/files/b"]);
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
});

Deno.test("a repeated change does not report a refusal that it may have caused", async () => {
  let changes = 0;
  const server = createServer((request, response) => {
    if (request.method === "PUT" && changes++ === 0) return void request.socket.resetAndDestroy();
    response.writeHead(changes > 0 ? 401 : 200, { connection: "close" }).end("{}");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  try {
    const connection = connect([`http://127.0.0.1:${(server.address() as AddressInfo).port}`], {});
    const change = () => connection.askJson("PUT", "/api/token", { json: {} });
    await assert.rejects(change(), { code: "outcome_unknown" });
    await assert.rejects(change(), { code: "unauthorized" });
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
});
