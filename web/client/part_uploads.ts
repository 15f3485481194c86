// Sends a large file in parts (/api/parts), a few at a time. A part that fails is sent again, to
// whichever node answers. If the pool has parts of an earlier attempt, those with the right CID are
// not sent, so a file that has changed meanwhile still arrives as it is now.
//
// On a slow connection (upload_window.ts), a part is sent in several requests that each append to
// it. The size of the parts stays the same, so the upload can be resumed at any speed.
//
// Such a request can also leave out ranges that the file's current version, the base, has at the
// same offset. The node fills them in. Whatever goes wrong with that, the bytes are sent after all.

import type { Shaped } from "../../shared/api/fields.ts";
import {
  partAnswer,
  partBytesUsual,
  partsMax,
  partUploadAnswer,
} from "../../shared/api/part_answers.ts";
import { backoffMs } from "../../shared/base/backoff.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { toHex } from "../../shared/base/hash.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { orAborted, waitFor, workIsOver } from "../../shared/peer/wait.ts";
import { checkAnswer } from "./answer_shape.ts";
import { type ByteRange, PoolVersion } from "./changed_leaves.ts";
import { blockOf } from "./checked_download.ts";
import {
  type Ask,
  bothOf,
  type CallOptions,
  type Connection,
  mayHaveHappened,
  newRequestKey,
} from "./connection.ts";
import { type FileInfo, readFileInfo } from "./file_info.ts";
import {
  blobPartsOf,
  bodyOfPart,
  cidOfBody,
  cidOfPart,
  type CutPart,
  nextRequest,
  partsOf,
  sliceOf,
} from "./part_cutter.ts";
import { bodyOf, type Progress, type SentBody } from "./sent_body.ts";
import { isCutOff, requestBytesMin, UploadWindow } from "./upload_window.ts";
import { isBrowser } from "./browser_upload.ts";

/** Of all files together, but each file has one. While a part waits for disks, others travel. */
const partsAtOnce = 3;
/** A router or a node that restarts is back within this time. */
const patienceMsDefault = 60_000;
const backoff = { firstMs: 250, maxMs: 5_000 } as const;
/** To complete an upload, the node asks for the holders of each block. */
const completeQuietMs = { least: 120_000, perPart: 100 } as const;
/** How often a part starts again because its stored bytes have changed. */
const restartsMax = 4;
/** How often a request with ranges of the base may fail before the part is sent without them. */
const baseFailuresMax = 3;
/** The connection is quiet while the node reads the base, perhaps from a slow site. */
const baseQuietMs = { least: 120_000, perMiB: 1_000 } as const;
/** For requests that are made after an upload has failed. */
const afterFailure = { patienceMs: 0, quietMs: 5_000 } as const;

type StoredPart = Shaped<typeof partAnswer>;

/** An upload that the pool has begun. */
interface Begun extends Shaped<typeof partUploadAnswer> {
  /** The path of the upload itself. */
  readonly path: string;
  /** The version that the upload replaces, until a node refuses to take bytes from it. */
  current: PoolVersion | undefined;
}

/** One part on its way. */
interface PartSending extends CallOptions {
  readonly begun: Begun;
  readonly part: CutPart;
  readonly number: number;
  /** Called with the bytes of the part that were sent or were already stored. */
  readonly onSent: (bytes: number) => void;
  /** Called with the bytes of the part that the node has taken from the base. */
  readonly onKept: (bytes: number) => void;
  /** The ranges of the part that need not be sent, and how that has worked so far. */
  readonly base: { ranges: readonly ByteRange[]; bytes: number; failures: number };
}

/** One file. `query` and `headers` are those of its single request. */
export interface LargeUpload extends CallOptions {
  readonly name: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: SentBody;
  readonly partBytes: number | undefined;
  /** With it, the parts stay after a failure, and a later upload with this key finds them. */
  readonly key: string | undefined;
  readonly onProgress: Progress | undefined;
  /** Sends the file in a single request, and gives the answer's JSON. */
  readonly sendWhole: (body: SentBody) => Promise<unknown>;
  /** Called before the parts are joined. It cancels the upload by throwing. */
  readonly beforeCommit?: (() => void) | undefined;
  /** Whether to skip the blocks that the replaced version has. */
  readonly usesBase?: boolean;
  /** Retries the first request too. Without it, a node that is down fails the upload at once. */
  readonly insists?: boolean;
  /** Where the upload begins: startUpload, or startLinkUpload. Both have the same paths below. */
  readonly partsPath: string;
  /** Describes the stored file, if the caller may read it. It is asked after a lost response. */
  readonly infoPath: string | undefined;
  /** Whether the parts stay after an error that is not temporary. Default: after an abort. */
  readonly keepsParts?: (error: unknown) => boolean;
}

