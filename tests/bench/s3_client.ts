// A client of S3 that costs little: the bench shares its processors with the stores. It signs each
// method and path once a minute, and drops the bodies of answers.

import { hash } from "node:crypto";
import { sign, signingKey } from "../../server/api/s3/signature.ts";

/** Where a store speaks S3, on loopback, and a key for it. */
export interface S3Door {
  readonly port: number;
  readonly id: string;
  readonly secret: string;
  /** The certificate of a store that speaks TLS, as PEM. */
  readonly certificate?: string | undefined;
}

/** One request. Its body is not signed. */
export interface S3Call {
  readonly method: "GET" | "HEAD" | "PUT";
  readonly path: string;
  /** Header lines, each with its CRLF. */
  readonly lines?: string;
  readonly body?: { readonly bytes: number; readonly pieces: Iterable<Uint8Array> };
}

/** One kept connection, for one request at a time. */
export interface S3Client extends Disposable {
  /** @returns the Content-Length of the answer @throws {Error} on any status from 300 on */
  ask(call: S3Call): Promise<number>;
}

export const region = "us-east-1";
const signedForMs = 60_000;
const headBytesMax = 2_048;
const encoder = new TextEncoder();
const latin1 = new TextDecoder("latin1");
const heads = new Map<string, { readonly text: string; readonly at: number }>();

/** Connects to a store. @throws as Deno.connect() */
export async function connectS3(door: S3Door): Promise<S3Client> {
  const hostname = "127.0.0.1";
  const plain = await Deno.connect({ hostname, port: door.port });
  plain.setNoDelay();
  const caCerts = door.certificate === undefined ? undefined : [door.certificate];
  const socket = caCerts ? await Deno.startTls(plain, { hostname, caCerts }) : plain;
  const buffer = new Uint8Array(256 * 1024);
  const write = async (bytes: Uint8Array) => {
    for (let at = 0; at < bytes.length;) at += await socket.write(bytes.subarray(at));
  };
  return {
    async ask(call) {
      const { method, path, lines = "", body } = call;
      const length = method === "PUT" ? `content-length: ${body?.bytes ?? 0}\r\n` : "";
      await write(encoder.encode(`${headOf(door, call)}${lines}${length}\r\n`));
      for (const piece of body?.pieces ?? []) await write(piece);
      let [head, received, size, end] = ["", 0, 0, Infinity];
      while (received < end) {
        const count = await socket.read(buffer);
        if (count === null) throw new Error(`Cannot ${method} ${path}: the connection ended`);
        received += count;
        if (end < Infinity) continue;
        head += latin1.decode(buffer.subarray(0, Math.min(count, headBytesMax)));
        const headEnd = head.indexOf("\r\n\r\n");
        if (headEnd < 0) continue;
        if (head.slice(9, 12) >= "300") throw new Error(`Cannot ${method} ${path}: ${head}`);
        size = Number(/\r\ncontent-length: (\d+)/i.exec(head.slice(0, headEnd))?.[1] ?? 0);
        end = headEnd + 4 + (method === "HEAD" ? 0 : size);
      }
      return size;
    },
    [Symbol.dispose]: () => socket.close(),
  };
}

/** The request line and the signed headers. */
function headOf(door: S3Door, { method, path }: S3Call): string {
  const name = `${door.port} ${method} ${path}`;
  const known = heads.get(name);
  if (known !== undefined && performance.now() - known.at < signedForMs) return known.text;
  const fields = signedHeaders(door, { method, path }).map((field) => field.join(":"));
  const text = [`${method} ${path} HTTP/1.1`, ...fields, ""].join("\r\n");
  heads.set(name, { text, at: performance.now() });
  return text;
}

/**
 * Signs a request. Its `path` and `query` must be in canonical form, and `headers` in lower case.
 * Source: AWS, "Signature Version 4 signing process"
 */
export function signedHeaders(
  { port, id, secret }: S3Door,
  { method, path, query = "", headers = {} }: {
    readonly method: string;
    readonly path: string;
    readonly query?: string;
    readonly headers?: Readonly<Record<string, string>>;
  },
): [name: string, value: string][] {
  const date = new Date().toISOString().replace(/[-:]|\.\d{3}/g, "");
  const scope = `${date.slice(0, 8)}/${region}/s3/aws4_request`;
  const payload = "UNSIGNED-PAYLOAD";
  const fields = Object.entries({
    ...headers,
    "host": `127.0.0.1:${port}`,
    "x-amz-content-sha256": payload,
    "x-amz-date": date,
  }).sort(([one], [other]) => one < other ? -1 : 1);
  const names = fields.map(([name]) => name).join(";");
  const lines = fields.map((field) => field.join(":"));
  const canonical = [method, path, query, ...lines, "", names, payload].join("\n");
  const signed = ["AWS4-HMAC-SHA256", date, scope, hash("sha256", canonical)].join("\n");
  const authorization = `AWS4-HMAC-SHA256 Credential=${id}/${scope}, ` +
    `SignedHeaders=${names}, Signature=${sign(signingKey(secret, scope), signed)}`;
  return [...fields, ["authorization", authorization]];
}
