// Members of a set that is still filling, 64 to a page. One register for each member would cost a
// catalog entry of 700 bytes each on every node. One register for all would be written again in
// full with each member.
//
//   replicas u8 | entry | entry | ...        entries in the order of their places, each 74 bytes
//   entry       place u8 | codec u8 | digest[32] | leaf hash[32] | size f64
//
// Invariant: a page only grows, and a member in it never changes. So an old copy of a page may lack
// members, but those that it has are right.

import type { Cid } from "../../base/ids.ts";
import { membersPerPage, replicasMax } from "../../base/limits.ts";
import { cidOfDigest, codecOf, digestBytes, digestOf } from "../../blocks/cid.ts";
import { hashBytes } from "../merkle/tree.ts";

/** One member: its place in the set, its content as a file, and its hash in the Merkle tree. */
export interface SetMember {
  readonly index: number;
  /** Root of the content: a file's CID. */
  readonly cid: Cid;
  /** Bytes of the content. */
  readonly size: number;
  /** 32 bytes. */
  readonly leaf: Uint8Array;
}

const headerBytes = 1;
const digestAt = 2;
const leafAt = digestAt + digestBytes;
const sizeAt = leafAt + hashBytes;
const entryBytes = sizeAt + 8;

/** The page of a member, from 0. */
export function pageOfMember(index: number): number {
  return Math.floor(index / membersPerPage);
}

/** How many pages a set has. */
export function pageCount(count: number): number {
  return Math.ceil(count / membersPerPage);
}

/** Whether a page has all its members. The last page of a set may have room for fewer. */
export function isFullPage(
  body: Uint8Array | undefined,
  { page, count }: { readonly page: number; readonly count: number },
): boolean {
  return body !== undefined && membersIn({ pages: 1, bytes: body.length }) === room(page, count);
}

/** How many members some pages have, from their number and the length of all their bodies. */
export function membersIn(
  { pages, bytes }: { readonly pages: number; readonly bytes: number },
): number {
  return (bytes - pages * headerBytes) / entryBytes;
}

/** Whether bytes from another node are a page: copies, and whole entries in order. */
export function isPage(body: Uint8Array): boolean {
  const places = [...entriesOf(body).keys()];
  return places.length > 0 && replicasOfPage(body) >= 1 && replicasOfPage(body) <= replicasMax &&
    places.length === membersIn({ pages: 1, bytes: body.length }) &&
    places.every((place, at) => place < membersPerPage && place > (places[at - 1] ?? -1));
}

/** Members of a page, by index. @throws never */
export function membersOf(body: Uint8Array, page: number): SetMember[] {
  return [...entriesOf(body)].map(([place, entry]) => ({
    index: page * membersPerPage + place,
    cid: cidOfDigest(entry.slice(digestAt, leafAt), entry[1] === 0 ? "raw" : "dag-pb"),
    leaf: entry.slice(leafAt, sizeAt),
    size: viewOf(entry).getFloat64(sizeAt),
  }));
}

/** The leaf hash of one member; undefined when the page lacks it. */
export function leafIn(body: Uint8Array | undefined, index: number): Uint8Array | undefined {
  if (body === undefined) return undefined;
  return entriesOf(body).get(index % membersPerPage)?.slice(leafAt, sizeAt);
}

/** The copies that a page's members want. */
export function replicasOfPage(body: Uint8Array): number {
  return body[0] ?? 0;
}

/** A page of these members alone. If two have the same index, the first one stays. */
export function pageOf(members: readonly SetMember[], replicas: number): Uint8Array {
  const entries = new Map<number, Uint8Array>();
  for (const member of members) {
    const place = member.index % membersPerPage;
    if (!entries.has(place)) entries.set(place, entryOf(place, member));
  }
  return bytesOf(entries, replicas);
}

/** A page with the members of another one added. Undefined when it has these indexes already. */
export function withPage(body: Uint8Array | undefined, more: Uint8Array): Uint8Array | undefined {
  if (body === undefined) return more;
  const entries = entriesOf(body);
  const had = entries.size;
  for (const [place, entry] of entriesOf(more)) {
    if (!entries.has(place)) entries.set(place, entry);
  }
  return entries.size === had ? undefined : bytesOf(entries, replicasOfPage(body));
}

/** Indexes of a page that have no member yet, in order. */
export function missingIn(
  body: Uint8Array | undefined,
  { page, count }: { readonly page: number; readonly count: number },
): number[] {
  const there = entriesOf(body ?? new Uint8Array(headerBytes));
  const first = page * membersPerPage;
  return Array.from({ length: room(page, count) }, (_, place) => place)
    .filter((place) => !there.has(place)).map((place) => first + place);
}

function room(page: number, count: number): number {
  return Math.min(membersPerPage, count - page * membersPerPage);
}

/** Entries by place. Bytes that are no page have none. */
function entriesOf(body: Uint8Array): Map<number, Uint8Array> {
  const entries = new Map<number, Uint8Array>();
  if ((body.length - headerBytes) % entryBytes !== 0) return entries;
  for (let at = headerBytes; at < body.length; at += entryBytes) {
    entries.set(body[at] as number, body.subarray(at, at + entryBytes));
  }
  return entries;
}

function bytesOf(entries: ReadonlyMap<number, Uint8Array>, replicas: number): Uint8Array {
  const bytes = new Uint8Array(headerBytes + entries.size * entryBytes);
  bytes[0] = replicas;
  const ordered = [...entries].sort(([left], [right]) => left - right);
  for (const [at, [, entry]] of ordered.entries()) bytes.set(entry, headerBytes + at * entryBytes);
  return bytes;
}

function entryOf(place: number, { cid, leaf, size }: SetMember): Uint8Array {
  const entry = new Uint8Array(entryBytes);
  entry[0] = place;
  entry[1] = codecOf(cid) === "raw" ? 0 : 1;
  entry.set(digestOf(cid), digestAt);
  entry.set(leaf, leafAt);
  viewOf(entry).setFloat64(sizeAt, size);
  return entry;
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}
