// A TCP proxy in front of a node, which counts and disturbs what the node sends to an edge node.

import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";

export interface Uplink extends AsyncDisposable {
  readonly url: string;
  sentBytes: number;
  /** Called with each chunk from the node. It can change it, delay it, or throw to disconnect. */
  onChunk?: (chunk: Uint8Array) => void | Promise<void>;
  /** The heads of the requests so far. */
  readonly requests: string[];
}

export async function startUplink(node: string): Promise<Uplink> {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, async (near) => {
    const far = connect({ host: "127.0.0.1", port: Number(new URL(node).port), noDelay: true });
    sockets.add(near);
    near.on("error", () => far.destroy()).on("close", () => far.destroy());
    near.on("data", (chunk) => uplink.requests.push(chunk.toString("latin1", 0, 2_000))).pipe(far);
    try {
      for await (const chunk of far) {
        uplink.sentBytes += chunk.length;
        await uplink.onChunk?.(chunk);
        await new Promise((resolve) => near.write(chunk, resolve));
      }
      near.end();
    } catch {
      near.destroy();
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const uplink: Uplink = {
    url: `http://127.0.0.1:${server.address().port}`,
    sentBytes: 0,
    requests: [],
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
  return uplink;
}