/** The uploads in parts of one connection. */
export class PartUploads {
  readonly #connection: Connection;
  readonly #window = new UploadWindow();
  #running = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Stores a file, in parts if it has more than one. @returns the node's description of it */
  async put(given: LargeUpload): Promise<unknown> {
    const { body } = given;
    const least = Math.ceil((body.size ?? 0) / partsMax / MiB) * MiB;
    const upload = { ...given, partBytes: Math.max(least, given.partBytes ?? partBytesUsual) };
    try {
      return await this.#attempt(upload);
    } catch (error) {
      // Another program has used the same upload, or the pool has dropped it.
      const isLost = hasCode(error, "not_found", "conflict") && "upload" in error.data;
      if (!isLost || body.isSpent) throw error;
      return await this.#attempt({ ...upload, key: undefined });
    } finally {
      body.end();
    }
  }

  async #attempt(upload: LargeUpload & { readonly partBytes: number }): Promise<unknown> {
    const { body, partBytes, sendWhole } = upload;
    // In a browser, send file slices without reading them, unless the upload must compare the bytes
    // with the version that it replaces.
    const file = isBrowser && !upload.usesBase ? body.blob : undefined;
    let parts = file ? blobPartsOf(file, partBytes) : partsOf(body, partBytes);
    if (body.size === undefined) {
      // Only its end tells whether a stream is large.
      const { value: first } = await orAborted(parts.next(), this.#signalOf(upload));
      if (first.isLast) return await this.#attempt({ ...upload, body: bodyOfPart(first) });
      parts = prepended(first, parts);
    } else if (body.size <= partBytes) {
      const stored = await this.#sendSmall(upload, body.size);
      if (stored !== undefined) return stored;
    }
    const begun = await this.#begin(upload);
    if (begun === undefined) {
      return await sendWhole(body.size === undefined ? bodyOf(piecesOf(parts)) : body);
    }
    try {
      return await this.#complete(upload, {
        begun,
        cids: await this.#sendAll(upload, { begun, parts }),
      });
    } catch (error) {
      const isKept = upload.keepsParts?.(error) ?? this.#signalOf(upload)?.aborted;
      // After a temporary failure, no node would take this request either.
      if (!(isKept && upload.key !== undefined) && !mayPass(error)) await this.#abort(begun);
      throw error;
    }
  }

  /** Sends a single request. @returns undefined if the connection is too slow for that */
  async #sendSmall(upload: LargeUpload, size: number): Promise<unknown> {
    const { body } = upload;
    const lease = await this.#window.take(size, this.#signalOf(upload));
    if (lease.bytes < size) return void lease.fail();
    try {
      const stored = await upload.sendWhole(keptOpen(body));
      lease.succeed();
      return stored;
    } catch (error) {
      const isTooSlow = lease.fail(error);
      const stored = await this.#storedDespite(error, upload);
      if (stored !== undefined || (isTooSlow && !body.isSpent)) return stored;
      throw error;
    }
  }

  /** The stored file's description, if only the response was lost and the file has this content. */
  async #storedDespite(error: unknown, upload: LargeUpload): Promise<unknown> {
    const { body, infoPath, query, signal } = upload;
    if (!isCutOff(error) || infoPath === undefined || body.isSpent) return undefined;
    try {
      const ask = { ...afterFailure, signal, stale: false };
      const { value } = await this.#connection.askJson("GET", infoPath, ask);
      const file = readFileInfo(value);
      const { cid, size, chunkBytes = MiB } = file;
      const isLike = size === (body.size ?? size) && hasOptions(file, query);
      return isLike && cid === await cidOfBody(body, chunkBytes) ? value : undefined;
    } catch {
      return undefined; // the caller reports the error of the upload
    }
  }

  /** @returns undefined if the node asks for the file in a single request */
  async #begin(upload: LargeUpload): Promise<Begun | undefined> {
    const { name, body: { size }, partBytes, query, headers, partsPath } = upload;
    const key = upload.key ?? toHex(crypto.getRandomValues(new Uint8Array(16)));
    const { signal, patienceMs, onWait } = upload;
    const ask = {
      json: { name, size, partBytes, key },
      headers,
      signal,
      patienceMs,
      onWait,
    };
    try {
      const path = `${partsPath}?${new URLSearchParams(query)}`;
      const request = { ...ask, quietMs: completeQuietMs.least, isRepeatable: true };
      const begin = (more: Ask) => this.#connection.askJson("POST", path, { ...request, ...more });
      const { value } = await (upload.insists ? this.#insist(upload, begin) : begin({}));
      const begun = checkAnswer(partUploadAnswer, value);
      const base = upload.usesBase ? begun.base : undefined;
      const current = base &&
        new PoolVersion(base, (cid) => blockOf(this.#connection, cid, { signal, patienceMs }));
      return { ...begun, path: `${partsPath}/${begun.id}`, current };
    } catch (error) {
      if (error instanceof SkyringError && error.data["sendWhole"] === true) return undefined;
      throw causeOf(error);
    }
  }

  /** @returns the CIDs of all parts */
  async #sendAll(
    upload: LargeUpload,
    { begun, parts }: { readonly begun: Begun; readonly parts: AsyncGenerator<CutPart> },
  ): Promise<readonly string[]> {
    const cids: string[] = [];
    const sending = new Set<Promise<unknown>>();
    const failure = new AbortController();
    const signal = bothOf(failure.signal, this.#signalOf(upload)) ?? failure.signal;
    let [done, kept] = [0, 0];
    const onKept = (bytes: number) => void (kept += bytes);
    const send = async (part: CutPart, number: number) => {
      let sent = 0;
      const onSent = (bytes: number) => {
        done += bytes - sent;
        sent = bytes;
        upload.onProgress?.({ done, total: upload.body.size, ...kept > 0 && { kept } });
      };
      const { patienceMs, onWait } = upload;
      const call = { patienceMs, onWait, signal };
      const base = { ranges: await rangesInBase(begun, { part, number }), bytes: 0, failures: 0 };
      const sending = { ...call, begun, part, number, onSent, onKept, base };
      cids[number - 1] = await this.#sendPart(sending);
      part.release();
    };
    this.#running++;
    try {
      for (let number = 1, isLast = false; !isLast; number++) {
        const part: CutPart = (await orAborted(parts.next(), signal)).value;
        isLast = part.isLast;
        const work: Promise<unknown> = send(part, number).catch((error) => failure.abort(error))
          .finally(() => sending.delete(work));
        sending.add(work);
        while (sending.size >= Math.max(1, partsAtOnce / this.#running)) {
          await Promise.race(sending);
        }
      }
      await Promise.all(sending);
      signal.throwIfAborted();
      return cids;
    } finally {
      this.#running--;
      failure.abort(workIsOver);
      // Not awaited: a source that waits for its bytes would delay the error for ever.
      parts.return(undefined).catch(() => undefined);
      await Promise.all(sending);
    }
  }

  /** Sends what the pool lacks of a part. @returns the part's CID */
  async #sendPart(sending: PartSending): Promise<string> {
    const { begun, part, number, base } = sending;
    let stored = await ifPrefix(sending, begun.parts.find((one) => one.number === number));
    for (let restarts = 0; stored?.size !== part.size;) {
      const before = stored;
      // No file changes by a part, so the caller is left in no doubt.
      stored = await this.#insist(sending, (ask) => this.#sendMore(sending, { ask, before }))
        .catch((error) => Promise.reject(causeOf(error)));
      if (stored !== undefined || before === undefined || ++restarts <= restartsMax) continue;
      const text = "Cannot continue the upload: another program is writing the same parts";
      throw new SkyringError("conflict", text, { data: { upload: begun.id } });
    }
    if (base.bytes > 0 && stored.cid !== await cidOfPart(part, begun.chunkBytes)) {
      sending.onKept(-base.bytes);
      return await this.#sendPart({ ...sending, base: { ...base, ranges: [], bytes: 0 } });
    }
    sending.onSent(part.size);
    return stored.cid;
  }

  /**
   * One request with as much of a part as the window allows.
   * @returns what the pool has of the part now; undefined if the part must start again
   */
  async #sendMore(
    sending: PartSending,
    { ask, before }: { readonly ask: Ask; readonly before: StoredPart | undefined },
  ): Promise<StoredPart | undefined> {
    const { begun, part, number, base, onSent, onWait } = sending;
    const start = before?.size ?? 0;
    const rest = { start, bytes: Infinity, kept: begun.current ? base.ranges : [] };
    const lease = await this.#window.take(nextRequest(part, rest).body.size, ask.signal);
    const { body: slice, kept, end } = nextRequest(part, { ...rest, bytes: lease.bytes });
    const keptBytes = end - start - slice.size;
    const method = slice.size === part.size ? "PUT" : "PATCH";
    const query = new URLSearchParams(start > 0 ? { after: `${before?.cid}` } : {});
    if (keptBytes > 0) {
      query.set("base", `${begun.base?.cid}`);
      query.set("keep", kept.map((range) => `${range.start}-${range.end - 1}`).join(","));
    }
    const search = String(query); // Safari 16 lacks URLSearchParams.size.
    const path = `${begun.path}/${number}${search && `?${search}`}`;
    try {
      const response = await this.#connection.askJson(method, path, {
        ...ask,
        ...keptBytes > 0 && { quietMs: baseQuietMs.least + baseQuietMs.perMiB * end / MiB },
        body: bodyOfPart(slice),
        onSent: ({ done }) => onSent(start + done),
      });
      const stored = checkAnswer(partAnswer, response.value);
      if (stored.size !== end) {
        throw new SkyringError(
          "bad_message",
          "Cannot upload: the node stored a different number of bytes than were sent",
        );
      }
      // The time that the node spent on the base says nothing about the connection.
      if (keptBytes > slice.size) lease.fail();
      else lease.succeed();
      base.bytes += keptBytes;
      sending.onKept(keptBytes);
      onSent(end);
      return stored;
    } catch (error) {
      // A smaller request is a new attempt, and does not count against the patience.
      if (lease.fail(error) && slice.size > requestBytesMin) {
        onWait?.(error as SkyringError);
        return before;
      }
      if (keptBytes > 0 && givesUpBase(sending, causeOf(error))) return before;
      if (method === "PUT") throw error;
      return await afterRefusedAppend(sending, error);
    }
  }

  async #complete(
    upload: LargeUpload,
    { begun, cids }: { readonly begun: Begun; readonly cids: readonly string[] },
  ): Promise<unknown> {
    upload.beforeCommit?.();
    const path = `${begun.path}?${new URLSearchParams(upload.query)}`;
    const request = {
      json: { parts: cids },
      headers: { ...upload.headers, ...newRequestKey() },
      quietMs: completeQuietMs.least + cids.length * completeQuietMs.perPart,
      isRepeatable: true,
    };
    let doubt: Pick<Ask, "doubt"> = {};
    const complete = (ask: Ask) =>
      this.#connection.askJson("POST", path, { ...ask, ...request, ...doubt }).catch((error) => {
        const cause = causeOf(error);
        if (cause instanceof SkyringError && mayHaveHappened(cause)) doubt = { doubt: cause };
        throw error;
      });
    try {
      return (await this.#insist(upload, complete)).value;
    } catch (error) {
      return await this.#storedDespite(doubt.doubt, upload) ?? await Promise.reject(error);
    }
  }

  /** Repeats a request until it has failed for the whole patience. */
  async #insist<Answer>(call: CallOptions, ask: (ask: Ask) => Promise<Answer>): Promise<Answer> {
    const patienceMs = call.patienceMs ?? this.#connection.patienceMs ?? patienceMsDefault;
    const signal = this.#signalOf(call);
    for (let retries = 0, giveUpAt: number | undefined;; retries++) {
      try {
        return await ask({ signal, patienceMs: 0 });
      } catch (error) {
        giveUpAt ??= performance.now() + patienceMs;
        const waitMs = backoffMs(retries, backoff);
        if (!mayPass(error) || performance.now() + waitMs > giveUpAt) throw error;
        call.onWait?.(error as SkyringError);
        await waitFor(waitMs, signal);
        signal?.throwIfAborted();
      }
    }
  }

  async #abort({ path }: Begun): Promise<void> {
    const ask = { ...afterFailure, isCleanup: true };
    // The caller gets the error that ended the upload. Parts that stay here expire.
    await this.#connection.ask("DELETE", path, ask).catch(() => undefined);
  }

  #signalOf({ signal }: CallOptions): AbortSignal | undefined {
    return bothOf(this.#connection.signal, signal);
  }
}

