// The chunks of an HTTP body, read only as fast as the reader takes them. The timeout runs only
// while the reader waits for the client. So an upload may last for days, but a client that sends
// almost nothing is cut off.
//
// Invariants: at most one chunk is held beyond the socket's own buffer. A body that ends before its
// announced length is an error. Reading starts with the first call of next().

import type { IncomingMessage } from "node:http";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  httpBodyBytesPerWindowMin,
  httpBodyWindowMs,
  timeoutRecheckMs,
} from "../../../shared/base/limits.ts";
import { adoptPiece } from "../../platform/net/sockets/socket_buffers.ts";
import { freePlaintextOf } from "./plaintext_pieces.ts";

/** `onFirstRead` runs once, before the first byte is asked for. */
export interface BodyOptions {
  readonly onFirstRead?: () => void;
  /** How long to wait for the least number of bytes; the default is in the limits. */
  readonly bodyWindowMs?: number | undefined;
}

/** The chunks of a body, for one reader. */
export type Chunks = AsyncIterableIterator<Uint8Array>;

/** The body of `incoming`. next() throws {SkyringError} short_body, timeout. */
export function bodyChunks(incoming: IncomingMessage, options: BodyOptions): Chunks {
  let started = false;
  /** How the body ended: an error, or undefined as long as it has not. */
  let ended: { readonly error: SkyringError | undefined } | undefined;
  let reader: PromiseWithResolvers<IteratorResult<Uint8Array>> | undefined;
  /** A chunk that came while nobody waited. The client pauses until it is taken. */
  let held: Uint8Array | undefined;
  /** Announced bytes that have not come yet; NaN when no length was announced. */
  let missing = Number(incoming.headers["content-length"] ?? NaN);
  const stall = stallClock(options.bodyWindowMs ?? httpBodyWindowMs);
  const finish = (error?: SkyringError) => {
    if (ended !== undefined) return;
    ended = { error };
    stall.stop();
    if (error !== undefined) reader?.reject(error);
    else reader?.resolve({ done: true, value: undefined });
  };
  const short = () => finish(new SkyringError("short_body", shortDetail(incoming)));
  const complete = () => missing > 0 ? short() : finish();
  const listen = () => {
    // The client left before anybody listened.
    if (incoming.destroyed) return short();
    incoming.on("data", (chunk: Uint8Array) => {
      if (ended !== undefined) return;
      const isLast = incoming.complete && incoming.readableLength === 0;
      stall.took(chunk.length);
      missing -= chunk.length;
      adoptPiece(chunk);
      if (reader === undefined) {
        held = chunk;
        if (!isLast) incoming.pause();
      }
      reader?.resolve({ done: false, value: plain(chunk) });
      reader = undefined;
      if (isLast) complete();
    });
    incoming.on("end", () => incoming.complete ? complete() : short());
    incoming.on("error", short);
    incoming.on("close", () => {
      if (!incoming.readableEnded) short();
    });
    freePlaintextOf(incoming);
  };
  const more = (): Promise<IteratorResult<Uint8Array>> => {
    if (ended?.error !== undefined) return Promise.reject(ended.error);
    if (held !== undefined) {
      const value = plain(held);
      held = undefined;
      incoming.resume();
      return Promise.resolve({ done: false, value });
    }
    if (ended !== undefined) return Promise.resolve({ done: true, value: undefined });
    reader = Promise.withResolvers();
    stall.wait(() => {
      finish(new SkyringError("timeout", "Cannot read body: the client is too slow"));
      incoming.socket.destroy();
    });
    incoming.resume();
    return reader.promise;
  };
  const first = (): IteratorResult<Uint8Array> | Promise<IteratorResult<Uint8Array>> => {
    // After an early response, the server discards the body. The rest must not pass for all of it.
    if (incoming.readableFlowing) {
      short();
      return more();
    }
    // Without a length, read() may give only the first of its pieces.
    const whole = incoming.complete ? incoming.read(incoming.readableLength) : null;
    if (whole === null) {
      listen();
      return more();
    }
    missing -= whole.length;
    complete();
    return { done: false, value: plain(whole) };
  };
  const chunks: Chunks = {
    next() {
      if (started) return more();
      started = true;
      options.onFirstRead?.();
      // A small body comes with its headers, and is here once the event of the headers is over.
      return Promise.resolve().then(first);
    },
    return() {
      if (ended === undefined) incoming.pause();
      finish();
      return Promise.resolve({ done: true, value: undefined });
    },
    [Symbol.asyncIterator]: () => chunks,
  };
  return chunks;
}

/** The same bytes, not copied: nobody else reuses the socket's buffer. */
function plain({ buffer, byteOffset, byteLength }: Uint8Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

function shortDetail(incoming: IncomingMessage): string {
  const announced = incoming.headers["content-length"];
  return announced === undefined
    ? "Cannot read body: the connection closed before the last chunk arrived"
    : `Cannot read body: the connection closed before ${announced} bytes were received`;
}

/**
 * Calls back when the client sent too few bytes while the reader waited. Its timer goes on when
 * bytes come: a new timer for each piece would cost more than reading it.
 */
function stallClock(windowMs: number): {
  wait(onStall: () => void): void;
  took(bytes: number): void;
  stop(): void;
} {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let waitedMs = 0;
  let bytes = 0;
  let waiting: { readonly since: number; readonly onStall: () => void } | undefined;
  const look = (isRecheck = false) => {
    timer = undefined;
    if (waiting === undefined) return;
    const leftMs = windowMs - waitedMs - (performance.now() - waiting.since);
    if (leftMs > 0) timer = setTimeout(look, leftMs);
    else if (isRecheck) waiting.onStall();
    else timer = setTimeout(() => look(true), timeoutRecheckMs);
  };
  return {
    wait(onStall) {
      waiting ??= { since: performance.now(), onStall };
      timer ??= setTimeout(look, Math.max(0, windowMs - waitedMs));
    },
    took(count) {
      if (waiting !== undefined) waitedMs += performance.now() - waiting.since;
      waiting = undefined;
      bytes += count;
      if (bytes < httpBodyBytesPerWindowMin) return;
      bytes = 0;
      waitedMs = 0;
    },
    stop() {
      waiting = undefined;
      clearTimeout(timer);
    },
  };
}
