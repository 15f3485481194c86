// The state of uploads in parts. Requests of one upload reach different nodes, so it is in records:
//
//   .skyring/uploads/BUCKET/ID/00000      the key with its headers; no content
//   .skyring/uploads/BUCKET/ID/00001 ...  the parts, as ordinary files
//
// S3 and the HTTP API (part_uploads.ts) share these records.

import { nothing } from "../../../../shared/base/bytes.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import { randomWord } from "../../../platform/work/random.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { reportProgress } from "../../../platform/work/work_progress.ts";
import { entryPages, filePages, openIfThere } from "../pool_reads.ts";
import type { FileInfo, KnownFile } from "../read_results.ts";
import type { ChangeCaller } from "../write_options.ts";
import type { OwnRecords } from "../own/own_records.ts";
import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";
import { baseOf, folderOf } from "../../../../shared/base/paths.ts";

const removedAtOnce = 16;
const openedAtOnce = 16;
const hourMs = 3_600_000;
/**
 * An upload without a new part for so long is deleted. Those of the HTTP API use up a person's
 * quota, so they are deleted sooner. `ended` is for receipts and late parts.
 */
const idleMsMax = { s3: 7 * 24 * hourMs, http: 24 * hourMs, ended: hourMs } as const;
/** In the first record of an upload: the key that it is for, its terms, or else its receipt. */
const keyHeader = "skyring-key";
const termsHeader = "skyring-terms";
const receiptHeader = "skyring-receipt";

/** An unfinished upload. */
export interface Upload {
  readonly id: string;
  readonly key: string;
  /** The headers that the object will have. */
  readonly headers: Readonly<Record<string, string>>;
  /** What the HTTP API has agreed with its client. An upload by S3 has none. */
  readonly terms?: string | undefined;
  /** In ms since the epoch. */
  readonly begunAt: number;
  /** The folder of its records. */
  readonly place: string;
}

/** The name of a part's record; 0 is the upload itself. */
export function partName({ place }: Pick<Upload, "place">, number: number): string {
  return place + String(number).padStart(5, "0");
}

/** The folder of an upload's records. */
export function placeOfUpload(
  { bucket, id }: { readonly bucket: string; readonly id: string },
): string {
  return `${uploadsFolderOf(bucket)}${id}/`;
}

/** Begins an upload. @returns its id */
export async function beginUpload(
  { own }: { readonly own: OwnRecords },
  { bucket, key, headers, terms, id = randomWord(24), ...caller }:
    & Pick<Upload, "key" | "headers" | "terms">
    & ChangeCaller
    & { readonly bucket: string; readonly id?: string },
): Promise<string> {
  const all = { ...headers, [keyHeader]: key, ...terms && { [termsHeader]: terms } };
  await writeFirst(own, { place: placeOfUpload({ bucket, id }), headers: all, ...caller });
  return id;
}

/** Finds an unfinished upload. `isLocal` reads only the local catalog, which may be outdated. */
export async function findUpload(
  own: OwnRecords,
  { bucket, id }: { readonly bucket: string; readonly id: string },
  { isLocal = false }: { readonly isLocal?: boolean } = {},
): Promise<Upload | undefined> {
  if (!/^[\w-]{32}$/.test(id)) return undefined;
  const name = partName({ place: placeOfUpload({ bucket, id }) }, 0);
  const first = isLocal ? await own.files.peek(name) : (await openIfThere(name, own.files))?.info;
  return first && uploadOf(first);
}

/** The uploads to a bucket. No part is read. */
export async function* uploadsTo(own: OwnRecords, bucket: string): AsyncGenerator<Upload> {
  for await (const { first } of foldersIn(own, uploadsFolderOf(bucket))) {
    const upload = uploadOf(first);
    if (upload !== undefined) yield upload;
  }
}

/** All records of an upload, as the local catalog has them. `fresh` first asks other nodes. */
export async function recordsOf(
  own: OwnRecords,
  { place }: Pick<Upload, "place">,
  { fresh = false }: { readonly fresh?: boolean } = {},
): Promise<readonly FileInfo[]> {
  // A node that does not answer must not stop an upload, so a list that may lack a part will do.
  if (fresh) await own.files.entries({ prefix: place, limit: 1, fresh });
  return (await Array.fromAsync(filePages(own.files, { prefix: place }))).flat();
}

/**
 * The parts that a client names at the end. What the local catalog lacks is read through its
 * register. @throws the `refusal` of a part that is not there as named
 */
export async function findParts<Named extends { readonly number: number }>(
  own: OwnRecords,
  { upload, named, isAsNamed, refusal }: {
    readonly upload: Pick<Upload, "place">;
    readonly named: readonly Named[];
    readonly isAsNamed: (info: FileInfo, part: Named) => boolean;
    readonly refusal: (part: Named) => Error;
  },
): Promise<readonly FileInfo[]> {
  const known = new Map((await recordsOf(own, upload)).map((info) => [info.name, info]));
  const parts: FileInfo[] = [];
  await forEachConcurrent([...named.entries()], openedAtOnce, async ([index, part]) => {
    const name = partName(upload, part.number);
    let info = known.get(name);
    if (!info || !isAsNamed(info, part)) info = (await openIfThere(name, own.files))?.info;
    if (!info || !isAsNamed(info, part)) throw refusal(part);
    parts[index] = info;
  });
  return parts;
}

