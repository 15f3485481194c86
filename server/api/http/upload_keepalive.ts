// Keeps the AWS CLI and boto3 from timing out while their uploads wait for a slow uplink.
//
// They send ten parts of 8 MiB at once, and fail a part when one socket read or write blocks for 60
// seconds. Replicating that much at 10 Mbit/s takes over two minutes. So the server buffers a
// little more of a waiting body at each interval, which unblocks the client's write. Once it has
// the whole body, it repeats "100 Continue", which unblocks the client's read.
//
// RFC 9110, section 15.2, permits any number of interim responses, but some HTTP libraries fail on
// them. Other clients therefore get neither measure: buffering alone would only lengthen the
// silence after their last byte.

import type { IncomingMessage, ServerResponse } from "node:http";
import { uploadShareBytes } from "../../../shared/access/memory/request_shares.ts";
import { MiB } from "../../../shared/base/limits.ts";
import type { Chunks } from "./body_chunks.ts";
import type { MemoryShare } from "./request_memory.ts";

const defaultIntervalMs = 15_000;
/**
 * How many more bytes of a stalled upload the server reads in each keep-alive interval. This must
 * be enough to unblock the client's write: Linux resumes a write only when a third of the socket's
 * send buffer is free, and that buffer can be 4 MiB.
 */
const bytesPerInterval = 2 * MiB;
const bufferedBytesMax = 16 * MiB;

/** The keep-alive timers of one server's uploads. Buffered bytes enlarge an upload's share. */
export class UploadKeepalive {
  readonly #intervalMs: number;

  constructor(intervalMs: number = defaultIntervalMs) {
    this.#intervalMs = intervalMs;
  }

  /** Keeps the request alive until its response starts. @returns the body for the handler */
  wrap(
    chunks: Chunks,
    { outgoing, share }: {
      readonly outgoing: ServerResponse;
      readonly share: MemoryShare | undefined;
    },
  ): Chunks {
    if (!acceptsRepeatedContinue(outgoing.req)) return chunks;
    const body = new BufferedBody(chunks);
    const hasSpace = (): boolean =>
      body.bufferedBytes < bufferedBytesMax &&
      share?.tryCover(uploadShareBytes + body.bufferedBytes) !== false;
    let receivedBefore = 0;
    const timer = setInterval(() => {
      if (outgoing.headersSent) return;
      if (outgoing.req.complete) return outgoing.writeContinue();
      const target = receivedBefore + bytesPerInterval;
      receivedBefore = Math.max(target, body.receivedBytes);
      void body.readAhead(() => body.receivedBytes < target && hasSpace());
    }, this.#intervalMs);
    outgoing.once("close", () => clearInterval(timer));
    return body;
  }
}

function acceptsRepeatedContinue({ headers }: IncomingMessage): boolean {
  return headers.expect !== undefined &&
    /\b(aws-cli|botocore)\//i.test(headers["user-agent"] ?? "");
}

/** A request body with read-ahead. A read error is thrown only after all earlier chunks. */
class BufferedBody implements Chunks {
  receivedBytes = 0;
  bufferedBytes = 0;
  readonly #source: Chunks;
  readonly #reads: Promise<IteratorResult<Uint8Array>>[] = [];
  /** Whether another read may start: false while one is pending, and once the body has ended. */
  #canRead = true;

  constructor(source: Chunks) {
    this.#source = source;
  }

  async readAhead(shouldContinue: () => boolean): Promise<void> {
    while (this.#canRead && shouldContinue()) {
      const read = this.#read();
      this.#reads.push(read);
      await read.catch(() => undefined); // next() reports the error
    }
  }

  async next(): Promise<IteratorResult<Uint8Array>> {
    const result = await (this.#reads.shift() ?? this.#read());
    if (!result.done) this.bufferedBytes -= result.value.length;
    return result;
  }

  async return(): Promise<IteratorResult<Uint8Array>> {
    await this.#source.return?.();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): Chunks {
    return this;
  }

  async #read(): Promise<IteratorResult<Uint8Array>> {
    this.#canRead = false;
    const result = await this.#source.next();
    if (result.done) return result;
    this.receivedBytes += result.value.length;
    this.bufferedBytes += result.value.length;
    this.#canRead = true;
    return result;
  }
}