/** The ranges of a part that the base has at the same offset. */
async function rangesInBase(
  begun: Begun,
  { part, number }: Pick<PartSending, "part" | "number">,
): Promise<ByteRange[]> {
  const offset = (number - 1) * begun.partBytes;
  const inPart = ({ start, end }: ByteRange) => ({ start: start - offset, end: end - offset });
  const read = (leaf: ByteRange) => {
    const { start, end } = inPart(leaf);
    return Promise.resolve(
      start < 0 || end > part.size ? undefined : sliceOf(part, start, end).pieces,
    );
  };
  try {
    const range = { start: offset, end: offset + part.size };
    return (await begun.current?.matchesIn(range, read))?.map(inPart) ?? [];
  } catch {
    // The base is only a shortcut. If the pool is in trouble, the upload itself reports that.
    begun.current = undefined;
    return [];
  }
}

/** Whether the next attempt sends the bytes that a failed one has left to the base. */
function givesUpBase({ begun, base }: PartSending, error: unknown): boolean {
  if (!(error instanceof SkyringError) || "upload" in error.data || error.data["refused"]) {
    return false;
  }
  // A lost block concerns one part only.
  const isLost = error.code === "unavailable" && !isCutOff(error);
  if (!isLost && !error.retriable) begun.current = undefined;
  else if (!isLost && ++base.failures <= baseFailuresMax) return false;
  base.ranges = [];
  return true;
}

