// The versions that a bucket with versioning keeps of a name, as they are stored. They stay until
// somebody deletes them by their ids. The record lists them, the newest first. Older ones lie in
// pages, so that the record stays small:
//
//   record:  present file | version | marker | version | page | page
//   page:    one file of the contents of its versions, followed by the list of their fields
//
// So whoever keeps the blocks of a page keeps those of its versions, without reading its list.
// Versions that are stored in a code are left out of that file. They form one more file for each k,
// since all leaves of a file have one form.

import { encode } from "cborg";
import * as v from "valibot";
import { decodeCbor } from "../base/cbor.ts";
import { needMax, needMin } from "../base/code_limits.ts";
import { asCid, type Cid } from "../base/ids.ts";
import { replicasMax } from "../base/limits.ts";
import { isCid } from "../blocks/cid.ts";
import { fileOfWire, type FileRecord, wireOfFile } from "./file_record.ts";

/** A version with content. */
export interface KeptFile extends FileRecord {
  readonly kind: "file";
  readonly writtenAt: number;
}

/** A version that says that the name was deleted. */
export interface DeleteMarker {
  readonly kind: "marker";
  readonly versionId?: string | undefined;
  readonly writtenAt: number;
  /** The user who deleted it. */
  readonly by?: string | undefined;
}

/** One version of a name. */
export type Version = KeptFile | DeleteMarker;

/** The contents of a page's versions that have one k, as one file. */
export interface CodedPart {
  readonly cid: Cid;
  readonly size: number;
  /** The most that one of them wants. */
  readonly replicas: number;
  readonly need: number;
}

/** Versions in blocks, with all that rules need to know of them without reading those. */
export interface VersionPage {
  readonly kind: "page";
  readonly cid: Cid;
  readonly size: number;
  /** The most copies that one of its versions wants. */
  readonly replicas: number;
  /** The end of the page, as a file of its own. */
  readonly list: { readonly cid: Cid; readonly size: number };
  /** Contents without bytes, which cannot be a part of a file. */
  readonly empty: readonly Cid[];
  readonly count: number;
  /** The sum of its versions' sizes. */
  readonly bytes: number;
  /** The end of the longest retention in ms since the epoch, and the number of legal holds. */
  readonly lockedUntil: number;
  readonly holds: number;
  /** Whether the version `null` is among them. */
  readonly hasNull: boolean;
  /** Absent when all its versions are stored as copies. */
  readonly coded?: readonly CodedPart[];
}

/** What a record lists. */
export type HistoryItem = Version | VersionPage;

/** The versions in a page. It throws when the caller has not read that page. */
export type OpenPage = (page: VersionPage) => readonly Version[];

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const cid = v.pipe(v.string(), v.check((text) => isCid(text)), v.transform(asCid));
const copies = v.pipe(whole, v.minValue(1), v.maxValue(replicasMax));
const markerSchema = v.strictObject({
  a: whole,
  i: v.optional(v.string()),
  u: v.optional(v.string()),
});
const need = v.pipe(whole, v.minValue(needMin), v.maxValue(needMax));
// deno-fmt-ignore
const pageSchema = v.tuple([
  cid, whole, copies, cid, whole, v.array(cid), whole, whole, whole, whole, v.boolean(),
  v.optional(v.array(v.tuple([cid, whole, copies, need]))),
]);

/** An item as it is stored. */
export function wireOfItem(item: HistoryItem): unknown {
  if (item.kind === "file") return wireOfFile({ ...item, fileId: undefined, copyOf: undefined });
  if (item.kind === "marker") {
    const { writtenAt: a, versionId: i, by: u } = item;
    return { a, ...(i === undefined ? {} : { i }), ...(u === undefined ? {} : { u }) };
  }
  const { cid, size, replicas, list, empty, count, bytes, lockedUntil, holds, hasNull } = item;
  const facts = [count, bytes, lockedUntil, holds, hasNull];
  const coded = item.coded?.map((part) => [part.cid, part.size, part.replicas, part.need]);
  return [cid, size, replicas, list.cid, list.size, empty, ...facts, ...coded ? [coded] : []];
}

/** The list of a page. */
export function encodeList(items: readonly HistoryItem[]): Uint8Array {
  return encode(items.map(wireOfItem));
}

/** The versions in the list of a page; undefined when the bytes are not those of its list. */
export function decodeList(bytes: Uint8Array, page: VersionPage): readonly Version[] | undefined {
  const read = decodeCbor(bytes);
  const items = Array.isArray(read) ? read.flatMap(itemOfWire) : [];
  const versions = items.filter((item) => item.kind !== "page");
  return versions.length === page.count ? versions : undefined;
}

/** What a record says of a page with these versions, beside where it is. */
export function factsOfPage(
  versions: readonly Version[],
  replicasLeast: number,
): Omit<VersionPage, "cid" | "size" | "list" | "coded"> {
  const files = versions.filter((version) => version.kind === "file");
  return {
    kind: "page",
    replicas: Math.max(replicasLeast, ...files.map(({ replicas }) => replicas)),
    empty: [...new Set(files.filter(({ size }) => size === 0).map(({ cid }) => cid))],
    count: versions.length,
    bytes: files.reduce((sum, { size }) => sum + size, 0),
    lockedUntil: Math.max(0, ...files.map(({ retention }) => retention?.until ?? 0)),
    holds: files.filter(({ legalHold }) => legalHold).length,
    hasNull: versions.some(({ versionId }) => versionId === undefined),
  };
}

/** The item in stored fields; none if they are damaged. */
export function itemOfWire(wire: unknown): HistoryItem[] {
  if (Array.isArray(wire)) return pageOfWire(wire);
  const file = fileOfWire(wire);
  if (file !== undefined) return [{ ...file, kind: "file", writtenAt: file.writtenAt ?? 0 }];
  if (!v.is(markerSchema, wire)) return [];
  return [{ kind: "marker", versionId: wire.i, writtenAt: wire.a, ...(wire.u && { by: wire.u }) }];
}

function pageOfWire(wire: unknown): VersionPage[] {
  const { success, output } = v.safeParse(pageSchema, wire);
  if (!success) return [];
  const [cid, size, replicas, listCid, listSize, empty, ...facts] = output;
  const [count, bytes, lockedUntil, holds, hasNull, parts] = facts;
  const coded = parts?.map(([cid, size, replicas, need]) => ({ cid, size, replicas, need }));
  const place = { cid, size, replicas, list: { cid: listCid, size: listSize }, empty };
  return [{
    kind: "page",
    ...place,
    count,
    bytes,
    lockedUntil,
    holds,
    hasNull,
    ...coded && { coded },
  }];
}
