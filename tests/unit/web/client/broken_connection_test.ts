import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect, mayHaveHappened } from "../../../../web/client/connection.ts";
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
