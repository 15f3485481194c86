// A stream as a link of frames. It reads pieces by the `message` event, because the async
// iterator queues without limit. It writes from a bounded queue: small frames are joined, a block
// is one send. It waits while the stream holds unsent bytes, so a connection never has more than a
// block or two in memory.
//
// After `drain` the link waits two microtasks. libp2p wakes the streams of a connection one by one,
// and a block sent at once would fill the connection before control messages had their turn.
// stream.onDrain() cannot be used, because it keeps its first promise.

import type { Stream, StreamMessageEvent } from "@libp2p/interface";
import { Uint8ArrayList } from "uint8arraylist";
import { messageOf } from "../base/errors.ts";
import { frameDeadlineMs, joinedFramesBytesMax, KiB } from "../base/limits.ts";
import { createFrameScanner, type FrameScanner, type FrameSink } from "./frame.ts";

/**
 * The minimum bytes of a partly received frame that must arrive per timeout period. This stops a
 * peer from tying up the frame's buffer by trickling data.
 */
const progressBytesMin = 16 * KiB;

/** What a stream tells its reader and writer. */
export interface StreamListener {
  /** The next bytes, valid until the call ends or the stream is resumed. */
  onBytes(bytes: Uint8Array | Uint8ArrayList): void;
  /** The stream can send again. */
  onDrain(): void;
}

/** What a link needs of a stream. All streams of libp2p have it. */
export interface ByteStream extends
  Pick<
    Stream,
    | ("status" | "readStatus" | "writeStatus" | "writeBufferLength" | "writableNeedsDrain")
    | ("send" | "pause" | "resume" | "abort")
    | ("addEventListener" | "removeEventListener" | "dispatchEvent")
  > {
  /** Names a listener in the place of the events `message` and `drain`, which cost much more. */
  listen?(listener: StreamListener): void;
  /** Says how many bytes the present frame still lacks. They may come in fewer pieces then. */
  expect?(bytes: number): void;
  /** Names a listener for each array that the stream has written and needs no more. */
  onWritten?(listener: (bytes: Uint8Array) => void): void;
}

/** Bytes to send: one array, or a header and a block that are not copied together. */
export type Outgoing = Uint8Array | readonly [Uint8Array, Uint8Array];

export interface FrameLinkOptions {
  readonly sink: FrameSink;
  readonly payloadBytesMax: number;
  /** Frames queued before send() refuses. */
  readonly queueMax: number;
  /** Called once, with the reason. */
  readonly onClosed: (reason: string) => void;
  /** Called when the peer broke the protocol or did not finish a frame. */
  readonly onFault?: ((reason: string) => void) | undefined;
  readonly deadlineMs?: number;
  /** While frames wait, at least one must leave within this time. No limit if undefined. */
  readonly stallMs?: number | undefined;
}

interface Queued {
  readonly frame: Outgoing;
  readonly onSent: (() => void) | undefined;
}

const sizeOf = (frame: Outgoing): number =>
  frame instanceof Uint8Array ? frame.length : frame[0].length + frame[1].length;

/** One open stream of frames. */
export class Link {
  readonly #stream: ByteStream;
  readonly #options: FrameLinkOptions;
  readonly #queue: Queued[] = [];
  readonly #scanner: FrameScanner;
  #closed = false;
  #paused = false;
  #scanning = false;
  /** Pieces that arrived in one message, after the piece that paused the link. */
  readonly #arrived: Uint8Array[] = [];
  #pumping = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #stallTimer: ReturnType<typeof setTimeout> | undefined;
  /** How often frames were passed to the stream. */
  #handed = 0;
  #bytesIn = 0;

