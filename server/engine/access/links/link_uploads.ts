// Files that come through an upload link. They replace nothing, and their sender does not learn
// what else the folder holds, not even whether a name was taken.
//
// Invariant: the files of one link never exceed its limit, through however many nodes they come.
// A file is counted in the link's record after its last byte, and before it gets its name. An
// upload in parts reserves its whole size there before its first part.

import type { Shaped } from "../../../../shared/api/fields.ts";
import type { partAnswer, partUploadAnswer } from "../../../../shared/api/part_answers.ts";
import { assert } from "../../../../shared/base/assert.ts";
import {
  type ErrorCode,
  hasCode,
  isRefusal,
  SkyringError,
  undefinedIf,
} from "../../../../shared/base/errors.ts";
import { numberedName } from "../../../../shared/base/paths.ts";
import { allowed, assertNotBlank, checkName } from "../../../../shared/base/name.ts";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { labelsOfType } from "../../../../shared/files/stored_types.ts";
import {
  assertMayPush,
  noUpload,
  type PartSlice,
  type PartsWish,
  PartUploads,
  type SentPart,
  yieldsAfterMs,
} from "../../files/buckets/part_uploads.ts";
import type { NameOptions } from "../../files/write_options.ts";
import type { Pool } from "../../files/pool.ts";
import { linkRefused } from "./link_grant.ts";
import { type LinkPorts, type LinkRecord, linkRecords } from "./link_records.ts";
import { type OpenLink, openLink } from "./open_link.ts";

/** One file from a visitor. */
export interface LinkUpload {
  readonly link: OpenLink;
  readonly name: string;
  readonly bytes: AsyncIterable<Uint8Array>;
  readonly contentLength: number | undefined;
  readonly mtime?: number | undefined;
  readonly type?: string | null | undefined;
  readonly signal: AbortSignal;
  /** The same when a client repeats the upload, which then stores and counts one file. */
  readonly request?: string | undefined;
}

/** The name that an upload gets. */
interface Claim {
  readonly name: string;
  /** Whether an earlier attempt has stored the file, so that the link has counted it. */
  readonly isRepeat: boolean;
}

/** The bytes of a file that have come, and whether the link's record has them. */
interface Arrival {
  arrived: number;
  isCounted: boolean;
  /** The id of its upload in parts. */
  readonly upload?: string;
}

const takenCodes: readonly ErrorCode[] = ["exists", "precondition_failed"];
const asVisitor = { condition: { kind: "absent" }, isVisitor: true } as const;
/** Empty files take none of the size, and still a name in every catalog. */
const filesMax = 10_000;
/** Then a number is drawn: phones call every photo the same. */
const numbersTried = 20;
/** The link's record lists them, and each node keeps it. */
const unfinishedMax = 32;
/** After a broken connection, a part may come again while the node still waits for its bytes. */
const attemptsAtOnceMax = 2;
/** A completion that has not ended after this time was cut off, so another request may make it. */
const completionMsMax = 3 * 60_000;

/** Takes the uploads of all links at one node. */
export class LinkUploads {
  readonly #ports: LinkPorts;
  /** Bytes on their way, by link. Without this bound, parallel uploads could fill the disks. */
  readonly #arriving = new Map<string, number>();
  /** How often each part is on its way, for the same reason. */
  readonly #attempts = new Map<string, number>();
  /** The names that uploads are about to get, with their requests. */
  readonly #claimed = new Map<string, string | undefined>();

  constructor(ports: LinkPorts) {
    this.#ports = ports;
  }

