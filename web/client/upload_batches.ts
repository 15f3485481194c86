// Sends small uploads that wait at the same moment in one request (shared/api/upload_batch.ts).
//
// A batch is only a shortcut. If it fails, or a node could not store one of its files for now, each
// such file goes by a request of its own, which knows how to wait and to ask other nodes. It has
// the same idempotency key there, so a file that the batch did store is not stored again.

import * as v from "valibot";
import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { type BatchedFile, batchFilesMax } from "../../shared/api/upload_batch.ts";
import { joined } from "../../shared/base/bytes.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { KiB } from "../../shared/base/limits.ts";
import { errorOfAnswer } from "./answer_error.ts";
import { readShape } from "./answer_shape.ts";
import { requestFor } from "./api_call.ts";
import { type Ask, type Connection, newRequestKey } from "./connection.ts";
import { bodyOf } from "./sent_body.ts";

/** The bytes of a larger file cost more than its request. */
export const batchedBytesMax = 256 * KiB;
/** With its list, a batch stays below the 1 MiB that nginx lets through by default. */
const bytesMax = 896 * KiB;
/** While one batch waits for the disks, the nodes work on the others. */
const runningMax = 4;
const singlesMax = 32;
/** After a batch has failed. */
const pauseMs = 60_000;

const resultsShape = v.object({
  items: v.array(v.object({
    status: v.number(),
    file: v.optional(v.unknown()),
    problem: v.optional(v.unknown()),
  })),
});

/** One upload. */
export interface SmallUpload extends Omit<BatchedFile, "size"> {
  readonly bytes: Uint8Array;
  /** Cancels it, unless its batch is already being sent. */
  readonly signal?: AbortSignal | undefined;
  /** Called before its batch is sent. It cancels the upload by throwing. */
  readonly beforeCommit?: (() => void) | undefined;
  /** Sends it by a request of its own, and gives the answer's JSON. */
  readonly sendAlone: (ask: Pick<Ask, "headers" | "doubt" | "patienceMs">) => Promise<unknown>;
}

interface Waiting extends SmallUpload {
  readonly resolve: (file: unknown) => void;
  readonly reject: (error: unknown) => void;
}

interface Single {
  readonly send: () => Promise<void>;
  readonly reject: (error: unknown) => void;
}

/** The batches of one connection. */
export class UploadBatches {
  readonly #connection: Connection;
  readonly #waiting: Waiting[] = [];
  readonly #singles: Single[] = [];
  #running = 0;
  #runningSingles = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #pausedUntil = 0;
  /** A single upload has waited for the pool in vain. Those behind it do not wait again. */
  #isPoolDown = false;
  /** How many single uploads have ended otherwise than by silence. */
  #answers = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Stores a file. @returns the node's description of it @throws as a single upload */
  add(upload: SmallUpload): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const headers = { ...upload.headers, ...newRequestKey() };
      this.#waiting.push({ ...upload, headers, resolve, reject });
      this.#startSoon();
    });
  }

  /** Files that are read at the same time come within a moment. */
  #startSoon(): void {
    if (this.#waiting.length === 0 || this.#running >= runningMax) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#dropCancelled();
      while (this.#waiting.length > 0 && this.#running < runningMax) void this.#run(this.#take());
    }, 2);
  }

  #dropCancelled(): void {
    for (const upload of this.#waiting.splice(0)) {
      if (upload.signal?.aborted) upload.reject(upload.signal.reason);
      else this.#waiting.push(upload);
    }
  }

  #take(): Waiting[] {
    let bytes = 0;
    const end = this.#waiting.findIndex((upload, at) =>
      (bytes += upload.bytes.length) > bytesMax || at >= batchFilesMax
    );
    return this.#waiting.splice(0, end < 0 ? Infinity : Math.max(1, end));
  }

  /** Never rejects: each upload gets its result or its error. */
  async #run(taken: readonly Waiting[]): Promise<void> {
    const uploads = taken.filter(({ beforeCommit, reject }) => {
      try {
        beforeCommit?.();
        return true;
      } catch (error) {
        reject(error);
        return false;
      }
    });
    if (uploads.length <= 1 || performance.now() < this.#pausedUntil) {
      return uploads.forEach((upload) => this.#sendAlone(upload, undefined));
    }
    this.#running++;
    try {
      const { items } = await this.#send(uploads);
      uploads.forEach((upload, at) => {
        const { status = 0, file, problem } = items[at] ?? {};
        if (file !== undefined) return upload.resolve(file);
        const error = errorOfAnswer(status, JSON.stringify(problem ?? {}));
        if (error.retriable) this.#sendAlone(upload, error);
        else upload.reject(error);
      });
    } catch (error) {
      this.#pausedUntil = performance.now() + pauseMs;
      for (const upload of uploads) this.#sendAlone(upload, error);
    } finally {
      this.#running--;
      this.#startSoon();
    }
  }

  async #send(uploads: readonly Waiting[]): Promise<v.InferOutput<typeof resultsShape>> {
    const files = uploads.map(({ name, bytes, query, headers }): BatchedFile => (
      { name, size: bytes.length, query, headers }
    ));
    const list = new TextEncoder().encode(`${JSON.stringify({ files })}\n`);
    const body = bodyOf(joined([list, ...uploads.map(({ bytes }) => bytes)]));
    const { value } = await this.#connection.askJson(...requestFor(fileApi.uploadFiles, {
      body,
      headers: { "content-type": "application/octet-stream" },
      patienceMs: 0,
    }));
    return readShape(resultsShape, value);
  }

  #sendAlone({ sendAlone, headers, resolve, reject }: Waiting, failure: unknown): void {
    const doubt = failure instanceof SkyringError ? { doubt: failure } : {};
    const send = async () => {
      const answers = this.#answers;
      try {
        resolve(await sendAlone({ headers, ...doubt, ...this.#isPoolDown && { patienceMs: 0 } }));
        this.#isPoolDown = false;
        this.#answers++;
      } catch (error) {
        this.#isPoolDown ||= error instanceof SkyringError && error.retriable;
        reject(error);
        if (!isSilence(error)) this.#answers++;
        else if (this.#answers === answers) {
          // Nothing has answered in all that time. Each further group would wait as long again.
          this.#singles.splice(0).forEach((one) => one.reject(error));
        }
      }
    };
    this.#singles.push({ send, reject });
    if (this.#runningSingles < singlesMax) void this.#runSingles();
  }

  async #runSingles(): Promise<void> {
    this.#runningSingles++;
    for (let one = this.#singles.shift(); one; one = this.#singles.shift()) await one.send();
    if (--this.#runningSingles === 0) this.#isPoolDown = false;
  }
}

/** A timeout with a status is an answer, of a node or a proxy. */
function isSilence(error: unknown): boolean {
  return error instanceof SkyringError && error.code === "timeout" && !("status" in error.data);
}