/** @returns what the pool has of the part; undefined if it must start again @throws the error */
async function afterRefusedAppend(
  sending: PartSending,
  error: unknown,
): Promise<StoredPart | undefined> {
  const cause = causeOf(error);
  if (!hasCode(cause, "precondition_failed")) throw error;
  // The part is not as this client left it, for example after a lost response.
  const { cid, size } = cause.data;
  return await ifPrefix(sending, { number: sending.number, cid: String(cid), size: Number(size) });
}

/** What the pool has of a part, if the part begins with those bytes. */
async function ifPrefix(
  { part, begun }: PartSending,
  stored: StoredPart | undefined,
): Promise<StoredPart | undefined> {
  if (stored === undefined || !(stored.size > 0 && stored.size <= part.size)) return undefined;
  const cid = await cidOfPart(sliceOf(part, 0, stored.size), begun.chunkBytes);
  return cid === stored.cid ? stored : undefined;
}

/** A body whose source stays open after a request, so that it can be read again. */
function keptOpen(body: SentBody): SentBody {
  return {
    ...body.blob && { blob: body.blob },
    size: body.size,
    get isSpent() {
      return body.isSpent;
    },
    open: () => body.open(),
    end: () => undefined,
  };
}

/** Whether a file has an upload's options. Its content may be from an earlier upload. */
function hasOptions(file: FileInfo, query: LargeUpload["query"]): boolean {
  const stored: Record<string, string | undefined> = {
    mtime: file.mtime?.toString(),
    mode: file.mode?.toString(8),
    type: file.type,
    replicas: `${file.replicas.wanted}`,
    need: `${file.need ?? 1}`,
    "chunk-size": file.chunkBytes === 256 * KiB ? "256KiB" : "1MiB",
  };
  const asked = Object.entries({ mtime: undefined, type: undefined, ...query });
  return asked.every(([name, value]) => name === "operation" || stored[name] === value);
}

/** The failure itself, if the connection has wrapped it in a doubt. */
function causeOf<Thrown>(error: Thrown): Thrown | SkyringError {
  return hasCode(error, "outcome_unknown") && error.cause instanceof SkyringError
    ? error.cause
    : error;
}

/** Whether an upload that has failed this way may succeed later. */
export function mayPass(error: unknown): boolean {
  return error instanceof SkyringError && causeOf(error).retriable;
}

async function* prepended(first: CutPart, rest: AsyncGenerator<CutPart>): AsyncGenerator<CutPart> {
  yield first;
  yield* rest;
}

async function* piecesOf(parts: AsyncIterable<CutPart>): AsyncGenerator<Uint8Array> {
  for await (const { pieces } of parts) yield* pieces;
}
