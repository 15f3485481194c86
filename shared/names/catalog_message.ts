// Messages of the catalog protocol `/skyring/<group>/catalog/1.0.0`, and the news for gossip.
// They are CBOR. Every list has a limit, and a wrong message is refused whole.
//
//   compare {claims, since}     -> answers {answers, changes, mark, more}: changes since the mark
//                                  of an earlier answer; if it is too old, answers to the claims
//   fetch   {marks}             -> entries {entries}
//   copy    {after}             -> page {entries, more}
//   keep    {entry}             -> done, once it is durable
//   settle  {makers}            -> done, once the catalog has all that these members made
//   offered {key}               -> left {latest}: a record of a pool that ended
//   any of these                -> refused {lineage}, old {at}
//   news    {entries}           gossip, or a notice to each member: what was decided just now
//   digest  {marks, all}        a notice to one peer: entries that it lacks, and the fingerprint
//                               of the whole catalog

import { encode } from "cborg";
import * as v from "valibot";
import { bytesOf, decodeCbor } from "../base/cbor.ts";
import { asLineage, type Lineage } from "../base/ids.ts";
import {
  catalogDigestEntriesMax,
  catalogPageBytesMax,
  catalogPageEntriesMax,
  objectNameBytesMax,
  registerContentBytesMax,
  rosterMembersMax,
  valueBytesMax,
} from "../base/limits.ts";
import type { CatalogEntry, EntryMark } from "./catalog_entry.ts";
import { type Fingerprint, treeDepth, treeFanout, type TreeRange } from "./fingerprint_tree.ts";
import type { RangeAnswer, RangeClaim } from "./reconcile.ts";
import type { OfferedValue } from "../cluster/consensus/offer.ts";
import type { RecordKey, RecordKind } from "../cluster/consensus/value.ts";
import { nodeIdText } from "../cluster/consensus/register_value.ts";
import { ByteReader } from "../base/byte_reader.ts";
import { ByteWriter } from "../base/byte_writer.ts";
import { readValue, writeValue } from "../cluster/consensus/value_codec.ts";

/** Claims in one message: they limit an answer to about 100 KB. */
export const claimsMax = 256;

/** A place in the journal of one catalog (catalog_journal.ts). */
export type JournalMark = readonly [journal: string, changes: number];

/** A question or notice. */
export type CatalogRequest = MessageOf<typeof requestParts, "lineage">;

export type CatalogReply = MessageOf<typeof replyParts>;

/** A request with the sender's lineage. Catalogs of two lineages never mix. */
export interface CatalogEnvelope {
  readonly lineage: Lineage;
  readonly request: CatalogRequest;
}

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const mark = v.pipe(
  v.tuple([v.pipe(count, v.maxValue(2 ** 48 - 1)), bytesOf(16)]),
  v.transform(([point, id]): EntryMark => ({ point, id })),
);
const listOf = <Item>(item: v.GenericSchema<unknown, Item>, most: number) =>
  v.pipe(v.array(item), v.maxLength(most), v.readonly());
const range = v.pipe(
  v.tuple([v.pipe(count, v.maxValue(treeDepth)), count]),
  v.check(([depth, index]) => index < treeFanout ** depth),
  v.transform(([depth, index]): TreeRange => ({ depth, index })),
);
const fingerprint = v.pipe(
  v.tuple([count, bytesOf(16)]),
  v.transform(([entries, sum]): Fingerprint => ({ count: entries, sum })),
);
const claim = v.pipe(
  v.tuple([range, fingerprint]),
  v.transform(([of, print]): RangeClaim => ({ range: of, fingerprint: print })),
);
const kind = v.picklist(["file", "set", "member", "key"]);
const name = v.pipe(v.string(), v.maxLength(objectNameBytesMax));
const key = v.pipe(
  v.tuple([kind, name]),
  v.transform(([ofKind, ofName]): RecordKey => ({ kind: ofKind, name: ofName })),
);
const stamp = v.tuple([count, count]);
const body = v.pipe(v.instance(Uint8Array), v.maxLength(valueBytesMax));
const content = v.pipe(
  v.instance(Uint8Array),
  v.maxLength(registerContentBytesMax),
);
const offer = v.pipe(
  v.tuple([stamp, v.boolean(), body, v.nullable(content)]),
  v.transform(([of, deleted, bytes, held]): OfferedValue => ({
    stamp: of,
    deleted,
    body: bytes,
    ...(held === null ? {} : { content: held }),
  })),
);
const entries = v.pipe(
  v.instance(Uint8Array),
  v.rawTransform(({ dataset, addIssue, NEVER }): readonly CatalogEntry[] => {
    const found = decodeEntries(dataset.value);
    if (found === undefined) addIssue({ message: "the entries are malformed" });
    return found ?? NEVER;
  }),
);
const answer = v.union([
  v.pipe(
    v.tuple([v.literal("s"), range, listOf(fingerprint, treeFanout)]),
    v.transform(([, of, children]): RangeAnswer => ({ kind: "split", range: of, children })),
  ),
  v.pipe(
    v.tuple([v.literal("l"), range, v.array(mark)]),
    v.transform(([, of, listed]): RangeAnswer => ({ kind: "list", range: of, marks: listed })),
  ),
  v.pipe(
    v.tuple([v.literal("c"), count]),
    v.transform(([, held]): RangeAnswer => ({ kind: "copy", count: held })),
  ),
]);
const lineage = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/), v.transform(asLineage));
const journalMark = v.optional(
  v.pipe(v.tuple([v.pipe(v.string(), v.maxLength(36)), count]), v.readonly()),
);

