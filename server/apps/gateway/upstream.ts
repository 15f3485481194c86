// One request to one node over node:http. Unlike fetch, it announces the length of a stream, and
// tells whether the node was reached and whether the whole body was sent. That decides which
// requests may be repeated at another node.
//
// A stream starts only after the node has consented (Expect: 100-continue). So a refusal comes
// before the body, and the client gets the reason.

import { type ClientRequest, type IncomingMessage, request as httpRequest } from "node:http";
import { messageOf } from "../../../shared/base/errors.ts";
import { firstOf } from "../../api/http/adapter.ts";
import { bodyChunks } from "../../api/http/body_chunks.ts";
import { headersAsSent } from "../../api/http/raw_request.ts";
import { connectToNode } from "../../platform/net/node_socket.ts";
import { freeBehind } from "../../platform/net/socket_buffers.ts";
import type { KnownNode } from "./node_set.ts";

const timerMsMax = 2 ** 31 - 1;

/** A body that can be sent again, a body that cannot, or none. */
export type UpstreamBody =
  | { readonly kind: "none" }
  | { readonly kind: "held"; readonly bytes: Uint8Array }
  | { readonly kind: "stream"; readonly stream: ReadableStream<Uint8Array> };

export interface UpstreamRequest {
  readonly method: string;
  /** The path with its query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: UpstreamBody;
  /** How long to wait. A read that another node can do moves on sooner. */
  readonly until: {
    readonly headers: "quiet" | "gone";
    readonly bytes: (answer: UpstreamAnswer) => "quiet" | "gone";
  };
  readonly signal: AbortSignal;
}

export interface UpstreamAnswer {
  readonly status: number;
  readonly headers: Headers;
  readonly message: IncomingMessage;
}

/** How far a broken request came at most. */
export type Broken = "not_reached" | "body_unsent" | "unanswered";

/** A request that a node did not answer; `broken` tells how far it came. */
export class UpstreamFailure extends Error {
  override readonly name = "UpstreamFailure";
  readonly broken: Broken;

  constructor(broken: Broken, cause: unknown) {
    super(messageOf(cause), { cause });
    this.broken = broken;
  }
}

/**
 * Sends a request and resolves with the answer's headers. `until` says how long it waits: as long
 * as the node answers polls, or shorter. @throws {UpstreamFailure}
 */
export function ask(node: KnownNode, options: UpstreamRequest): Promise<UpstreamAnswer> {
  const { body } = options;
  const consent = body.kind === "stream" ? { expect: "100-continue" } : {};
  // node:https asks for rights that a gateway does not have.
  const request = httpRequest(node.base.replace(/^https:/, "http:") + options.path, {
    method: options.method,
    headers: { ...options.headers, ...consent },
    // The node may just have closed a kept connection, which would look like a broken request.
    createConnection: () => connectToNode(node.base),
  });
  const progress: { broken: Broken } = { broken: "not_reached" };
  const signal = AbortSignal.any([options.signal, node[options.until.headers]]);
  return new Promise((resolve, reject) => {
    const fail = (cause: unknown) => {
      finish();
      request.destroy();
      reject(new UpstreamFailure(progress.broken, cause));
    };
    const abort = () => fail(signal.reason);
    const finish = () => signal.removeEventListener("abort", abort);
    request.on("error", fail);
    request.on("close", () => fail(new Error("it closed the connection")));
    if (signal.aborted) return abort();
    signal.addEventListener("abort", abort);
    request.on("response", (message: IncomingMessage) => {
      finish();
      const status = message.statusCode ?? 502;
      const answer = { status, headers: new Headers(headersAsSent(message)), message };
      const until = node[options.until.bytes(answer)];
      follow(message, request, AbortSignal.any([options.signal, until]));
      resolve(answer);
    });
    sendBody(request, { body, progress }).catch(fail);
  });
}

/** Stops the answer's body when its client leaves or its node is gone. */
function follow(message: IncomingMessage, request: ClientRequest, signal: AbortSignal): void {
  const abort = () => {
    message.destroy(new Error("Cannot go on: the node is gone"));
    request.destroy();
  };
  if (signal.aborted) return abort();
  signal.addEventListener("abort", abort);
  message.once("close", () => signal.removeEventListener("abort", abort));
  message.on("error", () => request.destroy()); // its reader gets the error
}

async function sendBody(
  request: ClientRequest,
  given: {
    readonly body: UpstreamBody;
    readonly progress: { broken: Broken };
  },
): Promise<void> {
  const { body, progress } = given;
  let answered = false;
  request.once("response", () => answered = true);
  const reached = connected(request);
  const consented = firstOf(request, ["continue", "response", "close"]);
  if (body.kind === "none") request.end();
  else if (body.kind === "held") request.end(body.bytes);
  else request.flushHeaders();
  await reached;
  progress.broken = body.kind === "stream" ? "body_unsent" : "unanswered";
  if (body.kind !== "stream") return;
  await consented;
  const reader = body.stream.getReader();
  try {
    while (!answered && !request.destroyed) {
      const { done, value } = await reader.read();
      if (done) {
        progress.broken = "unanswered";
        request.end();
        return;
      }
      const written = (error?: Error | null) => {
        if (!error) freeBehind(value);
      };
      if (!request.write(value, written)) await firstOf(request, ["drain", "response", "close"]);
    }
  } finally {
    reader.cancel().catch(() => undefined); // the error is already known
  }
}

function connected(request: ClientRequest): Promise<void> {
  return new Promise((resolve) => {
    request.once("close", resolve);
    request.once("socket", (socket) => {
      if (!socket.connecting) resolve();
      else socket.once("connect", () => resolve());
    });
  });
}

/** The bytes of a body, read on demand. @throws {SkyringError} short_body */
export async function* bytesOf(message: IncomingMessage): AsyncGenerator<Uint8Array> {
  try {
    yield* bodyChunks(message, { bodyWindowMs: timerMsMax }); // follow() ends a silent answer
  } finally {
    message.destroy();
  }
}
