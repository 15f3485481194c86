// The messages of the repair protocol `/skyring/<group>/repair/1.0.0`. Members ask small questions,
// and each gets one answer. Messages are CBOR arrays, and every list has a limit. The decoder
// refuses any message of another shape.
//
//   vouch   [0, lineage, epoch, [[cid, replicas], ...]]   -> [0, [mine, ...]]
//   heal    [1, begin]          walk and repair now        -> [1, done, wanted, restored, lost]
//   pushes  [2]                 what may still be written  -> [2, oldest push, quiet pass: ms ago]
//   read    [3, after]          read the next blocks back  -> [3, next, read, held, bad]
//   remake  [4, shard id]       check your shard           -> [4]
//   locate  [5, [cid, ...]]     where on your disk         -> [5, [position, ...]]
//   gaps    [6, lineage, epoch] which slots lack blocks    -> [6, [slot, ...] or null]
//   lease   [7, cid, size, replicas, need]                 -> [7]
//   scan    [8, place]          as read, in disk order     -> [8, next, read, held, bad]
//   verify  [9, [cid, ...]]     read these back            -> [9, [intact, ...]]
//   sweep   [10, place]         as scan, naming the bad    -> [10, next, read, held, [cid, ...]]

import { encode } from "cborg";
import * as v from "valibot";
import { readMessage } from "../../base/cbor.ts";
import { asLineage, type Cid, type Lineage } from "../../base/ids.ts";
import {
  collectPageBlocks,
  haveCidsMax,
  lostCidsMax,
  replicasMax,
  slotCount,
  vouchBlocksMax,
} from "../../base/limits.ts";
import { cidToBytes } from "../../blocks/cid.ts";
import { parseBlockId } from "../../blocks/shard_id.ts";
import type { Content } from "./contents.ts";
import { needMax } from "../../base/code_limits.ts";

/** A block in a question, and how many copies the asker expects. */
export interface VouchBlock {
  readonly cid: Cid;
  readonly replicas: number;
}

/** A question to a member. */
export type RepairRequest =
  | {
    readonly kind: "vouch";
    readonly lineage: Lineage;
    readonly epoch: number;
    readonly blocks: readonly VouchBlock[];
  }
  /** `begin` starts a walk and repair now. Without it, the node only reports its progress. */
  | { readonly kind: "heal"; readonly begin: boolean }
  | { readonly kind: "pushes" }
  /** Asks in which slots the node may lack blocks. */
  | { readonly kind: "gaps"; readonly lineage: Lineage; readonly epoch: number }
  /** Protects a whole content from the collector. */
  | { readonly kind: "lease"; readonly content: Content }
  | { readonly kind: "locate"; readonly cids: readonly Cid[] }
  /** Reads blocks back for about a second, in the order of their CIDs. null: from the first. */
  | { readonly kind: "read"; readonly after: Cid | null }
  /** The same in the order of the disk. */
  | { readonly kind: "scan"; readonly after: string | null }
  /** Reads these blocks back in the given order, for about a second. */
  | { readonly kind: "verify"; readonly cids: readonly Cid[] }
  /** A scan whose response names the damaged blocks. */
  | { readonly kind: "sweep"; readonly after: string | null }
  /** Compares the answerer's shard with the others of its leaf, and replaces a wrong one. */
  | { readonly kind: "remake"; readonly cid: Cid };

export interface BlockAmount {
  readonly blocks: number;
  readonly bytes: number;
}

/** What one step of a full check did on a node. */
export interface ReadStep<Position = Cid> {
  /** Where the next step begins; null after the last block. */
  readonly next: Position | null;
  readonly read: BlockAmount;
  /** Everything that the node holds. */
  readonly held: BlockAmount;
  /** Blocks of this step that were damaged. */
  readonly bad: number;
}

/** One step of a sweep. Counts are blocks. */
export interface SweepStep extends Pick<ReadStep<string>, "next"> {
  readonly read: number;
  readonly held: number;
  /** The blocks of this step that were damaged, and are now in quarantine. */
  readonly damaged: readonly Cid[];
}

/** How far a node is with a healing. Counts are blocks. */
export interface HealState {
  /** Whether the walk has ended and every block that some node holds is here. */
  readonly done: boolean;
  readonly wanted: number;
  /** Blocks that this node has fetched since the healing began. */
  readonly restored: number;
  /** The first `lostCidsMax` wanted blocks that no answering node has. */
  readonly lost: readonly Cid[];
}

