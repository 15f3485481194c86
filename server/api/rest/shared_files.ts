// A share link to several files. It opens a small file of the pool itself, which lists them. The
// name in such a link ends with a slash, so a link to one file never opens as a list.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { formatCount } from "../../../shared/base/units.ts";
import { dateOf } from "../../../shared/names/file_attributes.ts";
import { ownFolders } from "../../../shared/names/own_names.ts";
import { baseOf } from "../../../web/pages/move.tsx";
import type { FileInfo, Pool } from "../../engine/files/pool.ts";
import type { OwnRecords } from "../../engine/own/own_records.ts";
import { dispositionOf } from "../http/media_types.ts";
import { streamOf } from "../http/responses.ts";
import { sharePath, signGrant } from "./share_grant.ts";
import { type ZipEntry, zipLength, zipOf } from "./zip.ts";

/** Expiry in seconds in base 36, a hyphen, and a random part. */
const shares = { folder: ownFolders.shares, shape: v.object({}) };
const cleanedAtOnce = 100;
const pageFiles = 200;
/** Files behind one link, however they were picked. Its page lists them all. */
export const sharedFilesMax = 1_000;

/** One version of a file, under the name that it has in the list or in the archive. */
export interface PickedFile extends ZipEntry {
  readonly cid: Cid;
}

const listShape = v.array(v.object({
  name: v.string(),
  cid: v.pipe(v.string(), v.transform((text) => text as Cid)),
  size: v.number(),
  changedAt: v.number(),
}));

/** Files and folders that somebody picked. A slash ends the names of folders. */
export interface Picked {
  readonly picks: readonly string[];
  /** The folder in which they were picked, with its slash; "" at the top. */
  readonly folder: string;
}

/**
 * All picked files after those of `first`, with their names in the folder.
 * @throws {SkyringError} too_large: there are more than `limit`; and as Pool.list()
 */
export async function filesUnder(
  pool: Pool,
  { picks, folder, limit, first = [] }: Picked & {
    readonly limit: number;
    readonly first?: readonly PickedFile[];
  },
): Promise<PickedFile[]> {
  const files = [...first];
  for await (const some of pickedFiles(pool, picks)) {
    files.push(...some.map((file) => pickedFrom(folder, file)));
    if (files.length <= limit) continue;
    const text = `Cannot take all these files at once: there are more than ${limit}`;
    throw new SkyringError("too_large", text, { data: { limit } });
  }
  return files;
}

async function* pickedFiles(
  pool: Pool,
  picks: readonly string[],
): AsyncGenerator<readonly FileInfo[]> {
  const uncounted = { after: undefined, limit: pageFiles, counted: false };
  const names = picks.filter((pick) => !pick.endsWith("/"));
  if (names.length > 0) yield (await pool.list({ ...uncounted, prefix: "", names })).items;
  for (const prefix of picks.filter((pick) => pick.endsWith("/"))) {
    let after: string | undefined;
    do {
      const { items, next } = await pool.list({ ...uncounted, prefix, after });
      yield items;
      after = next ?? undefined;
    } while (after !== undefined);
  }
}

/** A file as somebody sees it in a folder. @throws never */
export function pickedFrom(folder: string, { name, cid, size, ...dates }: FileInfo): PickedFile {
  const inner = name.startsWith(folder) ? name.slice(folder.length) : name;
  return { cid, size, changedAt: dateOf(dates), name: inner };
}

/** The name of the only pick, else of the folder; undefined at the top. @throws never */
export function titleOf({ picks: [only = "", ...others], folder }: Picked): string | undefined {
  return baseOf(others.length === 0 ? only : folder) || undefined;
}

/**
 * Makes a link to these files. Without a name, the number of files is its name.
 * @throws {SkyringError} bad_request when all are marks of folders, and as Pool.push()
 */
export async function shareFiles(
  picked: readonly PickedFile[],
  { own, key, now, expiresAt, name }: {
    readonly own: OwnRecords;
    readonly key: Uint8Array;
    readonly now: number;
    readonly expiresAt: number;
    readonly name: string | undefined;
  },
): Promise<{ readonly url: string; readonly cid: Cid; readonly count: number }> {
  const files = picked.filter((file) => !file.name.endsWith("/"));
  const [only] = files;
  const count = files.length;
  if (only === undefined) {
    throw new SkyringError("bad_request", "Cannot share an empty folder");
  }
  if (count === 1) return { url: sharePath({ ...only, expiresAt }, key), cid: only.cid, count };
  await removeExpired(own, now);
  const list = new Blob([JSON.stringify(files)]);
  const expiry = Math.ceil(expiresAt / 1_000).toString(36);
  const { info: { cid } } = await own.files.push(list.stream(), {
    name: `${shares.folder}${expiry}-${crypto.randomUUID()}`,
    contentLength: list.size,
  });
  const title = name ?? formatCount(count, "file");
  const signed = signGrant({ cid, expiresAt, name: `${title}/` }, key);
  return { url: `/s/${signed}/${encodeURIComponent(title)}/`, cid, count };
}

async function removeExpired(own: OwnRecords, now: number): Promise<void> {
  const { items } = await own.list(shares, { limit: cleanedAtOnce });
  for (const { id } of items) if (parseInt(id, 36) * 1_000 < now) await own.remove(shares, id);
}

/** The files behind such a link. @throws {SkyringError} not_found, and as Pool.openCid() */
export async function readSharedFiles(
  cid: Cid,
  pool: Pool,
  signal: AbortSignal,
): Promise<readonly PickedFile[]> {
  const opened = await pool.openCid(cid, signal);
  const bytes = opened.read({ start: 0, end: opened.info.size }, signal);
  const text = await new Response(streamOf(bytes)).text();
  const list = v.safeParse(listShape, JSON.parse(text));
  if (list.success) return list.output;
  throw new SkyringError("not_found", "Cannot open link: its list of files cannot be read");
}

/** Answers with an archive of these versions, whatever their names hold now. @throws never */
export function archiveOf(
  files: readonly PickedFile[],
  { pool, name, signal }: {
    readonly pool: Pool;
    readonly name: string;
    readonly signal: AbortSignal;
  },
): Response {
  async function* read({ cid, size }: PickedFile) {
    const opened = await pool.openCid(cid, signal);
    yield* opened.read({ start: 0, end: size }, signal);
  }
  return new Response(streamOf(zipOf(files, read)), {
    headers: {
      "content-type": "application/zip",
      "content-length": String(zipLength(files)),
      "content-disposition": dispositionOf("attachment", `${name}.zip`),
      "cache-control": "no-store",
    },
  });
}
