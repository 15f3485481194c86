// Gives the blocks of this node to their owners under a future roster, in two kinds of passes:
//
//   transfer  in disk order, once. It reads without seeks, and keeps files together at the receiver
//   check     in hash order, in which every node's index is cheap to read. It asks for each block,
//             sends what the transfer missed, and repeats until nothing is missing
//
// Both resume after a restart (checkpoints.ts). If this node leaves, and the check finds blocks of
// which a single copy will remain, their holders read them (last_copies.ts), and the check repeats.
//
// Invariants: a hand-off removes nothing. A block is "safe" only if others confirmed it in the last
// check; having sent it is not enough. A last copy must also have been read before that check.

import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asCid, type Cid, type NodeId } from "../../../../shared/base/ids.ts";
import { handOffPageBlocks } from "../../../../shared/base/limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { BlockAtPlace, VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import {
  evidenceSchema,
  extendEvidence,
  isStillValid,
  type PassRun,
} from "../replication/checkpoints.ts";
import { createHolderLookup, loadHeldPages, loadPageByPlace } from "../replication/held_blocks.ts";
import { type PresumedBlocksPorts, presumePlacings } from "../replication/presumed_blocks.ts";
import { type Delivered, deliverPage, type OutgoingBlock } from "./block_delivery.ts";
import { LastCopies, type LastCopiesOptions, type LastCopiesPorts } from "./last_copies.ts";
import type { JobReport } from "../../../../shared/upkeep/admin/job.ts";

export interface HandOffPorts extends LastCopiesPorts, PresumedBlocksPorts {
  readonly store: VerifiableStore;
  /** Asks a member whether it has all blocks that it owns. A node that has left gets no gossip. */
  readonly askIfComplete: (id: NodeId, signal: AbortSignal) => Promise<boolean>;
}

export interface HandOffOptions extends PassRun, Pick<LastCopiesOptions, "quarantined"> {
  /** Members under the future roster. They can change during a pass. */
  readonly members: () => readonly Member[];
  /** Whether one verified copy elsewhere, or k shards, are enough when more cannot be made. */
  readonly force: boolean;
  /**
   * Set while the roster has not changed yet, so that uploads keep bringing blocks. Those then
   * require no further pass, or a large and busy node would never finish. The caller must have them
   * confirmed before it gives them up.
   */
  readonly stillOwns?: boolean;
  /** Called for each block that another node has accepted. */
  readonly onSent?: (cid: Cid) => void;
}

interface Pass extends HandOffOptions {
  /** Members that refused a block in this pass because they are full. */
  readonly full: Set<NodeId>;
  readonly verify: boolean;
  readonly lastCopies: LastCopies;
}

/** One page of a pass. */
interface PageWork {
  readonly locate: (members: readonly Member[]) => Promise<readonly OutgoingBlock[]>;
  /** Receives the number of the page's blocks that are delivered so far. */
  readonly onProgress: (blocks: number) => void;
}

/** `blocksMax` ends a transfer that cannot keep up with new uploads. */
const transferSchema = v.object({
  after: v.optional(v.string()),
  blocks: v.number(),
  blocksMax: v.number(),
});

/**
 * `unconfirmed` counts the blocks that require another pass, although they are not `short`. Blocks
 * that arrive during the check are stored after the place `arrivalsAfter`. `readAt` is the
 * end of the read of the last copies, if that came before the check.
 */
const checkSchema = v.object({
  after: v.optional(v.pipe(v.string(), v.transform(asCid))),
  arrivalsAfter: v.optional(v.string()),
  evidence: evidenceSchema,
  readAt: v.optional(v.number()),
  verify: v.boolean(),
  safe: v.number(),
  short: v.number(),
  verified: v.number(),
  unconfirmed: v.number(),
  lastCopies: v.number(),
  lackingNodes: v.number(),
});

type Check = Readonly<v.InferOutput<typeof checkSchema>>;

