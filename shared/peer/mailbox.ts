// A stream for a short exchange of whole messages, such as admission. Channels have their own
// driver. A peer that sends too many messages, or no valid frames, is a fault.

import type { Stream, StreamMessageEvent } from "@libp2p/interface";
import { createFrameGatherer, createFrameScanner, encodeFrame } from "./frame.ts";

const unreadMax = 4;

/** One side of an exchange. */
export type Mailbox = ReturnType<typeof createMailbox>;

/** Exchanges messages over `stream`. When `signal` aborts, the stream is reset. */
export function createMailbox(
  stream: Stream,
  options: { readonly messageBytesMax: number; readonly signal: AbortSignal },
) {
  const unread: Uint8Array[] = [];
  let over = stream.status !== "open";
  let waiting: ((message: Uint8Array | undefined) => void) | undefined;

  const end = (): void => {
    over = true;
    waiting?.(undefined);
    waiting = undefined;
  };
  const fail = (reason: string): void => {
    end();
    stream.abort(new Error(`Cannot continue exchange: ${reason}`));
  };
  const scanner = createFrameScanner(
    createFrameGatherer({
      onFrame({ payload }) {
        if (waiting === undefined) return unread.push(payload) <= unreadMax;
        waiting(payload);
        waiting = undefined;
        return true;
      },
    }),
    { payloadBytesMax: options.messageBytesMax },
  );
  const onMessage = (event: StreamMessageEvent): void => {
    if (over) return;
    const pieces = event.data instanceof Uint8Array ? [event.data] : event.data;
    for (const piece of pieces) {
      const fault = scanner.push(piece);
      if (fault !== undefined) return fail(fault);
    }
  };
  const onAbort = (): void => fail("too late");
  stream.addEventListener("message", onMessage);
  stream.addEventListener("close", end);
  stream.addEventListener("remoteCloseWrite", end);
  options.signal.addEventListener("abort", onAbort, { once: true });
  stream.addEventListener("close", () => options.signal.removeEventListener("abort", onAbort));

  return {
    /** Sends one message; does nothing once the stream is closed. */
    send(message: Uint8Array): void {
      if (stream.writeStatus !== "writable") return;
      stream.send(encodeFrame({ kind: 1, id: 0, payload: message }));
    },
    /** The next message; undefined when none will come: closed, faulty or too late. */
    next(): Promise<Uint8Array | undefined> {
      const message = unread.shift();
      if (message !== undefined || over) return Promise.resolve(message);
      const { promise, resolve } = Promise.withResolvers<Uint8Array | undefined>();
      waiting = resolve;
      return promise;
    },
    /** Ends the exchange when the last message has left. */
    async close(): Promise<void> {
      try {
        await stream.close({ signal: options.signal });
      } catch (error) {
        // A clean close failed, because the peer is gone or too slow.
        stream.abort(error instanceof Error ? error : new Error(String(error)));
      }
    },
  };
}
