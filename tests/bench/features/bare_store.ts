// The floor of `bench features`: the least that a Deno program must do to store bytes as Skyring
// does. It computes the same sums and shards, talks TLS between its processes, and syncs direct
// writes before it answers. It has no authentication, membership or recovery, keeps its names in
// memory, and serves one request at a time.
//
//   deno run -A bare_store.ts PLAN INDEX    process 0 serves HTTP; the others only hold data

import { createHash, hash } from "node:crypto";
import { constants, fdatasyncSync, openSync, readSync, writeSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { Interpolator } from "../../../server/engine/blocks/shards/interpolator.ts";
import { Semaphore } from "../../../server/platform/work/semaphore.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { waitFor } from "../../../shared/peer/wait.ts";

/** What all processes of one store get. */
export interface BarePlan {
  /** It has `public.crt` and `private.key`, and gets the data. */
  readonly folder: string;
  /** One for each process. */
  readonly ports: readonly number[];
  /** The shards that a read needs; 1 means that every process has a copy. */
  readonly need: number;
  readonly hasTls: boolean;
}

/** A run of up to `runBytesMax` of an object. Every process has its share at the same offset. */
interface Run {
  readonly offset: number;
  readonly bytes: number;
}

const runBytesMax = 8 * MiB;
const sectorBytes = 4_096;
const [storeCode, loadCode] = [0, 1];
const hostname = "127.0.0.1";

const plan: BarePlan = JSON.parse(Deno.args[0]);
const index = Number(Deno.args[1]);
const { folder, ports, need } = plan;
const [cert, key] = ["public.crt", "private.key"]
  .map((name) => Deno.readTextFileSync(join(folder, name)));
const { O_CREAT, O_RDWR, O_DIRECT } = constants;
const file = openSync(join(folder, `${index}.data`), O_CREAT | O_RDWR | O_DIRECT);
/** Direct I/O needs aligned memory. */
const own = new Uint8Array(new WebAssembly.Memory({ initial: runBytesMax / 2 ** 16 }).buffer);

await (index === 0 ? serve() : hold());

async function hold(): Promise<void> {
  const entry = await Deno.listenTls({ hostname, port: ports[index], cert, key }).accept();
  for (const head = new Float64Array(3);;) {
    await receive(entry, new Uint8Array(head.buffer));
    const [code, offset, bytes] = head;
    if (code === loadCode) {
      await send(entry, load({ offset, bytes }));
      continue;
    }
    const share = await receive(entry, own.subarray(0, bytes));
    if (need === 1) hashLeaves(share);
    store({ offset, bytes });
    await send(entry, new Uint8Array(1));
  }
}

async function serve(): Promise<void> {
  const holders = await Promise.all(ports.slice(1).map(dial));
  const coder = need > 1 ? new Interpolator() : undefined;
  const content = coder ? new Uint8Array(runBytesMax) : own;
  const buffers = [own, ...holders.map(() => coder ? new Uint8Array(runBytesMax / need) : own)];
  const objects = new Map<string, Run[]>();
  let end = 0;
  const rowsOf = ({ bytes }: Run) => {
    const size = Math.ceil(bytes / need);
    const partOf = (point: number) => content.subarray(point * size, (point + 1) * size);
    return {
      size,
      parts: Array.from({ length: need }, (_, point) => ({ point, bytes: partOf(point) })),
      shares: buffers.map((buffer, at) => ({ point: need + at, bytes: buffer.subarray(0, size) })),
    };
  };
  const ask = (holder: Deno.Conn, ...head: number[]) =>
    send(holder, new Uint8Array(Float64Array.from(head).buffer));

  async function putRun(bytes: number): Promise<Run> {
    const run = { offset: end, bytes };
    const { size, parts, shares } = rowsOf(run);
    end += padded(size);
    hashLeaves(content.subarray(0, bytes));
    coder?.fill(shares, parts);
    store({ ...run, bytes: size });
    await Promise.all(holders.map(async (holder, at) => {
      if (coder) crc32(shares[at + 1].bytes);
      await ask(holder, storeCode, run.offset, size);
      await send(holder, shares[at + 1].bytes);
      await receive(holder, new Uint8Array(1));
    }));
    return run;
  }

  async function getRun(run: Run): Promise<Uint8Array> {
    const { size, parts, shares } = rowsOf(run);
    load({ ...run, bytes: size });
    await Promise.all(
      holders.slice(0, need - 1).map(async (holder, at) => {
        await ask(holder, loadCode, run.offset, size);
        await receive(holder, shares[at + 1].bytes);
      }),
    );
    coder?.fill(parts, shares.slice(0, need));
    if (coder) hashLeaves(content.subarray(0, run.bytes));
    return content.subarray(0, run.bytes);
  }

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = "" } = request;
    if (method !== "PUT") {
      const runs = objects.get(url) ?? [];
      response.setHeader("content-length", runs.reduce((sum, { bytes }) => sum + bytes, 0));
      for (const run of runs) {
        const bytes = await getRun(run);
        await new Promise((resolve) => response.write(bytes, resolve));
      }
      return void response.end();
    }
    const [md5, runs] = [createHash("md5"), [] as Run[]];
    let filled = 0;
    for await (const piece of request) {
      md5.update(piece);
      for (let at = 0; at < piece.length;) {
        const fitting = piece.subarray(at, at + runBytesMax - filled);
        content.set(fitting, filled);
        at += fitting.length;
        filled = (filled + fitting.length) % runBytesMax;
        if (filled === 0) runs.push(await putRun(runBytesMax));
      }
      // Otherwise the pieces would wait for a full collection.
      if (piece.length === piece.buffer.byteLength) piece.buffer.transfer(0);
    }
    objects.set(url, filled > 0 ? [...runs, await putRun(filled)] : runs);
    response.setHeader("etag", `"${md5.digest("hex")}"`).end();
  }

  const turns = new Semaphore(() => 1);
  (plan.hasTls ? createSecureServer({ cert, key }) : createServer())
    .on("request", (request, response) => void turns.run(() => answer(request, response)))
    .listen(ports[0], hostname);
}

function store({ offset, bytes }: Run): void {
  crc32(own.subarray(0, bytes));
  writeSync(file, own, 0, padded(bytes), offset);
  fdatasyncSync(file);
}

function load({ offset, bytes }: Run): Uint8Array {
  readSync(file, own, 0, padded(bytes), offset);
  crc32(own.subarray(0, bytes));
  return own.subarray(0, bytes);
}

function padded(bytes: number): number {
  return Math.ceil(bytes / sectorBytes) * sectorBytes;
}

function hashLeaves(bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length; at += MiB) hash("sha256", bytes.subarray(at, at + MiB));
}

/** Retries until the holder listens. The benchmark stops this process if it never does. */
async function dial(port: number): Promise<Deno.Conn> {
  for (;; await waitFor(100)) {
    const plain = await Deno.connect({ hostname, port }).catch(() => undefined);
    plain?.setNoDelay();
    if (plain) return await Deno.startTls(plain, { hostname, caCerts: [cert] });
  }
}

async function send(connection: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await connection.write(bytes.subarray(at));
}

async function receive(connection: Deno.Conn, into: Uint8Array): Promise<Uint8Array> {
  for (let at = 0; at < into.length;) at += await connection.read(into.subarray(at)) ?? Deno.exit();
  return into;
}
