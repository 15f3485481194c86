// What the registers hold of a file set. The set's own record has the number of members, and the
// root once all are there. Until then, the members are in pages (member_page.ts), each in a
// register of its own.
//
//   set    "holiday"                     { count, replicas, life }           still filling
//                                        { ... , root, cid, size }           complete
//   member "holiday/k3v9x0a2/00000007"   members 448 to 511 of that life
//
// Each creation of a set has a random `life`. So pages of a deleted set never mix with those of a
// new one under the same id.

import { encode } from "cborg";
import { fromString } from "uint8arrays/from-string";
import * as v from "valibot";
import { decodeCbor } from "../../base/cbor.ts";
import { asCid, type Cid } from "../../base/ids.ts";
import { replicasMax, setIdBytesMax, setMembersMax } from "../../base/limits.ts";
import { checkName, type NameCheck } from "../../base/name.ts";
import { isCid } from "../../blocks/cid.ts";
import type { RecordKey } from "../../cluster/consensus/value.ts";
import { hashBytes } from "../merkle/tree.ts";

/** A set as its record describes it. */
export interface SetRecord {
  /** Number of members that the set has when it is complete: 1 to setMembersMax. */
  readonly count: number;
  /** Copies wanted of each block. */
  readonly replicas: number;
  /** 8 characters, random for each creation. */
  readonly life: string;
  /** The list of members, once all are there. */
  readonly list?: SetList;
}

/** The list of a complete set: its members in order, then their index (set_index.ts). */
export interface SetList {
  /** Root of the Merkle tree, 32 bytes. */
  readonly root: Uint8Array;
  /** The file that holds the list. */
  readonly cid: Cid;
  readonly size: number;
}

/** A set whose members are all there. */
export type CompleteSet = SetRecord & { readonly list: SetList };

const lifePattern = /^[0-9a-z]{8}$/;
const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(1));
const schema = v.strictObject({
  n: v.pipe(whole, v.maxValue(setMembersMax)),
  r: v.pipe(whole, v.maxValue(replicasMax)),
  l: v.pipe(v.string(), v.regex(lifePattern)),
  h: v.optional(v.pipe(v.instance(Uint8Array), v.length(hashBytes))),
  c: v.optional(v.pipe(v.string(), v.check(isCid))),
  s: v.optional(whole),
});
const pageDigits = 8;

/** Checks the id of a set: a name of one segment, at most setIdBytesMax bytes. @throws never */
export function checkSetId(text: string): NameCheck {
  const check = checkName(text);
  if (!check.ok) return check;
  const bytes = fromString(check.name, "utf8").length;
  const message = bytes > setIdBytesMax
    ? `it has ${bytes} bytes; the limit is ${setIdBytesMax}`
    : check.name.includes("/")
    ? "it has a slash"
    : undefined;
  if (message === undefined) return check;
  const fault = bytes > setIdBytesMax ? "too_long" : "bad_segment";
  return { ok: false, fault, message: `Cannot use set id: ${message}` };
}

/** Whether all members of a set are there, and its root is decided. */
export function isComplete(set: SetRecord): set is CompleteSet {
  return set.list !== undefined;
}

/** The register key of a set. */
export function setKey(id: string): RecordKey {
  return { kind: "set", name: id };
}

/** The register key of a page of members. */
export function pageKey(id: string, life: string, page: number): RecordKey {
  return { kind: "member", name: pagePrefix(id, life) + String(page).padStart(pageDigits, "0") };
}

/** What the names of all pages of one life begin with. */
export function pagePrefix(id: string, life: string): string {
  return `${id}/${life}/`;
}

/** The set that a page belongs to; undefined when the name is not one of a page. */
export function ownerOfPage(
  name: string,
): { readonly id: string; readonly life: string } | undefined {
  const [id = "", life = "", page = "", ...rest] = name.split("/");
  const isPage = rest.length === 0 && lifePattern.test(life) && page.length === pageDigits;
  return id !== "" && isPage ? { id, life } : undefined;
}

/** A set's record as the body of a value. @throws never */
export function encodeSetRecord({ count, replicas, life, list }: SetRecord): Uint8Array {
  const done = list === undefined ? {} : { h: list.root, c: list.cid, s: list.size };
  return encode({ n: count, r: replicas, l: life, ...done });
}

/** The set in a value's body, or undefined when the bytes are not one. @throws never */
export function decodeSetRecord(body: Uint8Array): SetRecord | undefined {
  const parsed = v.safeParse(schema, decodeCbor(body));
  if (!parsed.success) return undefined;
  const { n, r, l, h, c, s } = parsed.output;
  const record = { count: n, replicas: r, life: l };
  if (h === undefined || c === undefined || s === undefined) return record;
  return { ...record, list: { root: h, cid: asCid(c), size: s } };
}
