// Two TLS connections as one stream of bytes: this side writes to the one that it dialled, and
// reads from the one that the peer dialled. Deno offers TCP_NODELAY for dialled connections only,
// and without it the last bytes of a block wait 40 ms.
//
// It begins paused. The next read starts after the receiver has used the bytes of the last one, so
// all reads share one buffer, and a slow receiver slows the sender.

import {
  type MessageStreamEvents,
  type MessageStreamReadStatus,
  type MessageStreamStatus,
  type MessageStreamWriteStatus,
  StreamAbortEvent,
} from "@libp2p/interface";
import { TypedEventEmitter } from "@libp2p/interface";
import type { Uint8ArrayList } from "uint8arraylist";
import { joinedFramesBytesMax, KiB } from "../../../../shared/base/limits.ts";
import type { ByteStream, StreamListener } from "../../../../shared/peer/link.ts";
import { nextTurn } from "../../work/clock.ts";

/** Deno returns one TLS record a call, of 16 KiB. Those of a large frame are used together. */
const pieceBytesMax = 128 * KiB;
/**
 * The longest time that incoming bytes are buffered before they are passed to the stream's reader.
 * The limit lets the reader see progress on a slow connection.
 */
const gatherMsMax = 100;
/** Calls that need not wait end at once. After so many bytes, other work gets its turn. */
const turnBytes = 512 * KiB;

/** The connections of a stream. It closes them at its end. */
export interface TlsConnections {
  readonly incoming: Deno.Conn;
  readonly outgoing: Deno.Conn;
  /** The stream ends after one to two such times without a byte: the peer may have vanished. */
  readonly idleMs: number;
}

/** A stream for one link. */
export class TlsStream extends TypedEventEmitter<MessageStreamEvents> implements ByteStream {
  status: MessageStreamStatus = "open";
  readStatus: MessageStreamReadStatus = "paused";
  writeStatus: MessageStreamWriteStatus = "writable";
  writableNeedsDrain = false;
  readonly writeBufferLength = 0;
  readonly #connections: TlsConnections;
  readonly #idle: ReturnType<typeof setInterval>;
  #resumed = Promise.withResolvers<void>();
  #moved = false;
  #expected = 0;
  #untilTurn = turnBytes;
  #listener: StreamListener | undefined;
  #onRead: ((bytes: number) => void) | undefined;
  #onWritten: ((bytes: Uint8Array) => void) | undefined;

  constructor(connections: TlsConnections) {
    super();
    this.#connections = connections;
    this.#idle = setInterval(() => {
      if (!this.#moved) this.abort(new Error("Closing stream: it was idle"));
      this.#moved = false;
    }, connections.idleMs);
    void this.#read();
  }

  /** Takes all bytes. They must stay unchanged until `onDrain`. */
  send(data: Uint8Array | Uint8ArrayList): boolean {
    this.writableNeedsDrain = true;
    void this.#write(data);
    return false;
  }

  pause(): void {
    if (this.readStatus !== "readable") return;
    this.readStatus = "paused";
    this.#resumed = Promise.withResolvers();
  }

  resume(): void {
    if (this.readStatus !== "paused") return;
    this.readStatus = "readable";
    this.#resumed.resolve();
  }

  listen(listener: StreamListener): void {
    this.#listener = listener;
  }

  expect(bytes: number): void {
    this.#expected = bytes;
  }

  onWritten(listener: (bytes: Uint8Array) => void): void {
    this.#onWritten = listener;
  }

  /** Sets a listener that gets the byte count of each socket read at once, without buffering. */
  onRead(listener: (bytes: number) => void): void {
    this.#onRead = listener;
  }

  abort(error: Error): void {
    if (this.status !== "open") return;
    this.status = "aborted";
    this.readStatus = "closed";
    this.writeStatus = "closed";
    clearInterval(this.#idle);
    this.#resumed.resolve();
    this.#connections.incoming[Symbol.dispose]();
    this.#connections.outgoing[Symbol.dispose]();
    this.dispatchEvent(new StreamAbortEvent(error));
  }

  async #read(): Promise<void> {
    const buffer = new Uint8Array(pieceBytesMax);
    try {
      for (;;) {
        let bytes = 0;
        const gatherUntil = performance.now() + gatherMsMax;
        do {
          const got = await this.#connections.incoming.read(buffer.subarray(bytes));
          if (got === null) throw new Error("Closing stream: the peer closed it");
          bytes += got;
          this.#onRead?.(got);
          if (this.#isTurnOver(got)) await nextTurn();
        } while (
          bytes < Math.min(this.#expected, buffer.length) && performance.now() < gatherUntil
        );
        if (this.readStatus === "paused") await this.#resumed.promise;
        if (this.status !== "open") return;
        this.#tell(buffer.subarray(0, bytes));
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  /** An error of the listener is a fault of this program. It must not pass for a lost peer. */
  #tell(bytes: Uint8Array): void {
    try {
      this.#listener?.onBytes(bytes);
    } catch (error) {
      reportError(error);
    }
  }

  async #write(data: Uint8Array | Uint8ArrayList): Promise<void> {
    const isSmall = data.byteLength <= joinedFramesBytesMax;
    try {
      for (const piece of isSmall || data instanceof Uint8Array ? [data.subarray()] : data) {
        for (let at = 0; at < piece.length;) {
          const bytes = await this.#connections.outgoing.write(piece.subarray(at));
          at += bytes;
          if (this.#isTurnOver(bytes)) await nextTurn();
        }
        this.#onWritten?.(piece);
      }
      this.writableNeedsDrain = false;
      if (this.status === "open") this.#listener?.onDrain();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Counts bytes that have moved. @returns whether other work must get its turn */
  #isTurnOver(bytes: number): boolean {
    this.#moved = true;
    this.#untilTurn -= bytes;
    if (this.#untilTurn > 0) return false;
    this.#untilTurn = turnBytes;
    return true;
  }

  #fail(error: unknown): void {
    this.abort(error instanceof Error ? error : new Error(String(error)));
  }
}
