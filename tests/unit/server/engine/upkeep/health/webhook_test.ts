import assert from "node:assert/strict";
import { postNotice } from "../../../../../../server/engine/upkeep/health/webhook.ts";
import { problem } from "../../../../../../shared/upkeep/health/problem.ts";

Deno.test("postNotice() logs in, follows no redirect, and keeps the address secret", async () => {
  const got: { headers: Headers; body: Record<string, unknown> }[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    got.push({ headers: new Headers(request.headers), body: await request.json() });
    return request.url.endsWith("/hook")
      ? new Response("ok")
      : new Response(null, { status: 307, headers: { location: "/hook" } });
  });
  const host = `127.0.0.1:${server.addr.port}`;
  const down = problem("node_down", { message: "büro is away.", action: "Start it." });
  const post = (url: string) =>
    postNotice(url, {
      notice: { key: "", event: "problem", problem: down },
      sender: { group: "home", node: "attic", now: 0 },
      signal: new AbortController().signal,
    });
  const isDiscreet = (error: Error) =>
    /^Cannot post/.test(error.message) && !/SECRET/.test(error.message);
  try {
    await post(`http://me:p%40ss@${host}/hook`);
    assert.equal(got[0]?.headers.get("authorization"), `Basic ${btoa("me:p@ss")}`);
    assert.equal(got[0]?.body["text"], "Skyring home: Node offline\nbüro is away. Start it.");
    await assert.rejects(post(`http://${host}/SECRET`), isDiscreet);
    assert.equal(got.length, 2);
  } finally {
    await server.shutdown();
  }
  await assert.rejects(post(`http://me:SECRET@${host}/SECRET?auth=SECRET#x`), isDiscreet);
});