  /**
   * Stores a file. @returns its size
   * @throws {SkyringError} too_large, bad_name, busy (another node took the name), as Pool.push()
   */
  async store(upload: LinkUpload): Promise<number> {
    const { link, contentLength, mtime, signal } = upload;
    const labels = () => labelsOfType(upload.type);
    const wanted = recordOf(link).folder + plainName(upload.name);
    const request = upload.request && `${link.id} ${upload.request}`;
    const size = { arrived: 0, isCounted: false };
    try {
      await this.#named(link, { wanted, size, request }, async (file, isRepeat) => {
        // The first attempt may have taken all of the link's room.
        const record = isRepeat
          ? { ...recordOf(link), bytes: 0, files: 0, unfinished: [] }
          : await this.#withRoom(link, contentLength ?? 0);
        const bytes = this.#counted(upload, { record, size, isRepeat });
        await link.maker.pool.push(bytes, { ...file, contentLength, mtime, labels, signal });
      });
      return size.arrived;
    } finally {
      if (!size.isCounted) addTo(this.#arriving, link.id, -size.arrived);
    }
  }

  /** Begins an upload in parts, or finds it again. It needs the size. @throws as store() */
  async begin(link: OpenLink, given: PartsWish): Promise<Shaped<typeof partUploadAnswer>> {
    const { size, key = crypto.randomUUID() } = given;
    if (size === undefined) {
      throw new SkyringError(
        "bad_request",
        "Cannot upload the file: an upload link requires the file size in advance",
      );
    }
    const wish = { ...given, key, name: recordOf(link).folder + plainName(given.name) };
    const parts = this.#partsOf(link);
    const id = parts.idOf(wish);
    const isNew = !unfinishedOf(recordOf(link), id);
    if (isNew) await this.#withRoom(link, size, { inParts: true });
    await this.#change(link, (record) => {
      if (unfinishedOf(record, id)?.isCounted) return record;
      const others = without(record, id);
      assertRoom(others, size, { inParts: true });
      return { ...others, unfinished: [...others.unfinished, { id, size, at: this.#ports.now() }] };
    });
    try {
      return await parts.begin(wish);
    } catch (error) {
      if (isNew) await this.#change(link, (record) => without(record, id));
      throwForVisitor(error);
    }
  }

  /** Stores a part, or appends to it. @throws as store(), and as PartUploads.put() */
  async put(
    link: OpenLink,
    { id, ...part }: (SentPart | PartSlice) & { readonly id: string },
  ): Promise<Shaped<typeof partAnswer>> {
    if (!unfinishedOf(recordOf(link), id)) throw noUpload(id);
    const key = `${id}/${part.number}`;
    try {
      if (addTo(this.#attempts, key, 1) > attemptsAtOnceMax) {
        throw isUnderWay("an upload of this part");
      }
      const parts = this.#partsOf(link);
      const storing = "after" in part ? parts.append(id, part) : parts.put(id, part);
      return await storing.catch(throwForVisitor);
    } finally {
      addTo(this.#attempts, key, -1);
    }
  }

  /** Makes the parts a file. @throws as store(), and as PartUploads.complete() */
  async complete(
    link: OpenLink,
    { id, cids, mtime, type, signal }: Pick<LinkUpload, "mtime" | "type" | "signal"> & {
      readonly id: string;
      readonly cids: readonly string[];
    },
  ): Promise<{ readonly size: number }> {
    const result = await this.#partsOf(link).complete(id, {
      cids,
      signal,
      name: async (parts, { name: wanted }) => {
        const arrived = parts.reduce((sum, part) => sum + part.size, 0);
        const size = { arrived, isCounted: false, upload: id };
        await this.#named(link, { wanted, size }, async (file) => {
          await this.#count(link, size);
          const labels = () => labelsOfType(type);
          await link.maker.pool.join(parts, { ...file, mtime, labels, signal });
        });
        return { size: arrived };
      },
    }).catch(throwForVisitor);
    // The file is stored in any case. An entry that stays gives way like an abandoned upload.
    await undefinedIf(isRefusal, this.#change(link, (record) => without(record, id)));
    return result;
  }

  /** Deletes an upload in parts, and frees its share of the link. @throws as PartUploads.abort() */
  async abort(link: OpenLink, id: string): Promise<void> {
    await this.#partsOf(link).abort(id).catch(throwForVisitor);
    await this.#change(link, (record) => without(record, id));
  }

  #partsOf(link: OpenLink): PartUploads {
    return partsOfLink(this.#ports, { ...recordOf(link), id: link.id, pool: link.maker.pool });
  }

  /** The link's record with room for a file. Abandoned uploads give way if that is needed. */
  async #withRoom(link: OpenLink, bytes: number, { inParts = false } = {}): Promise<LinkRecord> {
    let record = recordOf(link);
    for (const { id, at } of record.unfinished ?? []) {
      if (lackOfRoom(record, bytes, { inParts }) === undefined) break;
      const isOld = this.#ports.now() - at >= yieldsAfterMs;
      if (!isOld || !await this.#partsOf(link).dropIfIdle(id).catch(throwForVisitor)) continue;
      await this.#change(link, (present) => without(present, id));
      record = without(record, id);
    }
    assertRoom(record, bytes, { inParts });
    return record;
  }

  /** Runs a write under a free name. If it fails, the link gets back what was counted for it. */
  async #named(
    link: OpenLink,
    { wanted, size, request }: Pick<LinkUpload, "request"> & {
      readonly wanted: string;
      readonly size: Arrival;
    },
    write: (file: NameOptions, isRepeat: boolean) => Promise<unknown>,
  ): Promise<void> {
    const { name, isRepeat } = await this.#claim(link, { wanted, request });
    try {
      await write({ ...asVisitor, name, request }, isRepeat);
    } catch (error) {
      if (size.isCounted && !hasCode(error, "outcome_unknown")) await this.#uncount(link, size);
      throwForVisitor(error);
    } finally {
      this.#claimed.delete(name);
    }
  }

  async *#counted(
    { link, bytes }: LinkUpload,
    { record, size, isRepeat }: { record: LinkRecord; size: Arrival; isRepeat: boolean },
  ): AsyncGenerator<Uint8Array> {
    for await (const piece of bytes) {
      size.arrived += piece.length;
      assertRoom(record, addTo(this.#arriving, link.id, piece.length));
      yield piece;
    }
    // An upload may take hours, in which the link may have been ended.
    await openLink(this.#ports, link);
    if (isRepeat) return;
    await this.#count(link, size);
    addTo(this.#arriving, link.id, -size.arrived);
  }

  async #count(link: OpenLink, size: Arrival): Promise<void> {
    const { arrived, upload } = size;
    const at = this.#ports.now();
    const withFile = (record: LinkRecord) => {
      assertRoom(record, arrived);
      return { ...record, bytes: record.bytes + arrived, files: record.files + 1 };
    };
    await this.#change(link, (present) => {
      if (upload === undefined) return withFile(present);
      const known = unfinishedOf(present, upload);
      if (known === undefined) throw noUpload(upload);
      if (known.isCounted && at - known.at < completionMsMax) {
        throw isUnderWay("a request to complete it");
      }
      const others = without(present, upload);
      const unfinished = [...others.unfinished, { id: upload, size: 0, at, isCounted: true }];
      return { ...known.isCounted ? others : withFile(others), unfinished };
    });
    size.isCounted = true;
  }

  async #uncount(link: OpenLink, { arrived: size, upload: id }: Arrival): Promise<void> {
    const at = this.#ports.now();
    await this.#change(link, (record) => ({
      ...record,
      bytes: record.bytes - size,
      files: record.files - 1,
      ...id !== undefined && { unfinished: [...without(record, id).unfinished, { id, size, at }] },
    }));
  }

  async #change({ id }: OpenLink, edit: (record: LinkRecord) => LinkRecord): Promise<void> {
    const isThere = await this.#ports.own.changeIfThere(linkRecords, { id, edit });
    if (!isThere) throw linkRefused("ended");
  }

  async #claim(
    link: OpenLink,
    { wanted, request }: Pick<LinkUpload, "request"> & { readonly wanted: string },
  ): Promise<Claim> {
    // The key that made the link may be one that can neither list nor read.
    const { facts } = this.#ports.own;
    for (let number = 1;; number++) {
      const mark = number > numbersTried ? crypto.randomUUID().slice(0, 8) : number;
      const name = allowed(
        checkName(number === 1 ? wanted : numberedName(wanted, mark)),
      );
      if (await facts.isTaken(name)) {
        if (await this.#hasStored(link, { name, request })) return { name, isRepeat: true };
        continue;
      }
      // In a folder that is being renamed, the file of this name may have moved already.
      const split = await this.#ports.findSplit(name);
      if (split && await facts.isTaken(split.other)) continue;
      // Two attempts that overlap write one name, whose register applies their request once.
      const isOwn = request !== undefined && this.#claimed.get(name) === request;
      if (this.#claimed.has(name) && !isOwn) continue;
      this.#claimed.set(name, request);
      return { name, isRepeat: false };
    }
  }

  /** Whether this request has stored a file. Only then does its condition still count as met. */
  async #hasStored(link: OpenLink, file: Pick<NameOptions, "name" | "request">): Promise<boolean> {
    if (file.request === undefined || !await this.#ports.own.facts.isFile(file.name)) return false;
    return await assertMayPush(link.maker.pool, { ...asVisitor, ...file }).then(
      () => true,
      (error) => hasCode(error, ...takenCodes) ? false : throwForVisitor(error),
    );
  }
}

/** Deletes the parts of a link that has ended, which would take from its folder's quota. */
export async function dropUnfinished(
  ports: LinkPorts,
  link: LinkRecord & { readonly id: string },
): Promise<void> {
  // The maker may have been removed. Aborting changes only own records, so any pool will do.
  const rights = await ports.rightsOf(undefined);
  assert(rights !== undefined, "only a user or a key can lose its rights");
  const { pool } = rights;
  const parts = partsOfLink(ports, { ...link, pool });
  for (const { id } of link.unfinished ?? []) {
    // Parts that cannot be deleted now expire.
    await undefinedIf(isRefusal, parts.abort(id));
  }
}

function partsOfLink(
  ports: LinkPorts,
  { id, folder, pool }: { readonly id: string; readonly folder: string; readonly pool: Pool },
): PartUploads {
  return new PartUploads({ ...ports, pool, owner: `link ${id}`, linkFolder: folder });
}

/** A name without folders. A leading dot would hide the file, or make it a program's settings. */
function plainName(given: string): string {
  const name = allowed(checkName((given.split(/[/\\]/).at(-1) ?? "").replace(/^\./, "_.")));
  assertNotBlank(name);
  return name;
}

function recordOf({ record }: OpenLink): LinkRecord {
  if (record?.kind !== "upload") throw linkRefused("damaged");
  return record;
}

function unfinishedOf({ unfinished = [] }: LinkRecord, upload: string) {
  return unfinished.find(({ id }) => id === upload);
}

function isUnderWay(what: string): SkyringError {
  const text = `Cannot upload the file now: ${what} is already in progress; try again`;
  return new SkyringError("busy", text, { retriable: true });
}

/** @returns the new sum. A map keeps only sums above 0 */
function addTo(sums: Map<string, number>, key: string, amount: number): number {
  const sum = (sums.get(key) ?? 0) + amount;
  if (sum > 0) sums.set(key, sum);
  else sums.delete(key);
  return sum;
}

function without(record: LinkRecord, upload: string) {
  return { ...record, unfinished: (record.unfinished ?? []).filter(({ id }) => id !== upload) };
}

function assertRoom(record: LinkRecord, more: number, { inParts = false } = {}): void {
  const lack = lackOfRoom(record, more, { inParts });
  if (lack !== undefined) throw lack;
}

function lackOfRoom(
  { bytesMax = 0, bytes, files, unfinished = [] }: LinkRecord,
  more: number,
  { inParts }: { readonly inParts: boolean },
): SkyringError | undefined {
  const reserved = unfinished.reduce((sum, { size }) => sum + size, 0);
  const left = Math.max(0, bytesMax - bytes - reserved);
  const refusal = (code: "too_large" | "busy", why: string) =>
    new SkyringError(code, `Cannot upload the file: ${why}`, { data: { left } });
  if (files + unfinished.length >= filesMax) {
    return refusal(
      "too_large",
      `this link has reached its limit of ${counted(filesMax, "file")}; ask for a new link`,
    );
  }
  if (more > left) {
    const others = reserved > 0 ? `, and unfinished uploads are using ${formatSize(reserved)}` : "";
    const rest = `only ${formatSize(left)} of this link's ${formatSize(bytesMax)} is left`;
    return refusal("too_large", rest + others);
  }
  if (!inParts || unfinished.length < unfinishedMax) return undefined;
  return refusal("busy", `this link has ${unfinishedMax} unfinished uploads; try again later`);
}

/** The errors of the pool name its folders, nodes and sizes. */
function throwForVisitor(error: unknown): never {
  if (!(error instanceof SkyringError)) throw error;
  if (["fault", "upload", "left"].some((field) => field in error.data)) throw error;
  const ownFaults = ["too_large", "bad_request", "short_body", "digest_mismatch"];
  if (ownFaults.includes(error.code)) throw error;
  const isFull = ["full", "metadata_full"].includes(error.code);
  const code = takenCodes.includes(error.code) ? "busy" : error.code;
  const why = isFull
    ? "the folder has too little free space"
    : "the pool cannot store it now; try again";
  const data = error.data["sendWhole"] === true ? { sendWhole: true } : {};
  throw new SkyringError(code, `Cannot upload the file: ${why}`, { cause: error, data });
}