const noCounts = { safe: 0, short: 0, verified: 0, unconfirmed: 0, lastCopies: 0, lackingNodes: 0 };
const restMs = 1_000;
const askAgainMs = 200;
/** `force` accepts fewer copies after so many passes without progress, or after one long pass. */
const stalledPassesMax = 3;
const longPassMs = 600_000;
const pageAttemptsMax = 3;
/** A page that waits for an offline node is retried this often, since the cause may be another. */
const offlineRetryMs = 30_000;

/** Whether an earlier run of the job has passed its plan, and may have sent blocks. */
export function hasBegunHandOff({ checkpoints }: PassRun): boolean {
  return checkpoints?.load("transfer", transferSchema) !== undefined;
}

/**
 * Counts what the hand-offs of a job send. While they run, the job's figures are those of all
 * checked blocks; `result` replaces them with what has moved, as the plan announced it.
 */
export function countMoves(
  { store }: HandOffPorts,
  run: PassRun,
): { readonly onSent: (cid: Cid) => void; readonly result: () => JobReport } {
  const isResumed = hasBegunHandOff(run);
  let [blocks, bytes] = [0, 0];
  // A resumed job cannot count its earlier transfers, so it reports 0, which hides the total.
  const whole = (total: number) => isResumed ? { done: 0, total: 0 } : { done: total, total };
  return {
    onSent(cid) {
      blocks += 1;
      bytes += store.sizeOf(cid) ?? 0;
    },
    result: () => ({ blocks: whole(blocks), bytes: whole(bytes) }),
  };
}

/**
 * Resolves when every block of this node is safe elsewhere; with `force`, one verified copy is
 * enough. It has no time limit.
 * @throws the signal's reason; {SkyringError} disk_failed; corrupt: a block has no intact copy
 */
export async function handOff(ports: HandOffPorts, options: HandOffOptions): Promise<void> {
  const lastCopies = new LastCopies(ports, { ...options, resumes: isLarge(ports) });
  const arrivalsAfter = isLarge(ports)
    ? await transfer(ports, { ...options, full: new Set(), verify: false, lastCopies })
    : undefined;
  let resumed = await loadCheck(ports, options);
  let best = Infinity;
  let stalledPasses = resumed?.verify ? stalledPassesMax : 0;
  for (;;) {
    const verify = options.force && stalledPasses >= stalledPassesMax;
    const readAt = lastCopies.verifiedAt;
    const start = resumed ??
      { ...noCounts, verify, readAt, arrivalsAfter, evidence: extendEvidence(ports) };
    const pass: Pass = { ...options, full: new Set(), verify, lastCopies };
    const checked = await check(ports, pass, start);
    const { short, verified, unconfirmed, evidence } = checked;
    resumed = undefined;
    const isDelivered = unconfirmed === 0 && verified === short;
    const isNothingLost = await lastCopies.checkDamaged({ isDelivered });
    if (await verifyLastCopies(pass, checked)) continue;
    if (isDelivered && isNothingLost) {
      if (!isLarge(ports)) return;
      // A node that confirmed the first blocks may have failed in the hours since.
      const isValid = await isStillValid(ports, evidence, options);
      await options.checkpoints?.save(checkNameOf(options), () => null);
      if (isValid) return;
    }
    stalledPasses = unconfirmed > 0 || short < best ? 0 : stalledPasses + 1;
    if (ports.clock.now() - evidence.beganAt > longPassMs) stalledPasses = stalledPassesMax;
    best = Math.min(best, short);
    await ports.clock.sleep(short > 0 ? restMs : askAgainMs, options.signal);
    options.signal.throwIfAborted();
  }
}

/**
 * Has the last copies read, once a check has found nothing more to send.
 * @returns whether the check must repeat, because holders may have dropped bad copies since
 */
async function verifyLastCopies({ lastCopies, force }: Pass, checked: Check): Promise<boolean> {
  const isDelivered = checked.unconfirmed === 0 && (force || checked.short === 0);
  if (checked.lastCopies === 0 || !isDelivered) return false;
  await lastCopies.verify(checked.lastCopies);
  return checked.readAt === undefined || checked.readAt !== lastCopies.verifiedAt;
}

