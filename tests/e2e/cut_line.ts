// A line to a port on loopback that counts what is sent over it, and that a test can cut.

import { connect, createServer, type Socket } from "node:net";
import { Transform } from "node:stream";

export interface CutLine extends AsyncDisposable {
  readonly url: string;
  /** The bytes that have passed towards the server. */
  readonly sent: number;
  /** The bytes that have passed towards the client. */
  readonly received: number;
  /** Limits each direction of later connections, for all of them together. */
  bytesPerSecond: number;
  /** While it is true, each connection breaks at once. */
  isCut: boolean;
  /** How many connections were broken since the start. */
  readonly broken: number;
  /** Runs `act` once, when so many bytes have passed. */
  after(bytes: number, act: () => void): void;
}

/** Makes streams that share one rate. */
function pacer(bytesPerSecond: () => number): () => Transform {
  // Timers are late, so the line may catch up by this much.
  const slackMs = 20;
  let freeAt = 0;
  return () =>
    new Transform({
      transform(chunk: Uint8Array, _encoding, done) {
        const now = performance.now();
        freeAt = Math.max(freeAt, now - slackMs) + 1_000 * chunk.length / bytesPerSecond();
        setTimeout(() => done(null, chunk), Math.max(0, freeAt - now));
      },
    });
}

/** Opens a line to the server at `target`. */
export async function openLine(target: string): Promise<CutLine> {
  const sockets = new Set<Socket>();
  let planned: { readonly bytes: number; readonly act: () => void }[] = [];
  let isCut = false;
  const counts = { sent: 0, received: 0, broken: 0 };
  const [up, down] = [pacer(() => line.bytesPerSecond), pacer(() => line.bytesPerSecond)];
  const server = createServer((near) => {
    if (isCut) return void (counts.broken++, near.destroy());
    const far = connect(Number(new URL(target).port), "127.0.0.1");
    for (const [one, other, paced] of [[near, far, up], [far, near, down]] as const) {
      sockets.add(one.setNoDelay());
      one.on("error", () => other.destroy()).on("close", () => sockets.delete(one));
      (line.bytesPerSecond === Infinity ? one : one.pipe(paced())).pipe(other);
    }
    far.on("data", ({ length }) => counts.received += length);
    near.on("data", ({ length }) => {
      counts.sent += length;
      const due = planned.filter(({ bytes }) => bytes <= counts.sent);
      planned = planned.filter((one) => !due.includes(one));
      for (const { act } of due) act();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const line: CutLine = {
    url: `http://127.0.0.1:${(server.address() as { port: number }).port}`,
    get sent() {
      return counts.sent;
    },
    get received() {
      return counts.received;
    },
    bytesPerSecond: Infinity,
    get broken() {
      return counts.broken;
    },
    get isCut() {
      return isCut;
    },
    set isCut(value) {
      isCut = value;
      if (isCut) { for (const socket of sockets) socket.destroy(); }
    },
    after: (bytes, act) => void planned.push({ bytes, act }),
    async [Symbol.asyncDispose]() {
      line.isCut = true;
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return line;
}