/** The messages of a table that lists, for each kind, the parts that follow the kind, in order. */
type MessageOf<Kinds extends Record<string, v.ObjectEntries>, Omitted extends string = never> = {
  [Kind in keyof Kinds]: Readonly<
    { kind: Kind } & Omit<v.InferOutput<v.ObjectSchema<Kinds[Kind], undefined>>, Omitted>
  >;
}[keyof Kinds];

const requestParts = {
  compare: { lineage, claims: listOf(claim, claimsMax), since: journalMark },
  fetch: { lineage, marks: listOf(mark, catalogPageEntriesMax) },
  /** The entries after a key, in order of the keys; from the first when null. */
  copy: { lineage, after: v.nullable(key) },
  /** A decided entry with its content. The asker's client waits until a second member has it. */
  keep: {
    lineage,
    entry: v.pipe(entries, v.minLength(1), v.transform(([first]) => first as CatalogEntry)),
  },
  /** Entries that were decided just now. */
  news: { lineage, entries },
  /** Asked before a list: `makers` do not answer, and may not have sent their last changes. */
  settle: { lineage, makers: listOf(nodeIdText, rosterMembersMax) },
  /** Asks what the peer still offers under this key, of a pool that ended. */
  offered: { lineage, key },
  digest: { lineage, marks: listOf(mark, catalogDigestEntriesMax), all: fingerprint },
};

const replyParts = {
  answers: {
    answers: listOf(answer, claimsMax),
    mark: journalMark,
    changes: v.optional(entries),
    /** Whether there are changes after the mark. */
    more: v.optional(v.boolean()),
    /** See CatalogAge. It can be encoded only after `changes`. */
    stoppedAt: v.optional(count),
  },
  entries: { entries },
  page: { entries, more: v.boolean() },
  done: {},
  left: { latest: v.pipe(v.nullable(offer), v.transform((found) => found ?? undefined)) },
  /** The peer has another lineage, or does not know its own yet. */
  refused: { lineage: v.nullable(lineage) },
  /** The peer's catalog is too old, or incomplete. `at`: its last comparison, 0 if incomplete. */
  old: { at: count },
};

/** As many of the first entries as fit a message, at least one. @throws never */
export function withinPage(found: readonly CatalogEntry[]): readonly CatalogEntry[] {
  let bytes = 0;
  const end = found.findIndex(({ value }, index) => {
    bytes += value.body.length + 512;
    return bytes > catalogPageBytesMax && index > 0;
  });
  return end === -1 ? found : found.slice(0, end);
}

/** A request as bytes. @throws never */
export function encodeCatalogRequest({ lineage: of, request }: CatalogEnvelope): Uint8Array {
  switch (request.kind) {
    case "compare":
      return encode(["compare", of, request.claims.map(wireClaim), ...present(request.since)]);
    case "fetch":
      return encode(["fetch", of, request.marks.map(wireMark)]);
    case "copy":
      return encode(["copy", of, wireKey(request.after)]);
    case "keep":
      return encode(["keep", of, encodeEntries([request.entry], { head: false })]);
    case "news":
      return encode(["news", of, encodeEntries(request.entries)]);
    case "settle":
      return encode(["settle", of, request.makers]);
    case "offered":
      return encode(["offered", of, wireKey(request.key)]);
    case "digest":
      return encode(["digest", of, request.marks.map(wireMark), wirePrint(request.all)]);
  }
}

