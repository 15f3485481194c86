// Passes requests and WebSockets on to a node, with nothing but fetch and WebSocket.

import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { NodeSet } from "../gateway/node_set.ts";
import { plainHeaders } from "../../api/http/plain_headers.ts";
import { answerHeaders } from "../gateway/passed_headers.ts";

/** A request without its place. */
export interface NodeQuestion {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: ReadableStream<Uint8Array> | null;
  readonly signal: AbortSignal;
}

const bodiless: ReadonlySet<number> = new Set([204, 205, 304]);
const socketsMax = 256;
/** Messages of a client that came before the node's socket was open. */
const earlyMax = 64;

let sockets = 0;

/**
 * A node's answer. If a node fails, another one gets a question that changes nothing.
 * @throws {SkyringError} not_ready, outcome_unknown
 */
export async function askNode(nodes: NodeSet, question: NodeQuestion): Promise<Response> {
  const { method, path, body, signal } = question;
  const isSafe = method === "GET" || method === "HEAD" || method === "OPTIONS";
  for (const node of nodes.candidates({ spread: false })) {
    try {
      const answer = await fetch(node.base + path, {
        // fetch() would unpack other encodings and leave their headers.
        headers: { ...question.headers, "accept-encoding": "identity" },
        method,
        signal,
        redirect: "manual",
        ...(isSafe ? {} : { body }),
      });
      const isEmpty = method === "HEAD" || bodiless.has(answer.status);
      return new Response(isEmpty ? null : answer.body, {
        status: answer.status,
        headers: [...plainHeaders(answerHeaders(answer.headers))],
      });
    } catch (error) {
      if (signal.aborted) throw error;
      // A client that breaks off its body gives the same error. Polls find a dead node, too.
      if (body === null) nodes.failed(node);
      if (isSafe) continue;
      throw new SkyringError(
        "outcome_unknown",
        `Cannot tell whether ${method} ${path} succeeded: ${messageOf(error)}`,
        { cause: error },
      );
    }
  }
  const text = "Cannot serve the request: no node of the pool can be reached";
  throw new SkyringError("not_ready", text, { retriable: true });
}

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
