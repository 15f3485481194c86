// Uploads in parts for the HTTP API and for upload links, in the records of uploads.ts. The id of
// an upload follows from its owner, its file and the client's key, so a client that starts again
// finds its parts without having stored anything.
//
// Invariants: only its owner reaches an upload. Its file passes all checks of a single push, before
// the first part and again at the end. It consists of exactly the parts that the client names.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import * as v from "valibot";
import type { Shaped } from "../../../../shared/api/fields.ts";
import {
  type partAnswer,
  partsMax,
  type partsWish,
  type partUploadAnswer,
} from "../../../../shared/api/part_answers.ts";
import { hasCode, isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { chunkBytesLarge } from "../../../../shared/base/limits.ts";
import { folderOf, lastSegment, topFolderOf } from "../../../../shared/base/paths.ts";
import { checkOldName } from "../../../../shared/base/name.ts";
import { ownFolder } from "../../../../shared/names/own_names.ts";
import type { FileInfo } from "../read_results.ts";
import type { NameOptions, PushOptions } from "../write_options.ts";
import type { Pool } from "../pool.ts";
import { openIfThere } from "../pool_reads.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { describeBase, type KeptRanges, withKeptRanges } from "./kept_ranges.ts";
import {
  beginUpload,
  closeUpload,
  dropUpload,
  findParts,
  findUpload,
  partName,
  placeOfUpload,
  receiptOf,
  recordsOf,
  type Upload,
  uploadsTo,
} from "./uploads.ts";
import { assertStorable } from "../../../../shared/names/unreadable_record.ts";
import { hasElapsed } from "../../../../shared/base/trusted_time.ts";

/** An upload without a new part for so long gives way when its owner needs the space. */
export const yieldsAfterMs = 15 * 60_000;
/** Files outside of folders are filed here. No bucket can have this name. */
const noBucket = ownFolder.slice(0, -1);
const hashCharacters = 32;

const termsShape = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    owner: v.string(),
    name: v.string(),
    size: v.optional(v.number()),
    partBytes: v.number(),
    replicas: v.optional(v.number()),
    need: v.optional(v.number()),
    chunkBytes: v.optional(v.number()),
  }),
);
type Terms = v.InferOutput<typeof termsShape>;
type OwnUpload = Omit<Upload, "terms"> & Terms;

/** The file that a client wants to send, and how it is to be stored. */
export type PartsWish =
  & v.InferOutput<typeof partsWish>
  & Pick<NameOptions, "replicas" | "need" | "chunkBytes" | "condition" | "signal">;

/** The bytes of one part. */
export interface SentPart extends Pick<PushOptions, "contentLength" | "digests" | "signal"> {
  readonly number: number;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Called with the name of the part's file. */
  readonly onName?: (name: string) => void;
}

/** Some bytes of a part, from a client whose connection is too slow for all of them at once. */
export interface PartSlice extends SentPart {
  /** The CID of the part so far. Without it, these bytes start the part. */
  readonly after: string | undefined;
  /** What the client has left out of `bytes`. */
  readonly base?: KeptRanges | undefined;
}

export interface PartUploadPorts {
  readonly own: OwnRecords;
  readonly now: () => number;
  /** The pool with the rights of the owner. */
  readonly pool: Pool;
  /** Tells this user, key or link from all others. */
  readonly owner: string;
  /**
   * For a link: the folder of all its files. Each gets a free name at the end, so that it replaces
   * nothing, and its id does not tell the folder.
   */
  readonly linkFolder?: string;
}

/** The uploads of one owner. All methods throw as Pool.push(), and not_found for an unknown id. */
export class PartUploads {
  readonly #ports: PartUploadPorts;

  constructor(ports: PartUploadPorts) {
    this.#ports = ports;
  }

