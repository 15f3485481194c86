// A tiny memory budget behind a real listener: who waits, who is refused, and who is cut off.

import assert from "node:assert/strict";
import { RequestMemory } from "../../server/api/http/request_memory.ts";
import { budgetLimitsOf } from "../../shared/access/memory/request_shares.ts";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { CreateBucketCommand, PutObjectCommand } from "../packages/aws_s3.ts";
import { type S3Server, withS3Server } from "./s3_server.ts";
import { type RawSocket, rawSocket } from "./socket.ts";
import { type Person, teamAt } from "./team.ts";
import { testSession } from "./token_fetch.ts";
import { stamped } from "./html_forms.ts";

interface Rig extends S3Server, ReturnType<typeof teamAt> {
  readonly memory: RequestMemory;
  /** Starts an upload of 1 MiB, and sends none of its body. */
  stall(person: Person, name: string): Promise<RawSocket>;
}

/** One such upload is all that a client may hold, and two fill the budget. */
const budgetBytes = 8.2 * MiB;

function withBudget(
  { waitingMax, checkMs }: { readonly waitingMax: number; readonly checkMs?: number },
  use: (rig: Rig) => Promise<void>,
): Promise<void> {
  const { clients, pages } = budgetLimitsOf(Infinity);
  const limits = { pages, clients: { ...clients, bytes: budgetBytes, waitingMax, openMax: 4 } };
  const memory = new RequestMemory(limits, checkMs);
  const run = async (server: S3Server): Promise<void> => {
    const sockets: RawSocket[] = [];
    const stall: Rig["stall"] = async ({ key }, name) => {
      const socket = await rawSocket(Number(new URL(server.endpoint).port));
      sockets.push(socket);
      socket.write(
        `PUT /api/files/${name} HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n` +
          `Authorization: Bearer ${key.secret}\r\nContent-Length: ${MiB}\r\n\r\n`,
      );
      return socket;
    };
    try {
      await use({ ...server, ...teamAt(server.endpoint), memory, stall });
    } finally {
      for (const { socket } of sockets) socket.destroy();
    }
    const lanes = Object.values(memory.lanes);
    await until(
      "all shares are free",
      () =>
        lanes.every((one) =>
          one.heldBytes + one.waiting + one.openCountOf("poll") + one.openCountOf("stream") === 0
        ),
    );
  };
  return withS3Server(run, undefined, memory);
}

Deno.test("a request without a share waits unread, while other users are served", () =>
  withBudget({ waitingMax: 9 }, async ({ add, stall, memory }) => {
    const [anna, ben] = [await add("anna"), await add("ben")];
    const first = await stall(anna, "anna/1");
    await first.until(/100 Continue/);
    const [second, leaving] = [await stall(anna, "anna/2"), await stall(anna, "anna/3")];
    await until("both wait", () => memory.lanes.clients.waiting === 2);
    leaving.socket.destroy();
    await until("one waits", () => memory.lanes.clients.waiting === 1);
    assert.equal((await ben("PUT /api/files/ben/a", { body: "small" })).status, 201);
    assert.equal((await ben("GET /api/files/ben/a")).text, "small");
    assert.equal(second.text(), "");
    first.write(new Uint8Array(MiB));
    await second.until(/100 Continue/);
    second.write(new Uint8Array(MiB));
    await second.until(/201 Created/);
  }));