  constructor(stream: ByteStream, options: FrameLinkOptions) {
    this.#stream = stream;
    this.#options = options;
    const { payloadBytesMax } = options;
    this.#scanner = createFrameScanner(options.sink, { payloadBytesMax });
    stream.listen?.({ onBytes: this.#onBytes, onDrain: this.#onDrain });
    stream.addEventListener("message", this.#onMessage);
    stream.addEventListener("drain", this.#onDrain);
    stream.addEventListener("close", () => this.#finish("closed"), { once: true });
    stream.addEventListener("remoteCloseWrite", () => this.close("closed by peer"), { once: true });
    if (stream.status !== "open") queueMicrotask(() => this.#finish("closed"));
    else if (stream.readStatus === "paused") stream.resume();
  }

  get open(): boolean {
    return !this.#closed;
  }

  /** The number of bytes received so far. */
  get bytesIn(): number {
    return this.#bytesIn;
  }

  /** Whether a frame has arrived only in part. */
  get isMidFrame(): boolean {
    return this.#scanner.partial;
  }

  /** Queues a frame; false when the queue is full or the link is closed. */
  send(frame: Outgoing, onSent?: () => void): boolean {
    if (this.#closed || this.#queue.length >= this.#options.queueMax) return false;
    this.#queue.push({ frame, onSent });
    // Frames from one turn of the event loop leave together.
    if (this.#queue.length === 1) queueMicrotask(this.#pump);
    this.#watchStall();
    return true;
  }

  /** Stops reading until resume(). */
  pause(): void {
    if (this.#closed) return;
    this.#paused = true;
    if (this.#stream.readStatus === "readable") this.#stream.pause();
  }

  resume(): void {
    if (this.#closed || !this.#paused) return;
    this.#paused = false;
    this.#scan();
    // The pieces just read may have paused the link again.
    const goesOn = !this.#paused && !this.#closed;
    if (goesOn && this.#stream.readStatus === "paused") this.#stream.resume();
  }

  /** Resets the stream. Idempotent; `onClosed` is called once, also when the peer closes. */
  close(reason: string): void {
    if (this.#closed) return;
    this.#finish(reason);
    this.#stream.abort(new Error(`Closing stream: ${reason}`));
  }

  /** Resets the stream after a fault of the peer, and calls `onFault` first. */
  fail(reason: string): void {
    if (this.#closed) return;
    this.#options.onFault?.(reason);
    this.close(reason);
  }

  #finish(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    clearTimeout(this.#timer);
    clearTimeout(this.#stallTimer);
    this.#stream.removeEventListener("message", this.#onMessage);
    this.#stream.removeEventListener("drain", this.#onDrain);
    this.#queue.length = 0;
    this.#arrived.length = 0;
    this.#options.onClosed(reason);
  }

  /** Fails the link if a partly received frame stops making progress. */
  #watchPartial(): void {
    if (!this.#scanner.partial || this.#timer !== undefined) return;
    const [seen, bytesSeen] = [this.#scanner.frames, this.#bytesIn];
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      const stuck = this.#scanner.partial && this.#scanner.frames === seen &&
        this.#bytesIn - bytesSeen < progressBytesMin;
      if (stuck && this.#stream.readStatus === "readable") {
        return this.fail("timed out waiting for the rest of a message");
      }
      this.#watchPartial();
    }, this.#options.deadlineMs ?? frameDeadlineMs);
  }

  /** One timer while frames wait; it checks whether any has left. */
  #watchStall(): void {
    const { stallMs } = this.#options;
    if (stallMs === undefined || this.#stallTimer !== undefined || this.#closed) return;
    if (this.#queue.length === 0) return;
    const seen = this.#handed;
    this.#stallTimer = setTimeout(() => {
      this.#stallTimer = undefined;
      if (this.#queue.length > 0 && this.#handed === seen) {
        return this.fail("the peer has stopped reading data");
      }
      this.#watchStall();
    }, stallMs);
  }

  readonly #onMessage = ({ data }: StreamMessageEvent): void => this.#onBytes(data);

  readonly #onBytes = (bytes: Uint8Array | Uint8ArrayList): void => {
    this.#bytesIn += bytes.byteLength;
    if (bytes instanceof Uint8Array) this.#arrived.push(bytes);
    else this.#arrived.push(...bytes);
    this.#scan();
  };

  /** Reads all waiting pieces. A piece may pause the link in the middle. */
  #scan(): void {
    if (this.#scanning) return; // called from the loop below, which continues
    this.#scanning = true;
    try {
      while (!this.#paused && !this.#closed) {
        const piece = this.#arrived.shift();
        if (piece === undefined) break;
        const fault = this.#scanner.push(piece);
        if (fault !== undefined) this.fail(fault);
      }
    } finally {
      this.#scanning = false;
    }
    this.#stream.expect?.(this.#arrived.length > 0 ? 0 : this.#scanner.missingBytes);
    if (!this.#closed) this.#watchPartial();
  }

  readonly #onDrain = (): void => {
    queueMicrotask(() => queueMicrotask(this.#pump));
  };

  readonly #pump = (): void => {
    if (this.#pumping) return;
    this.#pumping = true;
    try {
      while (!this.#closed && this.#queue.length > 0 && canSend(this.#stream)) {
        this.#stream.send(nextSend(this.#queue));
        this.#handed += 1;
      }
    } catch (error) {
      this.close(`send failed: ${messageOf(error)}`);
    } finally {
      this.#pumping = false;
    }
  };
}

function canSend(stream: ByteStream): boolean {
  return !stream.writableNeedsDrain && stream.writeBufferLength === 0 &&
    stream.writeStatus === "writable";
}

/** Takes from the queue as many small frames as fit together, or one large one. */
function nextSend(queue: Queued[]): Uint8ArrayList {
  const list = new Uint8ArrayList();
  for (let next = queue[0]; next !== undefined; next = queue[0]) {
    const fits = list.byteLength + sizeOf(next.frame) <= joinedFramesBytesMax;
    if (list.byteLength > 0 && !fits) break;
    queue.shift();
    if (next.frame instanceof Uint8Array) list.append(next.frame);
    else list.appendAll([...next.frame]);
    next.onSent?.();
  }
  return list;
}