/** Neither the order nor a restart matters for a single page. */
function isLarge({ store }: HandOffPorts): boolean {
  return store.use().blocks > handOffPageBlocks;
}

/** @returns the place on the disk that it has reached */
async function transfer(ports: HandOffPorts, pass: Pass): Promise<string | undefined> {
  const { store } = ports;
  // Concurrent reads would reach the disk out of order.
  const reads = new Semaphore(() => 1);
  const readerOf = (block: BlockAtPlace) => () => reads.run(() => store.readInPlace?.(block));
  let state = pass.checkpoints?.load("transfer", transferSchema) ??
    { blocks: 0, blocksMax: 2 * store.use().blocks };
  for (let isEnd = false;;) {
    await pass.checkpoints?.save("transfer", () => state);
    if (isEnd || state.blocks >= state.blocksMax) return state.after;
    const page = await loadPageByPlace(store, { after: state.after, limit: handOffPageBlocks });
    await handOffPage(ports, pass, {
      locate: async (members) =>
        (await presumePlacings(ports, page, { ...pass, members }))
          .map((one) => ({ ...one, readInPlace: readerOf(one.block) })),
      onProgress: (blocks) => show(ports, pass, { step: "transfer", done: state.blocks + blocks }),
    });
    const after = page.at(-1)?.place ?? state.after;
    state = { ...state, after, blocks: state.blocks + page.length };
    isEnd = page.length < handOffPageBlocks;
  }
}

function checkNameOf({ stillOwns }: HandOffOptions): string {
  return stillOwns ? "check" : "final check";
}

/** Returns the saved state of an interrupted check, if its confirmations can still be trusted. */
async function loadCheck(ports: HandOffPorts, options: HandOffOptions): Promise<Check | undefined> {
  const saved = options.checkpoints?.load(checkNameOf(options), checkSchema);
  if (saved === undefined) return undefined;
  // By the final check, the other nodes own the blocks, so they report any that they have lost.
  const isIntact = async (id: NodeId): Promise<boolean> =>
    options.stillOwns === true || await ports.askIfComplete(id, options.signal);
  return await isStillValid(ports, saved.evidence, { ...options, isIntact }) ? saved : undefined;
}

async function check(ports: HandOffPorts, pass: Pass, start: Check): Promise<Check> {
  const { store } = ports;
  const lookUp = createHolderLookup(ports, pass);
  let state = start;
  const onProgress = (blocks: number): void =>
    show(ports, pass, { step: "check", done: state.safe + blocks, lacking: state.lackingNodes });
  for await (const { page, position } of pagesToCheck(ports, pass, start)) {
    // A block that failed its verification is in quarantine by the next attempt.
    const locate: PageWork["locate"] = (members) =>
      lookUp(page.filter(({ cid }) => store.sizeOf(cid) !== undefined), members);
    const { last, sent } = await handOffPage(ports, pass, { locate, onProgress });
    // A small node finds the further blocks of a running upload by repeating the whole pass.
    const unconfirmed = isLarge(ports) || pass.stillOwns ? last.sent : sent;
    state = {
      ...state,
      ...position,
      evidence: extendEvidence(ports, state.evidence),
      safe: state.safe + page.length - last.short,
      short: state.short + last.short,
      verified: state.verified + last.verified,
      unconfirmed: state.unconfirmed + unconfirmed.size,
      lastCopies: state.lastCopies + last.lastCopies,
      lackingNodes: Math.max(state.lackingNodes, last.lackingNodes),
    };
    if (isLarge(ports)) await pass.checkpoints?.save(checkNameOf(pass), () => state);
  }
  onProgress(0);
  return state;
}