Deno.test("a full budget says slow down in each protocol, and still serves checks and pages", () =>
  withBudget({ waitingMax: 0 }, async (rig) => {
    const { add, admin, stall, stranger, s3, endpoint } = rig;
    const [anna, ben, cleo] = [await add("anna"), await add("ben"), await add("cleo")];
    await s3.send(new CreateBucketCommand({ Bucket: "bucket" }));
    const { json: file } = await admin("PUT /api/files/a", { body: "text" });
    const { json: link } = await admin("POST /api/links", {
      body: { name: "a", expires: Date.now() + 86_400_000 },
    });
    const stalled = [await stall(anna, "anna/1"), await stall(ben, "ben/1")];
    for (const socket of stalled) await socket.until(/100 Continue/);
    const refusals = [
      [429, await admin("GET /api/files/a")],
      [429, await admin(`GET /ipfs/${file.cid}`)],
      [429, await admin("POST /api/uploads", { body: "{}\n" })],
      [429, await admin("POST /ui/forms/files/archive", { body: stamped({ pick: "a" }) })],
      [429, await stranger(`GET ${link.url}`)],
      [503, await admin("PROPFIND /dav/")],
      [503, await stranger("GET /bucket/a")],
    ] as const;
    for (const [expected, { status, headers, text }] of refusals) {
      assert.deepEqual([status, headers.get("retry-after")], [expected, "2"], text);
    }
    const put = new PutObjectCommand({ Bucket: "bucket", Key: "a", Body: new Uint8Array(MiB) });
    await assert.rejects(s3.send(put), { name: "SlowDown" });

    const { name, value } = testSession();
    const headers = { cookie: `${name}=${value}`, "sec-fetch-site": "same-origin" };
    for (const path of ["/health", "/api/status", "/api/nodes", "/metrics", "/ui/files"]) {
      assert.equal((await stranger(`GET ${path}`, { headers })).status, 200, path);
    }

    // The client's patience is for nodes that fail. It does not limit this wait.
    const client = new SkyringClient(endpoint, { token: cleo.key.secret, patienceMs: 0 });
    const waits: string[] = [];
    const stored = await client.files.put("cleo/a", new Uint8Array(3 * MiB), {
      onWait({ code }) {
        waits.push(code);
        for (const { socket } of stalled) socket.destroy();
      },
    });
    assert.deepEqual([stored.size, waits], [3 * MiB, ["busy"]]);
  }));

Deno.test("stalled clients cannot hold the whole memory budget", () =>
  withBudget({ waitingMax: 9, checkMs: 10 }, async ({ add, admin, stall }) => {
    const [anna, ben] = [await add("anna"), await add("ben")];
    await admin("PUT /api/files/a", { body: "text" });
    const stalled = [await stall(anna, "anna/1"), await stall(ben, "ben/1")];
    for (const socket of stalled) await socket.until(/100 Continue/);
    assert.equal((await admin("GET /api/files/a")).text, "text");
    await until("one is cut off", () => stalled.some(({ socket }) => socket.destroyed));
  }));

Deno.test("one user's long polls and event streams leave connections to the others", () =>
  withBudget({ waitingMax: 9 }, async ({ add, keyOf, endpoint, memory }) => {
    const [anna, ben] = [await add("anna"), await add("ben")];
    const leaving = new AbortController();
    const listen = async ({ key }: Person) => {
      const response = await fetch(`${endpoint}/api/events`, {
        headers: { authorization: `Bearer ${key.secret}` },
        signal: leaving.signal,
      });
      // The garbage collector would close a response that nobody reads.
      response.bytes().catch(() => undefined);
      return response;
    };
    for (let count = 0; count < 2; count++) assert.equal((await listen(anna)).status, 200);
    const { status, headers, json } = await (await keyOf("anna"))("GET /api/events");
    assert.deepEqual([status, headers.get("retry-after")], [429, "2"]);
    assert.match(json.detail, /too many event streams/);
    assert.equal((await listen(ben)).status, 200);

    const { cursor } = (await anna("GET /api/changes?prefix=anna/")).json;
    const poll = `GET /api/changes?${new URLSearchParams({ prefix: "anna/", wait: "50", cursor })}`;
    const waiting = anna(poll);
    await until("the poll waits", () => memory.lanes.clients.openCountOf("poll") === 1);
    assert.equal(memory.lanes.clients.openCountOf("stream"), 3);
    assert.equal((await anna(poll)).status, 429);
    assert.equal((await anna("PUT /api/files/anna/a", { body: "text" })).status, 201);
    assert.equal((await waiting).status, 200);
    leaving.abort();
  }));
