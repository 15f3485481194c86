// Several requests on one connection, sent before the first response.

import assert from "node:assert/strict";
import type { FetchHandler } from "../../server/api/http/adapter.ts";
import { KiB } from "../../shared/base/limits.ts";
import { text, withServer } from "./bare_server.ts";
import { rawSocket } from "./socket.ts";

Deno.test("pipelined requests take effect in order", async () => {
  let stored = "none";
  const handler: FetchHandler = async (request) => {
    if (request.method === "PUT") stored = (await request.text()).trim();
    return text(`<${stored}>`);
  };
  await withServer(handler, async (port) => {
    const client = await rawSocket(port);
    const get = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
    const put = "PUT / HTTP/1.1\r\nHost: x\r\n";
    const puts = [
      `${put}Content-Length: 3\r\n\r\none`,
      `${put}Transfer-Encoding: chunked\r\n\r\n1\r\nt\r\n2\r\nwo\r\n0\r\n\r\n`,
      `${put}Content-Length: ${500 * KiB}\r\n\r\n${"three".padStart(500 * KiB)}`,
    ];
    client.write(get + puts.join(get) + get);
    const seen = (await client.until(/(<\w+>[^<]*){7}/)).match(/(?<=<)\w+/g);
    assert.equal(seen?.join(" "), "none one one two two three three");
    client.socket.destroy();
  });
});

Deno.test("a connection with more than 16 pending responses is closed, and only the first runs", async () => {
  let handled = 0;
  const handler: FetchHandler = ({ signal }) => {
    handled++;
    return new Promise((resolve) => signal.addEventListener("abort", () => resolve(text("late"))));
  };
  await withServer(handler, async (port) => {
    for (const method of ["GET", "HEAD", "DELETE"]) {
      for (const count of [17, 1_000]) {
        handled = 0;
        const client = await rawSocket(port);
        client.write(`${method} / HTTP/1.1\r\nHost: x\r\n\r\n`.repeat(count));
        assert.deepEqual([await client.closed(), handled], ["", 1], `${count} times ${method}`);
      }
    }
  });
});

Deno.test("refusals of a missing Host or an unknown Expect count as pending", async () => {
  const refused = { 400: "", 417: "Host: x\r\nExpect: other\r\n" };
  const handler: FetchHandler = ({ signal }) =>
    new Promise((resolve) => signal.addEventListener("abort", () => resolve(text("late"))));
  await withServer(handler, async (port) => {
    for (const [status, headers] of Object.entries(refused)) {
      const request = `GET / HTTP/1.1\r\n${headers}\r\n`;
      const client = await rawSocket(port);
      client.write(request);
      await client.until(new RegExp(`^HTTP/1.1 ${status} `));
      client.socket.destroy();
      const flooder = await rawSocket(port);
      flooder.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n" + request.repeat(16));
      assert.equal(await flooder.closed(), "");
    }
  });
});

Deno.test("a client can keep 16 requests pipelined", async () => {
  let handled = 0;
  await withServer(() => text(`<${++handled}>`), async (port) => {
    const client = await rawSocket(port);
    for (const last of [16, 32, 48]) {
      client.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(16));
      await client.until(new RegExp(`<${last}>`));
    }
    assert.equal(handled, 48);
    client.socket.destroy();
  });
});