/** A reply as bytes. @throws never */
export function encodeCatalogReply(reply: CatalogReply): Uint8Array {
  switch (reply.kind) {
    case "answers":
      return encode([
        "answers",
        reply.answers.map(wireAnswer),
        ...present(reply.mark),
        ...(reply.changes === undefined ? [] : [encodeEntries(reply.changes), reply.more === true]),
        ...present(reply.stoppedAt),
      ]);
    case "entries":
      return encode(["entries", encodeEntries(reply.entries)]);
    case "page":
      return encode(["page", encodeEntries(reply.entries), reply.more]);
    case "done":
      return encode(["done"]);
    case "left":
      return encode(["left", wireOffer(reply.latest)]);
    case "refused":
      return encode(["refused", reply.lineage]);
    case "old":
      return encode(["old", reply.at]);
  }
}

/** The request in bytes from a peer, or undefined when they are not one. @throws never */
export function decodeCatalogRequest(bytes: Uint8Array): CatalogEnvelope | undefined {
  const read = readParts(requestParts, bytes);
  if (read === undefined) return undefined;
  const { lineage: of, ...request } = read;
  return { lineage: of as Lineage, request: request as unknown as CatalogRequest };
}

/** The reply in bytes from a peer, or undefined when they are not one. @throws never */
export function decodeCatalogReply(bytes: Uint8Array): CatalogReply | undefined {
  return readParts(replyParts, bytes) as CatalogReply | undefined;
}

/** The first item names the kind, which chooses the schemas of the others. */
function readParts(
  kinds: Readonly<Record<string, Readonly<Record<string, v.GenericSchema>>>>,
  bytes: Uint8Array,
): Record<string, unknown> | undefined {
  const message = decodeCbor(bytes);
  if (!Array.isArray(message)) return undefined;
  const [ofKind] = message;
  if (typeof ofKind !== "string" || !Object.hasOwn(kinds, ofKind)) return undefined;
  const read: Record<string, unknown> = { kind: ofKind };
  for (const [at, [part, schema]] of Object.entries(kinds[ofKind] ?? {}).entries()) {
    const parsed = v.safeParse(schema, message[at + 1]);
    if (!parsed.success) return undefined;
    read[part] = parsed.output;
  }
  return read;
}

const present = (of: JournalMark | number | undefined) => of === undefined ? [] : [of];
const wireMark = ({ point, id }: EntryMark) => [point, id];
const wireRange = ({ depth, index }: TreeRange) => [depth, index];
const wirePrint = ({ count: held, sum }: Fingerprint) => [held, sum];
const wireKey = (of: RecordKey | null) => of && [of.kind, of.name];
const wireOffer = (of: OfferedValue | undefined) =>
  of === undefined ? null : [of.stamp, of.deleted, of.body, of.content ?? null];
const wireClaim = (of: RangeClaim) => [wireRange(of.range), wirePrint(of.fingerprint)];

function wireAnswer(of: RangeAnswer): unknown[] {
  switch (of.kind) {
    case "split":
      return ["s", wireRange(of.range), of.children.map(wirePrint)];
    case "list":
      return ["l", wireRange(of.range), of.marks.map(wireMark)];
    case "copy":
      return ["c", of.count];
  }
}

/** Kinds by their number on the wire: add new ones at the end. */
const kinds: readonly RecordKind[] = ["file", "set", "member", "key"];

/** Entries, without the contents of their values if `head`. @throws never */
export function encodeEntries(
  entries: readonly CatalogEntry[],
  { head }: { readonly head: boolean } = { head: true },
): Uint8Array {
  const out = new ByteWriter(512 * entries.length);
  out.whole(entries.length);
  for (const { key, value } of entries) {
    out.byte(kinds.indexOf(key.kind));
    out.text(key.name);
    writeValue(out, value, { head });
  }
  return out.done();
}

/** The entries in bytes from a peer, or undefined when they are none. @throws never */
export function decodeEntries(bytes: Uint8Array): CatalogEntry[] | undefined {
  const from = new ByteReader(bytes);
  try {
    return from.list(catalogPageEntriesMax, () => {
      const kind = kinds[from.byte()];
      if (kind === undefined) throw new RangeError("a record has an unknown type");
      return { key: { kind, name: from.text(objectNameBytesMax) }, value: readValue(from) };
    });
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
}