/**
 * Deletes the records of an upload, the first one first: without it, the upload has ended. The
 * signal only receives the progress, because parts that stay would keep using quota.
 */
export async function dropUpload(
  own: OwnRecords,
  upload: Pick<Upload, "place">,
  { keepsFirst = false, signal }: Pick<ChangeCaller, "signal"> & { readonly keepsFirst?: boolean } =
    {},
): Promise<void> {
  const folder = ownFolders.uploads;
  const handled = new Set(keepsFirst ? [partName(upload, 0)] : []);
  const remove = (records: readonly FileInfo[]) =>
    forEachConcurrent(
      records.filter(({ name }) => !handled.has(name)),
      removedAtOnce,
      ({ name }) => {
        handled.add(name);
        reportProgress(signal);
        return own.remove({ folder }, name.slice(folder.length));
      },
    );
  // Delete the upload's parts that this node knows, and meanwhile fetch an up-to-date list from
  // other nodes. Then delete any further parts on that list, or they would keep using quota.
  const [, latest] = await allInOrder([
    recordsOf(own, upload).then(remove),
    recordsOf(own, upload, { fresh: true }),
  ]);
  await remove(latest);
}

/** Ends an upload, and leaves a receipt for a client that did not get the answer. */
export async function closeUpload(
  own: OwnRecords,
  { place, receipt, signal }: Pick<Upload, "place"> & Pick<ChangeCaller, "signal"> & {
    readonly receipt: string;
  },
): Promise<void> {
  await writeFirst(own, { place, headers: { [receiptHeader]: receipt } });
  await dropUpload(own, { place }, { keepsFirst: true, signal });
}

/** What closeUpload() has left, if that was lately. */
export async function receiptOf(
  own: OwnRecords,
  upload: Pick<Upload, "place">,
): Promise<string | undefined> {
  return (await openIfThere(partName(upload, 0), own.files))?.info.headers?.[receiptHeader];
}

/** Deletes the unfinished uploads to a bucket. */
export async function dropUploadsTo(own: OwnRecords, bucket: string): Promise<void> {
  await dropUpload(own, { place: uploadsFolderOf(bucket) });
}

/** Deletes abandoned multipart uploads. */
export async function dropIdleUploads(own: OwnRecords, now: TrustedTime): Promise<void> {
  for await (const { prefix } of foldersIn(own, ownFolders.uploads)) {
    await dropIdleIn(own, { prefix, now, limits: idleMsMax });
  }
}

/**
 * Deletes the uploads to one bucket, or to all, that have received no part for an hour.
 * @returns the number of unfinished uploads that remain
 */
export async function discardStalledUploads(
  own: OwnRecords,
  { bucket, now }: { readonly bucket: string | undefined; readonly now: TrustedTime },
): Promise<number> {
  const limits = { ...idleMsMax, s3: hourMs, http: hourMs };
  if (bucket !== undefined) {
    return await dropIdleIn(own, { prefix: uploadsFolderOf(bucket), now, limits });
  }
  let remaining = 0;
  for await (const { prefix } of foldersIn(own, ownFolders.uploads)) {
    remaining += await dropIdleIn(own, { prefix, now, limits });
  }
  return remaining;
}

/** Deletes the idle uploads of one bucket. @returns the number of unfinished ones that remain */
async function dropIdleIn(own: OwnRecords, { prefix, now, limits }: {
  readonly prefix: string;
  readonly now: TrustedTime;
  readonly limits: Readonly<Record<keyof typeof idleMsMax, number>>;
}): Promise<number> {
  let remaining = 0;
  for await (const { prefix: place, first } of foldersIn(own, prefix)) {
    const upload = uploadOf(first);
    const kind = upload === undefined ? "ended" : upload.terms === undefined ? "s3" : "http";
    const isIdle = ({ modifiedAt }: FileInfo) => now - modifiedAt > limits[kind];
    // Only an old upload can be idle: the parts of others are not read.
    const isOld = isIdle(first) &&
      (await recordsOf(own, { place }, { fresh: true })).every(isIdle);
    if (isOld) await dropUpload(own, { place });
    else if (upload !== undefined) remaining++;
  }
  return remaining;
}

async function writeFirst(
  own: OwnRecords,
  { place, headers, ...caller }: Pick<Upload, "place" | "headers"> & ChangeCaller,
): Promise<void> {
  const name = partName({ place }, 0);
  await own.files.push(nothing(), {
    name,
    contentLength: 0,
    ...caller,
    labels: () => ({ headers }),
  });
}

function uploadsFolderOf(bucket: string): string {
  return `${ownFolders.uploads}${bucket}/`;
}

function uploadOf({ name, headers: all = {}, modifiedAt }: KnownFile): Upload | undefined {
  const { [keyHeader]: key, [termsHeader]: terms, ...headers } = all;
  const place = folderOf(name);
  const id = baseOf(place);
  return key === undefined ? undefined : { id, key, headers, terms, begunAt: modifiedAt, place };
}

async function* foldersIn(own: OwnRecords, prefix: string) {
  for await (const page of entryPages(own.files, { prefix, delimiter: "/" })) {
    yield* page.filter((entry) => entry.kind === "prefix");
  }
}
