// Relays the WebSockets of browser tabs to a node.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { NodeSet } from "../gateway/node_set.ts";

const socketsMax = 256;
/** Messages of a client that came before the node's socket was open. */
const earlyMax = 64;

let sockets = 0;

/** Joins a client's WebSocket with one to a node. @throws {SkyringError} not_ready, busy */
export function joinSockets(
  nodes: NodeSet,
  upgrade: () => { readonly socket: WebSocket; readonly response: Response },
): Response {
  const node = nodes.choose({ spread: true, except: new Set() });
  if (node === undefined) {
    throw new SkyringError("not_ready", "Cannot open WebSocket: no node can be reached");
  }
  if (sockets >= socketsMax) {
    throw new SkyringError(
      "busy",
      `Cannot open WebSocket: the limit of ${socketsMax} connections has been reached`,
    );
  }
  const { socket: client, response } = upgrade();
  const upstream = new WebSocket(`${node.base.replace(/^http/, "ws")}/`);
  const early: (string | ArrayBuffer)[] = [];
  sockets += 1;
  client.binaryType = upstream.binaryType = "arraybuffer";
  const end = () => {
    for (const socket of [client, upstream]) {
      if (socket.readyState <= WebSocket.OPEN) socket.close();
    }
  };
  client.addEventListener("message", ({ data }) => {
    if (upstream.readyState === WebSocket.OPEN) upstream.send(data);
    else if (early.length < earlyMax) early.push(data);
    else end();
  });
  upstream.addEventListener("open", () => early.splice(0).forEach((data) => upstream.send(data)));
  upstream.addEventListener("message", ({ data }) => {
    if (client.readyState === WebSocket.OPEN) client.send(data);
  });
  for (const socket of [client, upstream]) {
    socket.addEventListener("error", end);
    socket.addEventListener("close", end);
  }
  client.addEventListener("close", () => sockets -= 1, { once: true });
  return response;
}
