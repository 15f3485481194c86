// One node does 1,000 rounds of mixed work. In the second half, its open files, its timers and the
// heap outside its bounded caches must level off.

import assert from "node:assert/strict";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { checkout, type NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { rawSocket } from "../http/socket.ts";
import { type Ask, type Asked, asking, type Person, teamAt } from "../http/team.ts";
import { testSession } from "../http/token_fetch.ts";
import type { Measures } from "./measured_node.ts";

const rounds = 1_000;
const roundsPerMeasure = 100;
/** Allows for the index of the records that each round leaves, which expire after days. */
const heapBytesPerRoundMax = 4 * KiB;
const lockBody = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope>' +
  "<locktype><write/></locktype></lockinfo>";

interface Round {
  readonly number: number;
  readonly url: string;
  readonly admin: Ask;
  readonly anna: Person;
}

Deno.test("a node's heap and handles level off during 1,000 rounds of mixed work", () => {
  const program = { checkout, entry: "tests/soak/measured_node.ts" };
  return NodePool.with({ nodes: 1, program }, async (pool) => {
    const node = pool.node(0);
    const { admin, add } = teamAt(node.url);
    const anna = await add("anna");
    const seen: (Measures & { readonly files: number })[] = [];
    for (let number = 1; number <= rounds; number++) {
      const round = { number, url: node.url, admin, anna };
      await Promise.all([useFolder, useLock, useKeys, breakOff].map((work) => work(round)));
      if (number % roundsPerMeasure !== 0) continue;
      const { heapBytes, files, timers } = seen[seen.length] = await measure(node, seen.length + 1);
      const heap = (heapBytes / MiB).toFixed(1);
      console.log(`round ${number}: heap ${heap} MiB, ${files} open files, ${timers} timers`);
    }
    // The least of a few measures ignores work that happened to be in progress.
    const half = seen.length / 2;
    const growthOf = (kind: keyof typeof seen[number]): number =>
      Math.min(...seen.slice(-2).map((one) => one[kind])) -
      Math.min(...seen.slice(half - 1, half + 1).map((one) => one[kind]));
    const between = (half - 1) * roundsPerMeasure;
    assert.ok(growthOf("heapBytes") <= between * heapBytesPerRoundMax, "the heap levels off");
    assert.ok(growthOf("files") <= 10, "the open files level off");
    assert.ok(growthOf("timers") <= 10, "the timers level off");
    assert.doesNotMatch(node.output(), /http_failed|uncaught/);
  });
});

async function measure(node: NodeChild, count: number): Promise<Measures & { files: number }> {
  node.signal("SIGUSR2");
  const line = new RegExp(`measured ${count} (.*)\n`);
  const json = await until("a measure", () => line.exec(node.output())?.[1], {
    detail: () => node.output(),
  });
  return { ...JSON.parse(json), files: [...Deno.readDirSync(`/proc/${node.pid}/fd`)].length };
}

async function succeed(ask: Ask, request: string, asked?: Asked): ReturnType<Ask> {
  const answer = await ask(request, asked);
  assert.ok(answer.status < 300, `${request}: ${answer.status} ${answer.text}`);
  return answer;
}

/** Writes, shares, deletes and restores a folder. Every tenth round reuses its names. */
async function useFolder({ number, url, anna }: Round): Promise<void> {
  const folder = `anna/${number % 10}`;
  const text = `round ${number} `.repeat(number % 20 === 0 ? 200_000 : 100);
  await succeed(anna, `PUT /api/files/${folder}/a.txt`, { body: text });
  await succeed(anna, `PUT /dav/${folder}/b.txt`, { body: `${number}` });
  const body = { name: `${folder}/a.txt`, expires: Date.now() + 3_600_000 };
  const { json: link } = await succeed(anna, "POST /api/links", { body });
  assert.equal((await succeed(asking(url), `GET ${link.url}`)).text, text);
  await succeed(anna, `DELETE /api/links/${link.id}`);
  const operation = crypto.randomUUID().replaceAll("-", "");
  await succeed(anna, `DELETE /api/folders?name=${folder}&operation=${operation}`);
  await succeed(anna, `POST /api/trash/undo?operation=${operation}`);
  assert.equal((await succeed(anna, `GET /api/files/${folder}/b.txt`)).text, `${number}`);
  await succeed(anna, `GET /api/files?prefix=${folder}/`);
}

async function useLock({ number, anna }: Round): Promise<void> {
  const path = "/dav/anna/locked.txt";
  const token = (await succeed(anna, `LOCK ${path}`, { body: lockBody })).headers.get("lock-token");
  await succeed(anna, `PUT ${path}`, { body: `${number}`, headers: { if: `(${token})` } });
  await succeed(anna, `UNLOCK ${path}`, { headers: { "lock-token": `${token}` } });
}

/** Each key is a new caller, with its own routes. */
async function useKeys({ number, url, admin }: Round): Promise<void> {
  const viewer = await teamAt(url).keyOf("anna", { access: "read" });
  await succeed(viewer, "GET /api/me");
  await succeed(admin, `DELETE /api/users/anna/keys/${viewer.key.id}`);
  await succeed(admin, `PUT /api/kv/key-${number % 10}`, { body: `${number}` });
  const { name, value } = testSession();
  const headers = { cookie: `${name}=${value}`, "sec-fetch-site": "same-origin" };
  await succeed(asking(url, headers), `GET ${["/", "/ui/files", "/ui/jobs"][number % 3]}`);
}

/** Closes a long poll, an event stream and an upload while the node serves them. */
async function breakOff({ url, anna }: Round): Promise<void> {
  const { cursor } = (await succeed(anna, "GET /api/changes?prefix=anna/quiet/")).json;
  const open = async (request: string, more = "") => {
    const raw = await rawSocket(Number(new URL(url).port));
    const headers = `Host: localhost\r\nAuthorization: Bearer ${anna.key.secret}\r\n${more}`;
    raw.write(`${request} HTTP/1.1\r\n${headers}\r\n`);
    return raw;
  };
  const query = new URLSearchParams({ prefix: "anna/quiet/", wait: "50", cursor });
  const poll = await open(`GET /api/changes?${query}`);
  const events = await open("GET /api/events");
  const length = `Content-Length: ${MiB}\r\nExpect: 100-continue\r\n`;
  const upload = await open("PUT /api/files/anna/broken.bin", length);
  await Promise.all([events.until(/200 OK/), upload.until(/100 Continue/)]);
  upload.write(new Uint8Array(64 * KiB));
  for (const { socket } of [poll, events, upload]) socket.destroy();
}