/** An answer. */
export type RepairReply =
  /**
   * In the order of the question: whether the answerer owns the block and holds a verified copy.
   */
  | { readonly kind: "vouched"; readonly mine: readonly boolean[] }
  | { readonly kind: "healing"; readonly state: HealState }
  | { readonly kind: "read"; readonly step: ReadStep }
  | { readonly kind: "scanned"; readonly step: ReadStep<string> }
  /** For the blocks that the answerer has read, whether it holds an intact copy. */
  | { readonly kind: "verified"; readonly intact: readonly boolean[] }
  | { readonly kind: "swept"; readonly step: SweepStep }
  | { readonly kind: "checked" }
  | { readonly kind: "leased" }
  /** The slots in which the answerer may lack blocks under that roster; null if it cannot tell. */
  | { readonly kind: "gaps"; readonly slots: readonly number[] | null }
  | { readonly kind: "located"; readonly positions: readonly number[] }
  /**
   * `oldestMs`: ms since the oldest running push began, 0 when none runs. `quietMs`: ms since the
   * last quiet pass over the registers began, null without one (settlement.ts).
   */
  | { readonly kind: "pushing"; readonly oldestMs: number; readonly quietMs: number | null };

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const cid = v.pipe(
  v.instance(Uint8Array),
  v.rawTransform(({ dataset, addIssue, NEVER }) => {
    const id = parseBlockId(dataset.value);
    if (id !== undefined) return id;
    addIssue({ message: "no block id" });
    return NEVER;
  }),
);
const copies = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(replicasMax));
const lineage = v.pipe(v.string(), v.maxLength(128), v.transform(asLineage));
const place = v.nullable(v.pipe(v.string(), v.maxLength(128), v.regex(/^-?\d{1,18}( \w*)?$/)));
const block = v.strictTuple([cid, copies]);

const amount = v.pipe(
  v.strictTuple([count, count]),
  v.transform(([blocks, bytes]): BlockAmount => ({ blocks, bytes })),
);

const request = v.union([
  v.pipe(
    v.strictTuple([
      v.literal(0),
      lineage,
      count,
      v.pipe(v.array(block), v.maxLength(vouchBlocksMax)),
    ]),
    v.transform(([, of, epoch, asked]): RepairRequest => {
      const blocks = asked.map(([id, replicas]) => ({ cid: id, replicas }));
      return { kind: "vouch", lineage: of, epoch, blocks };
    }),
  ),
  v.pipe(
    v.strictTuple([v.literal(1), v.boolean()]),
    v.transform(([, begin]): RepairRequest => ({ kind: "heal", begin })),
  ),
  v.pipe(v.strictTuple([v.literal(2)]), v.transform((): RepairRequest => ({ kind: "pushes" }))),
  v.pipe(
    v.strictTuple([v.literal(3), v.nullable(cid)]),
    v.transform(([, after]): RepairRequest => ({ kind: "read", after })),
  ),
  v.pipe(
    v.strictTuple([v.literal(4), cid]),
    v.transform(([, id]): RepairRequest => ({ kind: "remake", cid: id })),
  ),
  v.pipe(
    v.strictTuple([v.literal(5), v.pipe(v.array(cid), v.maxLength(haveCidsMax))]),
    v.transform(([, cids]): RepairRequest => ({ kind: "locate", cids })),
  ),
  v.pipe(
    v.strictTuple([v.literal(6), lineage, count]),
    v.transform(([, of, epoch]): RepairRequest => ({ kind: "gaps", lineage: of, epoch })),
  ),
  v.pipe(
    v.strictTuple([
      v.literal(7),
      cid,
      count,
      copies,
      v.pipe(count, v.minValue(1), v.maxValue(needMax)),
    ]),
    v.transform(([, root, size, replicas, need]): RepairRequest => ({
      kind: "lease",
      content: { cid: root, size, replicas, need },
    })),
  ),
  v.pipe(
    v.strictTuple([v.literal(8), place]),
    v.transform(([, after]): RepairRequest => ({ kind: "scan", after })),
  ),
  v.pipe(
    v.strictTuple([v.literal(9), v.pipe(v.array(cid), v.maxLength(vouchBlocksMax))]),
    v.transform(([, cids]): RepairRequest => ({ kind: "verify", cids })),
  ),
  v.pipe(
    v.strictTuple([v.literal(10), place]),
    v.transform(([, after]): RepairRequest => ({ kind: "sweep", after })),
  ),
]);
const reply = v.union([
  v.pipe(
    v.strictTuple([
      v.literal(10),
      place,
      count,
      count,
      v.pipe(v.array(cid), v.maxLength(collectPageBlocks)),
    ]),
    v.transform(([, next, read, held, damaged]): RepairReply => ({
      kind: "swept",
      step: { next, read, held, damaged },
    })),
  ),
  v.pipe(
    v.strictTuple([v.literal(9), v.pipe(v.array(v.boolean()), v.maxLength(vouchBlocksMax))]),
    v.transform(([, intact]): RepairReply => ({ kind: "verified", intact })),
  ),
  v.pipe(
    v.strictTuple([v.literal(8), place, amount, amount, count]),
    v.transform(([, next, read, held, bad]): RepairReply => ({
      kind: "scanned",
      step: { next, read, held, bad },
    })),
  ),
  v.pipe(v.strictTuple([v.literal(7)]), v.transform((): RepairReply => ({ kind: "leased" }))),
  v.pipe(
    v.strictTuple([v.literal(6), v.nullable(v.pipe(v.array(count), v.maxLength(slotCount)))]),
    v.transform(([, slots]): RepairReply => ({ kind: "gaps", slots })),
  ),
  v.pipe(
    v.strictTuple([v.literal(5), v.pipe(v.array(v.number()), v.maxLength(haveCidsMax))]),
    v.transform(([, positions]): RepairReply => ({ kind: "located", positions })),
  ),
  v.pipe(v.strictTuple([v.literal(4)]), v.transform((): RepairReply => ({ kind: "checked" }))),
  v.pipe(
    v.strictTuple([v.literal(3), v.nullable(cid), amount, amount, count]),
    v.transform(([, next, read, held, bad]): RepairReply => ({
      kind: "read",
      step: { next, read, held, bad },
    })),
  ),
  v.pipe(
    v.strictTuple([v.literal(0), v.pipe(v.array(v.boolean()), v.maxLength(vouchBlocksMax))]),
    v.transform(([, mine]): RepairReply => ({ kind: "vouched", mine })),
  ),
  v.pipe(
    v.strictTuple([
      v.literal(1),
      v.boolean(),
      count,
      count,
      v.pipe(v.array(cid), v.maxLength(lostCidsMax)),
    ]),
    v.transform(([, done, wanted, restored, lost]): RepairReply => ({
      kind: "healing",
      state: { done, wanted, restored, lost },
    })),
  ),
  v.pipe(
    v.strictTuple([v.literal(2), count, v.nullable(count)]),
    v.transform(([, oldestMs, quietMs]): RepairReply => ({ kind: "pushing", oldestMs, quietMs })),
  ),
]);