/** Lists all blocks in hash order, and for the final check, then those that arrived meanwhile. */
async function* pagesToCheck(
  ports: HandOffPorts,
  { stillOwns }: Pass,
  { after, arrivalsAfter }: Check,
): AsyncGenerator<{
  readonly page: readonly { readonly cid: Cid }[];
  readonly position: Pick<Check, "after" | "arrivalsAfter">;
}> {
  for await (const page of loadHeldPages(ports.store, after)) {
    yield { page, position: { after: page.at(-1)?.cid } };
  }
  if (stillOwns || !isLarge(ports)) return;
  for (;;) {
    const page = await loadPageByPlace(ports.store, {
      after: arrivalsAfter,
      limit: handOffPageBlocks,
    });
    arrivalsAfter = page.at(-1)?.place;
    if (page.length > 0) yield { page, position: { arrivalsAfter } };
    if (page.length < handOffPageBlocks) return;
  }
}

/**
 * Repeats a page until its receivers confirm what was sent, so that a brief fault does not cost a
 * whole pass. @returns the last attempt's outcome, and the blocks sent in any attempt
 */
async function handOffPage(
  ports: HandOffPorts,
  pass: Pass,
  { locate, onProgress }: PageWork,
): Promise<{ readonly last: Delivered; readonly sent: ReadonlySet<Cid> }> {
  const delivered = new Set<Cid>();
  const onDelivered = (cid: Cid): void => {
    if (!delivered.has(cid)) onProgress(delivered.add(cid).size);
  };
  let sent = new Set<Cid>();
  for (let attempt = 1;; attempt++) {
    const members = pass.members();
    const last = await deliverPage(ports, await locate(members), { ...pass, members, onDelivered });
    for (const cid of last.sent.difference(sent)) pass.onSent?.(cid);
    sent = sent.union(last.sent);
    await pass.lastCopies.noteDamaged(last.damaged);
    // A page that needs no other node would otherwise never yield to requests.
    if (isLarge(ports)) await ports.clock.sleep(0, pass.signal);
    pass.signal.throwIfAborted();
    if (last.sent.size > 0 && attempt < pageAttemptsMax) continue;
    const mayWait = last.short > 0 && !pass.force && isLarge(ports);
    if (!mayWait || !await awaitOfflineMember(ports, pass)) return { last, sent };
    attempt = 0;
  }
}

/** Waits a while for an offline node to return or be removed. @returns false if there is none */
async function awaitOfflineMember({ ring, clock }: HandOffPorts, pass: Pass): Promise<boolean> {
  const countOffline = (): number =>
    pass.members().filter(({ id }) => id !== ring.self && !ring.isUsable(id)).length;
  const offline = countOffline();
  if (offline === 0) return false;
  pass.report?.({ state: "waiting", note: `waiting for ${counted(offline, "offline node")}` });
  for (let ms = 0; ms < offlineRetryMs && countOffline() >= offline; ms += restMs) {
    await clock.sleep(restMs, pass.signal);
    pass.signal.throwIfAborted();
  }
  return true;
}

function show(
  { store }: HandOffPorts,
  pass: Pass,
  { step, lacking = 0, ...progress }: {
    readonly step: "transfer" | "check";
    readonly done: number;
    readonly lacking?: number;
  },
): void {
  const { blocks: total, blockBytes } = store.use();
  const done = Math.min(progress.done, total);
  const checking = pass.stillOwns ? "checking copies" : "checking copies again";
  const doing = step === "transfer" || total <= handOffPageBlocks ? "sending blocks" : checking;
  const full = pass.full.size === 0 ? "" : `; ${counted(pass.full.size, "node", "is")} full`;
  const few = lacking === 0 ? "" : `; coded files need ${counted(lacking, "more node")}`;
  pass.report?.({
    state: "running",
    note: `${doing}${full}${few}`,
    blocks: { done, total },
    // The size of each block would cost the transfer a lookup.
    bytes: { done: Math.floor(done / Math.max(1, total) * blockBytes), total: blockBytes },
  });
}

/** Throws when the council has no majority to decide. @throws {SkyringError} read_only */
export function assertDecidable(
  status: { readonly readOnly: boolean },
  doing: string,
  advice = "",
): void {
  if (!status.readOnly) return;
  throw new SkyringError(
    "read_only",
    `Cannot ${doing}: this node cannot reach enough of the other nodes${advice}`,
    { retriable: true },
  );
}
