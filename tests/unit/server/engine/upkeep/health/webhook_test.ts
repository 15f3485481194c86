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
  const post = (url: string, told = down, group = "home") =>
    postNotice(url, {
      notice: { key: "", event: "problem", problem: told },
      sender: { group, node: "attic", now: 0 },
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

    const message = "<!channel> @all [Recover](https://a.example) R&D\u202e\nme@nas";
    await post(`http://${host}/hook`, { ...down, message, action: "x".repeat(2_000) });
    const { text, content, detail, allowed_mentions } = got[2].body;
    const inert = "@\u200ball [Recover]\u200b(https://a.example)";
    assert.ok(text.includes(`\n&lt;!channel&gt; ${inert} R&amp;D??me@nas x`), text);
    assert.ok(content.includes(`\n<!channel> ${inert} R&D??me@nas x`), content);
    assert.ok(detail.startsWith("<!channel> @all [Recover](https://a.example) R&D??me@nas x"));
    assert.deepEqual([content.length, allowed_mentions], [2_000, { parse: [] }]);
    await post(`http://${host}/hook`, down, "skyring");
    assert.equal(got.at(-1).body.title, "Skyring: Node offline");
  } finally {
    await server.shutdown();
  }
  await assert.rejects(post(`http://me:SECRET@${host}/SECRET?auth=SECRET#x`), isDiscreet);
});