  /** The id that begin() gives for a wish with a key. */
  idOf(wish: PartsWish & { readonly key: string }): string {
    const hash = digestOf([this.#termsOf(wish), wish.key]);
    if (this.#ports.linkFolder !== undefined) return hash;
    return hash + Buffer.from(topFolderOf(wish.name) ?? noBucket).toString("base64url");
  }

  /**
   * Begins an upload, or finds it again. If an error has `sendWhole` in its data, a single push
   * would be accepted.
   */
  async begin(wish: PartsWish): Promise<Shaped<typeof partUploadAnswer>> {
    const { name, size = 0, partBytes, signal } = wish;
    if (size > partBytes * partsMax) {
      const text = `Cannot store the file: it would have over ${partsMax} parts; use larger parts`;
      throw new SkyringError("too_large", text, { data: { limit: partsMax } });
    }
    const id = this.idOf({ ...wish, key: wish.key ?? crypto.randomUUID() });
    const where = this.#whereOf(id);
    if (!checkOldName(partName({ place: placeOfUpload(where) }, 0)).ok) {
      const text = `Cannot store ${name} in parts: the name of its top-level folder is too long`;
      throw new SkyringError("bad_name", text, { data: { sendWhole: true } });
    }
    const known = await this.#find(id);
    const parts = known === undefined ? [] : await this.#partsOf(known);
    const bytes = Math.max(0, parts.reduce((left, part) => left - part.size, size));
    await this.#assertFits(wish, bytes).catch(async (error) => {
      if (!hasCode(error, "full") || !await this.#dropIdleBeside(where)) throw error;
      await this.#assertFits(wish, bytes);
    });
    if (known === undefined) {
      const terms = JSON.stringify(this.#termsOf(wish));
      assertStorable(termsShape, terms);
      const key = where.bucket === noBucket ? name : name.slice(where.bucket.length + 1);
      await beginUpload(this.#ports, { ...where, key, headers: {}, terms, signal });
    }
    const base = this.#ports.linkFolder === undefined && await describeBase(this.#ports.pool, name);
    return {
      id,
      partBytes,
      chunkBytes: wish.chunkBytes ?? chunkBytesLarge,
      parts,
      ...base && { base },
    };
  }

  /** An upload with the parts that have come. */
  async list(id: string): Promise<Shaped<typeof partUploadAnswer>> {
    const upload = await this.#open(id);
    const { partBytes, chunkBytes = chunkBytesLarge } = upload;
    return { id, partBytes, chunkBytes, parts: await this.#partsOf(upload) };
  }

  /** Stores a part, or replaces it. @throws {SkyringError} bad_request for a wrong size */
  async put(id: string, part: SentPart): Promise<Shaped<typeof partAnswer>> {
    const upload = await this.#open(id);
    part.onName?.(upload.name);
    return await this.#store({ id, upload }, { ...part, contentLength: lengthOf(part, upload) });
  }

  /**
   * Appends to a part. It is stored again with the bytes that it had, so its blocks are the same as
   * after put(). @throws {SkyringError} bad_request; precondition_failed unless its CID is `after`
   */
  async append(
    id: string,
    { after, base, ...sent }: PartSlice,
  ): Promise<Shaped<typeof partAnswer>> {
    const { number } = sent;
    const upload = await this.#open(id);
    sent.onName?.(upload.name);
    const name = partName(upload, number);
    const before = after === undefined ? undefined : await openIfThere(name, this.#ports.own.files);
    if (before?.info.cid !== after) {
      const text = `Cannot append to part ${number}: its CID is not ${after}`;
      const present = before && { cid: before.info.cid, size: before.info.size };
      throw new SkyringError("precondition_failed", text, { data: { upload: id, ...present } });
    }
    const kept = before?.info.size ?? 0;
    const left = (upload.size === undefined ? upload.partBytes : sizeOfPart(number, upload)) - kept;
    const place = { name: upload.name, offset: (number - 1) * upload.partBytes, start: kept };
    const slice = base ? await withKeptRanges(this.#ports.pool, { ...sent, ...place, base }) : sent;
    if (!slice.contentLength || slice.contentLength > left) {
      throw partRefusal(number, `expected a Content-Length of 1 to ${left}`);
    }
    async function* bytes(): AsyncGenerator<Uint8Array> {
      if (before !== undefined) yield* before.read({ start: 0, end: kept }, slice.signal);
      yield* slice.bytes;
    }
    const condition = before && { kind: "matches", cids: [before.info.cid] } as const;
    const part = { ...slice, bytes: bytes(), contentLength: kept + slice.contentLength, condition };
    return await this.#store({ id, upload }, part);
  }

  async #store(
    { id, upload }: { readonly id: string; readonly upload: OwnUpload },
    part: SentPart & Pick<PushOptions, "condition">,
  ): Promise<Shaped<typeof partAnswer>> {
    const { own, pool } = this.#ports;
    const { number, contentLength, digests, condition, signal } = part;
    const partOf = this.#targetOf(upload.name);
    await assertMayPush(pool, { name: partOf, signal });
    const { replicas, need } = upload;
    // A first part that is small is the whole file, and gets the blocks of a small file.
    const mayBeSmall = number === 1 && (upload.size ?? 0) < chunkBytesLarge;
    const chunkBytes = upload.chunkBytes ?? (mayBeSmall ? undefined : chunkBytesLarge);
    const stored = {
      partOf,
      replicas,
      need,
      chunkBytes,
      contentLength,
      digests,
      condition,
      signal,
    };
    const { info } = await own.files.push(part.bytes, {
      name: partName(upload, number),
      ...stored,
    });
    if (await this.#find(id) !== undefined) return { number, cid: info.cid, size: info.size };
    await dropUpload(own, upload, { keepsFirst: true });
    throw noUpload(id);
  }

  /**
   * Ends an upload: `name` gives the parts their name, and its result is the answer. A repeated
   * request gets the same answer. @throws {SkyringError} conflict if a part is not as named
   */
  async complete<Result extends object>(
    id: string,
    { cids, name, signal }: {
      readonly signal?: AbortSignal;
      readonly cids: readonly string[];
      readonly name: (parts: readonly FileInfo[], file: NameOptions) => Promise<Result>;
    },
  ): Promise<Result> {
    const { own, owner } = this.#ports;
    const place = { place: placeOfUpload(this.#whereOf(id)) };
    const asked = digestOf([owner, cids]);
    let result: Result;
    try {
      const upload = await this.#open(id);
      const { replicas, need, chunkBytes } = upload;
      const parts = await this.#namedParts({ ...upload, id }, cids);
      result = await name(parts, { name: upload.name, replicas, need, chunkBytes });
    } catch (error) {
      const isEnded = hasCode(error, "not_found", "conflict");
      const receipt = JSON.parse(isEnded && await receiptOf(own, place) || "{}");
      if (receipt.asked !== asked) throw error;
      result = receipt.result;
    }
    // The file is stored in any case. What is left of its upload expires.
    await closeUpload(own, { ...place, signal, receipt: JSON.stringify({ asked, result }) })
      .catch((error) => isRefusal(error) ? undefined : Promise.reject(error));
    return result;
  }

  /** Deletes an upload and its parts. */
  async abort(id: string): Promise<void> {
    await dropUpload(this.#ports.own, await this.#open(id));
  }

  /** Deletes an upload that nobody has continued for a while. @returns whether it is gone */
  async dropIfIdle(id: string): Promise<boolean> {
    return await this.#dropIfIdle({ place: placeOfUpload(this.#whereOf(id)) });
  }

  async #dropIfIdle(upload: Pick<Upload, "place">): Promise<boolean> {
    const { own } = this.#ports;
    const records = await recordsOf(own, upload);
    const now = own.clock.trusted();
    if (!records.every(({ modifiedAt: since }) => hasElapsed(now, { since, ms: yieldsAfterMs }))) {
      return false;
    }
    await dropUpload(own, upload);
    return true;
  }

  async #dropIdleBeside({ bucket, id }: ReturnType<typeof whereOf>): Promise<boolean> {
    let hasDropped = false;
    for await (const upload of uploadsTo(this.#ports.own, bucket)) {
      const isOther = upload.id !== id && this.#asOwn(upload) !== undefined;
      if (isOther && await this.#dropIfIdle(upload)) hasDropped = true;
    }
    return hasDropped;
  }

  async #assertFits(wish: PartsWish, bytes: number): Promise<void> {
    const { own, pool } = this.#ports;
    const { replicas, need, condition, signal } = wish;
    const name = this.#targetOf(wish.name);
    await assertMayPush(pool, { name, contentLength: bytes, replicas, need, condition, signal });
    // Above its quota, a folder still lets a file be replaced by a smaller one, but not in parts.
    const freedBytes = await own.facts.bytesFreedByReplacing(name);
    if (freedBytes === undefined) return;
    await pool.checkWrite(name, { bytes, freedBytes, needs: [] }).catch((error) => {
      if (!hasCode(error, "full")) throw error;
      throw new SkyringError("full", error.message, { data: { ...error.data, sendWhole: true } });
    });
  }

  #whereOf(id: string): ReturnType<typeof whereOf> {
    const { linkFolder } = this.#ports;
    if (linkFolder === undefined) return whereOf(id);
    if (id.length !== hashCharacters || !/^[\w-]+$/.test(id)) throw noUpload(id);
    return { bucket: topFolderOf(`${linkFolder}file`) ?? noBucket, id };
  }

  /** The name whose rights, quota and form apply to the parts. */
  #targetOf(name: string): string {
    if (this.#ports.linkFolder === undefined) return name;
    return folderOf(name) + crypto.randomUUID();
  }

  #termsOf({ name, size, partBytes, replicas, need, chunkBytes }: PartsWish): Terms {
    return { owner: this.#ports.owner, name, size, partBytes, replicas, need, chunkBytes };
  }

  #asOwn(upload: Upload | undefined): OwnUpload | undefined {
    const { success, output: terms } = v.safeParse(termsShape, upload?.terms);
    return success && terms.owner === this.#ports.owner && upload
      ? { ...upload, ...terms }
      : undefined;
  }

  async #find(id: string): Promise<OwnUpload | undefined> {
    return this.#asOwn(await findUpload(this.#ports.own, this.#whereOf(id)));
  }

  async #open(id: string): Promise<OwnUpload> {
    return await this.#find(id) ?? Promise.reject(noUpload(id));
  }

  async #partsOf(upload: OwnUpload): Promise<readonly Shaped<typeof partAnswer>[]> {
    return (await recordsOf(this.#ports.own, upload, { fresh: true }))
      .map(({ name, cid, size }) => ({
        number: Number(name.slice(upload.place.length)),
        cid,
        size,
      }))
      .filter(({ number }) => number > 0);
  }

  async #namedParts(upload: OwnUpload, cids: readonly string[]): Promise<readonly FileInfo[]> {
    const cannot = `Cannot complete the upload of ${lastSegment(upload.name)}`;
    const parts = await findParts(this.#ports.own, {
      upload,
      named: cids.map((cid, index) => ({ number: index + 1, cid })),
      isAsNamed: (info, { cid }) => info.cid === cid,
      refusal: ({ number }) =>
        new SkyringError(
          "conflict",
          `${cannot}: part ${number} is missing, or has different content`,
          {
            data: { upload: upload.id, part: number },
          },
        ),
    });
    const size = parts.reduce((sum, part) => sum + part.size, 0);
    const fault = parts.slice(0, -1).some((part) => part.size !== upload.partBytes)
      ? `each part but the last must have ${upload.partBytes} bytes`
      : size !== (upload.size ?? size) && `its parts total ${size} bytes instead of ${upload.size}`;
    if (fault) throw new SkyringError("bad_request", `${cannot}: ${fault}`);
    return parts;
  }
}

/** The error for an id that is unknown, or belongs to somebody else. */
export function noUpload(id: string): SkyringError {
  const text = "Cannot find the upload: it was completed, cancelled, or idle for too long";
  return new SkyringError("not_found", text, { data: { upload: id } });
}

/** An id is a hash, followed by the top folder under which the upload is filed. */
function whereOf(id: string): { readonly bucket: string; readonly id: string } {
  const bucket = Buffer.from(id.slice(hashCharacters), "base64url").toString();
  if (!/^[\w-]+$/.test(id) || bucket.includes("/") || !checkOldName(bucket).ok) throw noUpload(id);
  return { bucket, id: id.slice(0, hashCharacters) };
}

function digestOf(value: unknown): string {
  const hash = createHash("sha256").update(JSON.stringify(value));
  return hash.digest("base64url").slice(0, hashCharacters);
}

/** The bytes that a part must have. @throws {SkyringError} bad_request */
function lengthOf({ number, contentLength }: SentPart, terms: Terms): number {
  const { size, partBytes } = terms;
  if (size === undefined) {
    if (contentLength !== undefined && contentLength <= partBytes) return contentLength;
    throw partRefusal(number, `expected a Content-Length of at most ${partBytes}`);
  }
  const length = sizeOfPart(number, terms);
  if ((contentLength ?? length) !== length) throw partRefusal(number, `expected ${length} bytes`);
  return length;
}

/** The size of a part of an upload whose size is known. @throws {SkyringError} bad_request */
function sizeOfPart(number: number, { size = 0, partBytes }: Terms): number {
  const last = Math.max(1, Math.ceil(size / partBytes));
  if (number > last) throw partRefusal(number, `this upload ends with part ${last}`);
  return Math.min(partBytes, size - (number - 1) * partBytes);
}

function partRefusal(number: number, why: string): SkyringError {
  return new SkyringError("bad_request", `Cannot store part ${number}: ${why}`);
}

/**
 * Throws what a push would throw for rights, conditions, quotas and space. A push checks all that
 * before it reads its first byte, so this one gets a body that fails there.
 */
export async function assertMayPush(pool: Pool, options: PushOptions): Promise<void> {
  const passed = new Error("the push has passed its checks");
  const body = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(passed) }) };
  await pool.push(body, { ...options, isDryRun: true }).catch((error) => {
    if (error !== passed) throw error;
  });
}
