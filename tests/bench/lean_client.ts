// Clients that cost little: the bench shares its processors with the nodes, and what a client
// spends is missing there.

import { tokenLine } from "../http/token_fetch.ts";

/** One kept HTTP connection. */
export interface LeanClient {
  /** @returns the size of the answer's body @throws {Error} on any status from 300 on */
  ask(method: "GET" | "PUT", path: string, body?: Uint8Array): Promise<number>;
  close(): void;
}

/** Lends connections to callers, and opens one when all are in use. */
export function lending<Client extends { close(): void }>(connect: () => Promise<Client>) {
  const idle: Client[] = [];
  return {
    async use<Result>(work: (client: Client) => Promise<Result>): Promise<Result> {
      const client = idle.pop() ?? await connect();
      const result = await work(client);
      idle.push(client);
      return result;
    },
    close: () => idle.forEach((client) => client.close()),
  };
}

const encoder = new TextEncoder();
const latin1 = new TextDecoder("latin1");
const answerBytesMax = 512 * 1024;

/** Connects to a node; one request at a time. @throws as Deno.connect() */
export async function connectLean(url: string, credentials = tokenLine): Promise<LeanClient> {
  const { hostname, port, host } = new URL(url);
  const socket = await Deno.connect({ hostname, port: Number(port) });
  socket.setNoDelay();
  const buffer = new Uint8Array(answerBytesMax);
  return {
    async ask(method, path, body) {
      const length = body === undefined ? "" : `Content-Length: ${body.length}\r\n`;
      const head = encoder.encode(
        `${method} ${path} HTTP/1.1\r\nHost: ${host}\r\n${credentials}${length}\r\n`,
      );
      const whole = new Uint8Array(head.length + (body?.length ?? 0));
      whole.set(head);
      if (body !== undefined) whole.set(body, head.length);
      for (let sent = 0; sent < whole.length;) sent += await socket.write(whole.subarray(sent));
      let received = 0;
      let end = Infinity;
      let size: number | undefined;
      while (received < end) {
        const count = await socket.read(buffer.subarray(received));
        if (count === null) throw new Error(`Cannot ${method} ${path}: the connection ended`);
        received += count;
        if (size !== undefined) continue;
        const text = latin1.decode(buffer.subarray(0, received));
        const headEnd = text.indexOf("\r\n\r\n");
        if (headEnd < 0) continue;
        const status = text.slice(9, 12);
        if (status >= "300") throw new Error(`Cannot ${method} ${path}: status ${status}`);
        size = Number(/\r\ncontent-length: (\d+)/i.exec(text)?.[1] ?? 0);
        end = headEnd + 4 + size;
      }
      return size ?? 0;
    },
    close: () => socket.close(),
  };
}
