// More clients than one node of three has memory for: uploads, unread downloads and stalled bodies,
// in turn and then together. Each kind comes from a user of its own, which is the worst case.
//
// It fails if the node exceeds its memory, if a small read by yet another user is refused, or if an
// acknowledged file does not read back.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { MiB } from "../../shared/base/limits.ts";
import { type Person, teamAt } from "../http/team.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { type AgedPool, startAgedPool } from "./aged_pool.ts";
import { peakBytesOf, resetPeakOf } from "./process_meter.ts";
import type { Bench } from "./scenarios.ts";
import { inLanes, pushFile } from "./transfers.ts";

const uploadBytes = 3 * MiB;
const downloadBytes = 32 * MiB;
/** A key-value entry as JSON, of which the last bytes never come. */
const stalledBytes = 5.5e6;
/** Longer than a request waits for its share. */
const stallMs = 25_000;

const noise = randomBytes(MiB - 16);

type Load = Partial<Record<"uploads" | "downloads" | "bodies", number>>;

interface Rig {
  readonly url: string;
  readonly users: Readonly<Record<keyof Load | "reader", Person>>;
  /** The salts of the acknowledged uploads, which are also their names. */
  readonly stored: number[];
  readonly counts: { uploads: number; refusals: number };
}

/** Adds a row for each load. */
export async function overload(
  { report, folder }: Bench,
  memory: NonNullable<AgedPool["memory"]>,
): Promise<void> {
  await using fleet = await startAgedPool(
    { folder, files: 0, nodes: 3, flags: [], memory },
    { settles: false },
  );
  const [{ url, pid }, other] = fleet.nodes;
  const { add } = teamAt(url);
  const users: Record<string, Person> = {};
  for (const name of ["uploads", "downloads", "bodies", "reader"]) {
    users[name] = await add(name, { role: "admin" });
  }
  await pushFile({ url, name: "large", bytes: downloadBytes }, { replicas: 3 });
  await users.reader("PUT /api/files/small", { body: "small" });
  const rig: Rig = { url, users, stored: [], counts: { uploads: 0, refusals: 0 } };
  const loads: Load[] = [
    { uploads: 1_000 },
    { downloads: 1_000 },
    { bodies: 300 },
    { uploads: 300, downloads: 300, bodies: 300 },
  ];
  for (const load of loads) {
    resetPeakOf(pid);
    rig.counts.refusals = 0;
    const readMs = await slowestReadDuring(rig, apply(rig, load));
    const peak = peakBytesOf(pid);
    const name = Object.entries(load).map(([kind, count]) => `${count} ${kind}`).join(", ");
    const note = `slowest small read ${Math.round(readMs)} ms; ${rig.counts.refusals} retries`;
    report.add(`peak under ${name}`, peak / MiB, "MiB", note);
    assert.ok(peak < memory.bytes, `The node exceeded its ${memory.bytes} bytes`);
  }
  await inLanes({ count: rig.stored.length, lanes: 8 }, (at) => verify(other.url, rig.stored[at]));
  report.add("acknowledged files that read back", rig.stored.length, "files");
  await fleet.untilReady(3);
}

async function apply(rig: Rig, { uploads = 0, downloads = 0, bodies = 0 }: Load): Promise<void> {
  const times = <Result>(length: number, run: () => Result) => Array.from({ length }, run);
  using sockets = new DisposableStack();
  const stall = async (head: Head, pieces: Iterable<Uint8Array> = []): Promise<void> => {
    const socket = sockets.use(await open(rig, head));
    // The write ends when the node refuses the request, or with the socket.
    writeAll(socket, pieces).catch(() => undefined);
  };
  const spaces = new Uint8Array(stalledBytes - 100).fill(0x20);
  await Promise.all([
    ...times(uploads, () => upload(rig)),
    ...times(downloads, () => stall({ user: "downloads", line: "GET /api/files/large" })),
    ...times(
      bodies,
      () => stall({ user: "bodies", line: "POST /api/kv", bytes: stalledBytes }, [spaces]),
    ),
    setTimeout(stallMs),
  ]);
}

/** Stores a new file. Like any real client, it retries a refusal or a broken connection. */
async function upload(rig: Rig): Promise<void> {
  const salt = ++rig.counts.uploads;
  for (let attempt = 0; attempt < 100; attempt++) {
    const response = await tryUpload(rig, salt);
    if (/^HTTP\/1.1 20[01]/.test(response)) return void rig.stored.push(salt);
    assert.match(response, /^(HTTP\/1.1 429|$)/);
    rig.counts.refusals++;
    await setTimeout(2_000);
  }
  throw new Error(`Cannot store file ${salt}: it was refused every time`);
}

/** @returns the start of the response; empty if the connection broke */
async function tryUpload(rig: Rig, salt: number): Promise<string> {
  const line = `PUT /api/files/load/${salt}`;
  using socket = await open(rig, { user: "uploads", line, bytes: uploadBytes });
  writeAll(socket, piecesOf(salt)).catch(() => undefined); // the status tells why
  const buffer = new Uint8Array(1_024);
  const length = await socket.read(buffer).catch(() => null);
  return new TextDecoder().decode(buffer.subarray(0, length ?? 0));
}

/** Blocks that differ only at their start, so that the clients cost less than the node. */
function* piecesOf(salt: number): Generator<Uint8Array> {
  for (let at = 0; at < uploadBytes; at += MiB) {
    yield new Uint8Array(Float64Array.of(salt, at).buffer);
    yield noise;
  }
}

async function slowestReadDuring({ users }: Rig, load: Promise<void>): Promise<number> {
  const end = load.then(() => true);
  let slowestMs = 0;
  while (!await Promise.race([end, setTimeout(500, false)])) {
    const startMs = performance.now();
    assert.equal((await users.reader("GET /api/files/small")).text, "small");
    // A load balancer's check comes over a new connection.
    const check = await users.reader("GET /health", { headers: { connection: "close" } });
    assert.equal(check.status, 200);
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
  }
  return slowestMs;
}

async function verify(url: string, salt: number): Promise<void> {
  const [sent, read] = [createHash("sha256"), createHash("sha256")];
  for (const piece of piecesOf(salt)) sent.update(piece);
  read.update(await (await fetchWithToken(`${url}/api/files/load/${salt}`)).bytes());
  assert.equal(read.digest("hex"), sent.digest("hex"), `File ${salt} has changed`);
}

interface Head {
  readonly user: keyof Load;
  readonly line: string;
  readonly bytes?: number;
}

async function open({ url, users }: Rig, { user, line, bytes = 0 }: Head): Promise<Deno.Conn> {
  const { hostname, port, host } = new URL(url);
  const socket = await Deno.connect({ hostname, port: Number(port) });
  const head = `${line} HTTP/1.1\r\nHost: ${host}\r\nContent-Type: application/json\r\n` +
    `Authorization: Bearer ${users[user].key.secret}\r\nContent-Length: ${bytes}\r\n\r\n`;
  await writeAll(socket, [new TextEncoder().encode(head)]);
  return socket;
}

async function writeAll(socket: Deno.Conn, pieces: Iterable<Uint8Array>): Promise<void> {
  for (const piece of pieces) {
    for (let at = 0; at < piece.length;) at += await socket.write(piece.subarray(at));
  }
}
