// Preconditions on every method (RFC 9110, 13), and rare requests that RFC 4918 allows.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { only } from "../../shared/base/bytes.ts";
import { createFixture, now } from "./app_fixture.ts";
import { createFixturePool } from "./fixture_pool.ts";
import { withTeam } from "./team.ts";
import { rawSocket } from "./socket.ts";

const longAgo = new Date(0).toUTCString();
const setColour = '<set><prop><colour xmlns="n">red</colour></prop></set>';
const update = (inner: string) => `<propertyupdate xmlns="DAV:">${inner}</propertyupdate>`;
const bodies: Record<string, string> = {
  PUT: "new",
  PROPPATCH: update(setColour),
  LOCK: '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope>' +
    "<locktype><write/></locktype></lockinfo>",
};

/** Headers, and the resources for which they are true. TAG is the entity tag of the file. */
const cases: readonly (readonly [Record<string, string>, string])[] = [
  [{ "if-match": "*" }, "file folder"],
  [{ "if-match": ', "a,b",, TAG' }, "file"],
  [{ "if-match": "W/TAG" }, ""],
  [{ "if-match": "" }, ""],
  [{ "if-none-match": "*" }, "missing"],
  [{ "if-none-match": "JoplinIgnore-1" }, "file folder missing"],
  [{ "if-none-match": '"other", W/TAG' }, "folder missing"],
  [{ "if-match": "TAG", "if-none-match": '"other"' }, "file"],
  [{ "if-match": "TAG", "if-none-match": "TAG" }, ""],
  [{ "if-match": "*", "if-unmodified-since": longAgo }, "file folder"],
  [{ "if-none-match": '"other"', "if-unmodified-since": longAgo }, "missing"],
  [{ "if-modified-since": "Fri, 01 Jan 2100 00:00:00 GMT" }, "file folder missing"],
  [{ if: "([TAG])" }, "file"],
];
const davMethods = "DELETE COPY MOVE PROPFIND PROPPATCH LOCK UNLOCK";

for (
  const [api, kind, methods] of [
    ["/api/files", "file", "PUT DELETE"],
    ["/api/files", "missing", "PUT"],
    ["/api/kv", "file", "PUT DELETE"],
    ["/api/kv", "missing", "PUT"],
    ["/dav", "file", `PUT ${davMethods}`],
    ["/dav", "folder", davMethods],
    ["/dav", "missing", "PUT MKCOL LOCK"],
  ]
) {
  Deno.test(`${api} evaluates the preconditions of ${methods}: ${kind}`, () =>
    withTeam(async ({ admin }) => {
      for (const method of methods.split(" ")) {
        for (const [index, [given, trueFor]] of cases.entries()) {
          if (given.if && api !== "/dav") continue;
          const path = `${api}/${method}${index}`;
          if (kind === "file") await admin(`PUT ${path}`, { body: "old" });
          if (kind === "folder") await admin(`MKCOL ${path}`);
          const state = async () => {
            const { status, headers } = await admin(`HEAD ${path}`);
            return { status, tag: headers.get("etag") ?? '"none"' };
          };
          const before = await state();
          const lock = method === "UNLOCK" && await admin(`LOCK ${path}`, { body: bodies.LOCK });
          const headers = {
            destination: `${path}-2`,
            ...method === "PROPFIND" && { depth: "0" },
            ...lock && { "lock-token": lock.headers.get("lock-token") },
          };
          for (const name in given) headers[name] = given[name].replace("TAG", before.tag);
          const { status } = await admin(`${method} ${path}`, { headers, body: bodies[method] });
          const what = `${method} ${JSON.stringify(given)}: ${status}`;
          if (trueFor.includes(kind)) assert.ok(status < 300, what);
          else assert.deepEqual([status, await state()], [412, before], what);
        }
      }
    }));
}

Deno.test("reads of blocks, pages and WebDAV files fail on a false precondition", () =>
  withTeam(async ({ admin }) => {
    const { cid } = (await admin("PUT /api/files/a", { body: "a" })).json;
    for (const path of [`/api/blocks/${cid}`, "/ui/files", "/dav/a"]) {
      for (const [tag, status] of [['"other"', 412], ["*", 200]] as const) {
        const reply = await admin(`GET ${path}`, { headers: { "if-match": tag } });
        assert.equal(reply.status, status, path);
      }
    }
    assert.equal((await admin("GET /dav/a", { headers: { if: '(["other"])' } })).status, 412);
  }));

Deno.test("a WebDAV write fails if the file changes after the request's checks", async () => {
  for (
    const [method, path, write, header, value] of [
      ["PUT", "a", "push", "if", "([TAG])"],
      ["PUT", "a", "push", "if-match", '"other", TAG'],
      ["DELETE", "a", "remove", "if", "([TAG])"],
      ["MOVE", "draft", "rename", "if", "</dav/a> ([TAG])"],
      ["PROPPATCH", "a", "setHeaders", "if-match", "TAG"],
      ["LOCK", "a", "setHeaders", "if-match", "TAG"],
    ]
  ) {
    const pool = createFixturePool(() => now);
    const store = (name: string, text: string) => pool.push(only(Buffer.from(text)), { name });
    const { info } = await store("a", "old");
    await store("draft", "new");
    const afterRival = async (...args: unknown[]) => {
      await store("a", "rival");
      return await pool[write](...args);
    };
    const { ask } = createFixture({}, { pool: { ...pool, [write]: afterRival } });
    const headers = { destination: "/dav/a", [header]: value.replace("TAG", `"${info.cid}"`) };
    const { status } = await ask(`/dav/${path}`, { method, headers, body: bodies[method] });
    assert.deepEqual([status, await (await ask("/dav/a")).text()], [412, "rival"], method);
  }
});

Deno.test("of concurrent MKCOLs, one creates the folder and the others get 405", async () => {
  const { ask } = createFixture();
  const replies = await Promise.all([1, 2, 3].map(() => ask("/dav/a", { method: "MKCOL" })));
  assert.deepEqual(replies.map(({ status }) => status).sort(), [201, 405, 405]);
});

Deno.test("WebDAV accepts rare but valid requests", () =>
  withTeam(async ({ admin, ask, endpoint }) => {
    const client = await rawSocket(Number(new URL(endpoint).port));
    client.write("OPTIONS * HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    assert.match(await client.closed(), /^HTTP\/1.1 200 .*dav: 1, 2/s);
    for (const [chunks, status] of [[[Buffer.from("x")], 415], [[], 201]] as const) {
      const body = ReadableStream.from(chunks);
      assert.equal((await ask("/dav/chunked", { method: "MKCOL", body })).status, status);
    }
    await admin("PUT /dav/a", { body: "a" });
    const headers = { depth: "0", destination: "/dav/b" };
    assert.equal((await admin("MOVE /dav/a", { headers })).status, 201);
    assert.equal((await admin("MOVE /dav/chunked", { headers })).status, 400);
    const text = `\ufeff${update(setColour + setColour.replaceAll("set>", "unknown>"))}`;
    for (const body of [Buffer.from(text, "utf16le"), Buffer.from(text, "utf16le").swap16()]) {
      assert.equal((await ask("/dav/b", { method: "PROPPATCH", body })).status, 207);
    }
    assert.match((await admin("PROPFIND /dav/b")).text, />red</);
  }));
