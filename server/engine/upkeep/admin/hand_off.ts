// Gives the blocks of this node to their owners under a future roster, in two kinds of passes:
//
//   transfer  in disk order, once. It reads without seeks, and keeps files together at the receiver
//   check     in hash order, in which every node's index is cheap to read. It asks for each block,
//             sends what the transfer missed, and repeats until nothing is missing
//
// Both resume after a restart (checkpoints.ts).
//
// Invariants: a hand-off removes nothing. A block is "safe" only if others confirmed it in the last
// check; having sent it is not enough.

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
import {
  createHolderLookup,
  type HeldBlocksPorts,
  loadHeldPages,
  loadPageByPlace,
} from "../replication/held_blocks.ts";
import { type PresumedBlocksPorts, presumePlacings } from "../replication/presumed_blocks.ts";
import { type Delivered, deliverPage, type OutgoingBlock } from "./block_delivery.ts";

export interface HandOffPorts extends HeldBlocksPorts, PresumedBlocksPorts {
  readonly store: VerifiableStore;
  /** Asks a member whether it has all blocks that it owns. A node that has left gets no gossip. */
  readonly askIfComplete: (id: NodeId, signal: AbortSignal) => Promise<boolean>;
}

export interface HandOffOptions extends PassRun {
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
}

interface Pass extends HandOffOptions {
  /** Members that refused a block in this pass because they are full. */
  readonly full: Set<NodeId>;
  readonly verify: boolean;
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

/** `unconfirmed` counts the blocks that require another pass, although they are not `short`. */
const checkSchema = v.object({
  after: v.optional(v.pipe(v.string(), v.transform(asCid))),
  evidence: evidenceSchema,
  verify: v.boolean(),
  safe: v.number(),
  short: v.number(),
  verified: v.number(),
  unconfirmed: v.number(),
  lackingNodes: v.number(),
});

type Check = Readonly<v.InferOutput<typeof checkSchema>>;

const restMs = 1_000;
const askAgainMs = 200;
/** After so many passes without progress, `force` accepts fewer copies. */
const vainPasses = 3;
const pageAttemptsMax = 3;
/** An upload that stored a block this recently may still be storing more. */
const recentMs = 60_000;

/** Whether an earlier run of the job has passed its plan, and may have sent blocks. */
export function hasBegunHandOff({ checkpoints }: PassRun): boolean {
  return checkpoints?.load("transfer", transferSchema) !== undefined;
}

/**
 * Resolves when every block of this node is safe elsewhere; with `force`, one verified copy is
 * enough. It has no time limit. @throws the signal's reason; {SkyringError} disk_failed
 */
export async function handOff(ports: HandOffPorts, options: HandOffOptions): Promise<void> {
  if (isLarge(ports)) await transfer(ports, { ...options, full: new Set(), verify: false });
  let resumed = await loadCheck(ports, options);
  let best = Infinity;
  let vain = resumed?.verify ? vainPasses : 0;
  for (;;) {
    const pass: Pass = { ...options, full: new Set(), verify: options.force && vain >= vainPasses };
    const { short, verified, unconfirmed } = await check(ports, pass, resumed);
    if (unconfirmed === 0 && verified === short) return;
    resumed = undefined;
    vain = unconfirmed > 0 || short < best ? 0 : vain + 1;
    // A large node has had the transfer and a long check to make more copies.
    if (isLarge(ports)) vain = vainPasses;
    best = Math.min(best, short);
    await ports.clock.sleep(short > 0 ? restMs : askAgainMs, options.signal);
    options.signal.throwIfAborted();
  }
}

/** Neither the order nor a restart matters for a single page. */
function isLarge({ store }: HandOffPorts): boolean {
  return store.use().blocks > handOffPageBlocks;
}

async function transfer(ports: HandOffPorts, pass: Pass): Promise<void> {
  const { store } = ports;
  // Concurrent reads would reach the disk out of order.
  const reads = new Semaphore(() => 1);
  const readerOf = (block: BlockAtPlace) => () => reads.run(() => store.readInPlace?.(block));
  let state = pass.checkpoints?.load("transfer", transferSchema) ??
    { blocks: 0, blocksMax: 2 * store.use().blocks };
  for (let isEnd = false;;) {
    await pass.checkpoints?.save("transfer", () => state);
    if (isEnd || state.blocks >= state.blocksMax) return;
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

async function check(ports: HandOffPorts, pass: Pass, resumed: Check | undefined): Promise<Check> {
  const { store } = ports;
  const lookUp = createHolderLookup(ports, pass);
  const counts = { safe: 0, short: 0, verified: 0, unconfirmed: 0, lackingNodes: 0 };
  let state: Check = resumed ?? { ...counts, verify: pass.verify, evidence: extendEvidence(ports) };
  const recentSince = pass.stillOwns ? Infinity : state.evidence.beganAt - recentMs;
  const onProgress = (blocks: number): void =>
    show(ports, pass, { step: "check", done: state.safe + blocks, lacking: state.lackingNodes });
  for await (const page of loadHeldPages(store, state.after)) {
    // A block that failed its verification is in quarantine by the next attempt.
    const locate: PageWork["locate"] = (members) =>
      lookUp(page.filter(({ cid }) => store.sizeOf(cid) !== undefined), members);
    const { last, sent } = await handOffPage(ports, pass, { locate, onProgress });
    // Further blocks of a running upload may have arrived behind this position.
    const recent = page.filter(({ cid, touchedAt }) => sent.has(cid) && touchedAt >= recentSince);
    state = {
      after: page.at(-1)?.cid,
      evidence: extendEvidence(ports, state.evidence),
      verify: pass.verify,
      safe: state.safe + page.length - last.short,
      short: state.short + last.short,
      verified: state.verified + last.verified,
      unconfirmed: state.unconfirmed + last.sent.size + recent.length,
      lackingNodes: Math.max(state.lackingNodes, last.lackingNodes),
    };
    if (isLarge(ports)) await pass.checkpoints?.save(checkNameOf(pass), () => state);
  }
  onProgress(0);
  return state;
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
    sent = sent.union(last.sent);
    // A page that needs no other node would otherwise never yield to requests.
    if (isLarge(ports)) await ports.clock.sleep(0, pass.signal);
    pass.signal.throwIfAborted();
    const mayWait = last.short > 0 && !pass.force && isLarge(ports);
    if (mayWait && await awaitOfflineMember(ports, pass)) attempt = 0;
    else if (last.sent.size === 0 || attempt >= pageAttemptsMax) return { last, sent };
  }
}

/** Waits until a node returns, joins or is removed. @returns false at once if none is offline */
async function awaitOfflineMember({ ring, clock }: HandOffPorts, pass: Pass): Promise<boolean> {
  const isOffline = ({ id }: Member): boolean => id !== ring.self && !ring.isUsable(id);
  const states = (): string => pass.members().map(isOffline).join();
  const before = states();
  const { length } = pass.members().filter(isOffline);
  while (length > 0 && states() === before) {
    pass.report?.({ state: "waiting", note: `waiting for ${counted(length, "offline node")}` });
    await clock.sleep(restMs, pass.signal);
    pass.signal.throwIfAborted();
  }
  return length > 0;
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
): void {
  if (!status.readOnly) return;
  throw new SkyringError(
    "read_only",
    `Cannot ${doing}: this node cannot reach enough of the other nodes`,
    { retriable: true },
  );
}