/** A question as bytes, at most `repairMessageBytesMax`. @throws never */
export function encodeRepairRequest(asked: RepairRequest): Uint8Array {
  switch (asked.kind) {
    case "vouch": {
      const blocks = asked.blocks.map((one) => [cidToBytes(one.cid), one.replicas]);
      return encode([0, asked.lineage, asked.epoch, blocks]);
    }
    case "heal":
      return encode([1, asked.begin]);
    case "pushes":
      return encode([2]);
    case "read":
      return encode([3, asked.after && cidToBytes(asked.after)]);
    case "scan":
      return encode([8, asked.after]);
    case "sweep":
      return encode([10, asked.after]);
    case "verify":
      return encode([9, asked.cids.map(cidToBytes)]);
    case "locate":
      return encode([5, asked.cids.map(cidToBytes)]);
    case "gaps":
      return encode([6, asked.lineage, asked.epoch]);
    case "lease": {
      const { cid: root, size, replicas, need = 1 } = asked.content;
      return encode([7, cidToBytes(root), size, replicas, need]);
    }
    case "remake":
      return encode([4, cidToBytes(asked.cid)]);
  }
}

/** A question from bytes. @throws {SkyringError} bad_message */
export function decodeRepairRequest(bytes: Uint8Array): RepairRequest {
  return readMessage(request, bytes, "repair message");
}

/** An answer as bytes. @throws never */
export function encodeRepairReply(answer: RepairReply): Uint8Array {
  switch (answer.kind) {
    case "vouched":
      return encode([0, answer.mine]);
    case "healing": {
      const { done, wanted, restored, lost } = answer.state;
      return encode([1, done, wanted, restored, lost.slice(0, lostCidsMax).map(cidToBytes)]);
    }
    case "swept": {
      const { next, read, held, damaged } = answer.step;
      return encode([10, next, read, held, damaged.map(cidToBytes)]);
    }
    case "verified":
      return encode([9, answer.intact]);
    case "located":
      return encode([5, answer.positions]);
    case "gaps":
      return encode([6, answer.slots]);
    case "leased":
      return encode([7]);
    case "checked":
      return encode([4]);
    case "pushing":
      return encode([2, answer.oldestMs, answer.quietMs]);
    case "read":
      return encode([
        3,
        answer.step.next && cidToBytes(answer.step.next),
        ...countsOf(answer.step),
      ]);
    case "scanned":
      return encode([8, answer.step.next, ...countsOf(answer.step)]);
  }
}

function countsOf({ read, held, bad }: ReadStep<unknown>): unknown[] {
  return [[read.blocks, read.bytes], [held.blocks, held.bytes], bad];
}

/** An answer from bytes. @throws {SkyringError} bad_message */
export function decodeRepairReply(bytes: Uint8Array): RepairReply {
  return readMessage(reply, bytes, "repair message");
}
