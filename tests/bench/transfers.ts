// Files over HTTP for the bench: uploads of bytes that never repeat, downloads that are counted
// and dropped.

import { createPrng } from "../../shared/base/prng.ts";
import { fetchWithToken as fetch, tokenLine } from "../http/token_fetch.ts";

const pieceBytes = 256 * 1024;
const pullBufferBytes = 1024 * 1024;

/** A body of `bytes` bytes without equal blocks. The same `salt` gives the same body. */
export function bodyOf(bytes: number, salt: number): ReadableStream<Uint8Array> {
  const pieces = piecesOf(bytes, salt);
  return new ReadableStream(
    {
      pull(controller) {
        const { done, value } = pieces.next();
        if (done) controller.close();
        else controller.enqueue(value.slice());
      },
    },
    { highWaterMark: 0 },
  );
}

/** The pieces of that body, one after the other in the same buffer. */
export function* piecesOf(bytes: number, salt: number): Generator<Uint8Array> {
  const random = createPrng(salt);
  const piece = new Uint8Array(
    Uint32Array.from({ length: pieceBytes / 4 }, () => random.int(2 ** 32)).buffer,
  );
  const start = new DataView(piece.buffer);
  for (let sent = 0; sent < bytes; sent += pieceBytes) {
    start.setFloat64(0, salt + sent / pieceBytes / 2 ** 20);
    yield piece.subarray(0, bytes - sent);
  }
}

/** A salt for content that no store has yet. */
export function newSalt(): number {
  return Math.floor(Math.random() * 2 ** 31);
}

/** A file at a node. Its bytes go over `target` instead of `/api/files` when that is given. */
interface FileAt {
  readonly url: string;
  readonly name: string;
  readonly bytes: number;
  /** Path and query with their own authority. */
  readonly target?: string;
}

/** Stores a file of new content, unless a `salt` names one that was there. @returns seconds */
export async function pushFile(
  { url, name, bytes, target }: FileAt,
  { replicas, need = 1, salt = newSalt() }: {
    readonly replicas: number;
    readonly need?: number;
    readonly salt?: number;
  },
): Promise<number> {
  const startMs = performance.now();
  const to = target ?? `/api/files/${name}?replicas=${replicas}${need > 1 ? `&need=${need}` : ""}`;
  using exchange = await openExchange(url, {
    method: "PUT",
    target: to,
    headers: `Content-Length: ${bytes}\r\n`,
    token: target === undefined,
  });
  for (const piece of piecesOf(bytes, salt)) await exchange.write(piece);
  const { head } = await exchange.read();
  if (!/^HTTP\/1.1 20[01]/.test(head)) throw new Error(`Cannot push ${name}: ${head}`);
  return (performance.now() - startMs) / 1_000;
}

/** Reads a whole file and drops it. @returns seconds */
export async function pullFile({ url, name, bytes, target }: FileAt): Promise<number> {
  const startMs = performance.now();
  using exchange = await openExchange(url, {
    method: "GET",
    target: target ?? `/api/files/${name}`,
    headers: "",
    token: target === undefined,
  });
  const { head, length } = await exchange.read();
  if (!head.startsWith("HTTP/1.1 200") || length !== bytes) {
    throw new Error(`Cannot pull ${name}: ${length} bytes came of ${bytes}`);
  }
  return (performance.now() - startMs) / 1_000;
}

/**
 * One request on a socket of its own, as lean as curl: the bench shares its processors with the
 * nodes, and what it spends is missing there.
 */
async function openExchange(
  url: string,
  { method, target, headers, token }: {
    readonly method: string;
    readonly target: string;
    readonly headers: string;
    readonly token: boolean;
  },
): Promise<{
  write(bytes: Uint8Array): Promise<void>;
  /** Reads to the end of the connection. `length`: bytes of the body. */
  read(): Promise<{ readonly head: string; readonly length: number }>;
  [Symbol.dispose](): void;
}> {
  const { hostname, port, host } = new URL(url);
  const socket = await Deno.connect({ hostname, port: Number(port) });
  const write = async (bytes: Uint8Array) => {
    for (let at = 0; at < bytes.length;) at += await socket.write(bytes.subarray(at));
  };
  const head = `${method} ${target} HTTP/1.1\r\nHost: ${host}\r\n${token ? tokenLine : ""}` +
    `${headers}Connection: close\r\n\r\n`;
  await write(new TextEncoder().encode(head));
  return {
    write,
    read: async () => {
      const buffer = new Uint8Array(pullBufferBytes);
      let [head, length] = ["", -1];
      for (let got = await socket.read(buffer); got !== null; got = await socket.read(buffer)) {
        if (length >= 0) {
          length += got;
          continue;
        }
        head += new TextDecoder("latin1").decode(buffer.subarray(0, got));
        const end = head.indexOf("\r\n\r\n");
        if (end >= 0) length = head.length - end - 4;
      }
      return { head, length };
    },
    [Symbol.dispose]: () => socket.close(),
  };
}

/** The leaves of a file and who holds each, from the block map of a node. */
export async function blockMap(
  url: string,
  name: string,
): Promise<{ readonly cid: string; readonly state: string; readonly holders: string[] }[]> {
  const rows: { cid: string; state: string; holders: string[] }[] = [];
  let after = "";
  do {
    const response = await fetch(`${url}/api/files/${name}?view=blocks&limit=1000${after}`);
    const page = await response.json();
    if (!response.ok) throw new Error(`Cannot list blocks: ${JSON.stringify(page)}`);
    rows.push(...page.items);
    after = page.next === null ? "" : `&cursor=${encodeURIComponent(page.next)}`;
  } while (after !== "");
  return rows;
}

/** Milliseconds until headers and the first bytes of a block are there; the rest is read too. */
export async function firstByteMs(url: string, cid: string): Promise<number> {
  const startMs = performance.now();
  const response = await fetch(`${url}/api/blocks/${cid}`);
  const reader = (response.body ?? new ReadableStream()).getReader();
  await reader.read();
  const tookMs = performance.now() - startMs;
  while (!(await reader.read()).done) continue;
  if (!response.ok) throw new Error(`Cannot read block ${cid}: ${response.status}`);
  return tookMs;
}

/** Runs `count` jobs, `lanes` at once. @returns seconds */
export async function inLanes(
  work: { readonly count: number; readonly lanes: number },
  job: (index: number) => Promise<void>,
): Promise<number> {
  const startMs = performance.now();
  let next = 0;
  const lane = async () => {
    while (next < work.count) await job(next++);
  };
  await Promise.all(Array.from({ length: work.lanes }, lane));
  return (performance.now() - startMs) / 1_000;
}
