// A pull: root -> inner blocks -> a window of leaves fetched at once, given out in order. The DAG
// walk finds the next block, and the fetcher gets it. The window moves only when the consumer takes
// bytes, so a slow consumer slows the pull. A range fetches only the blocks that cover it.
//
// A download may take leaves from this node's disk by their checksums. Everything else, and any
// leaf that fails that check, goes through the fetcher, which checks the CID.
//
// Invariant: the reader gives out exactly the range, verified, or it throws; it never just ends
// early. When a consumer leaves, all fetches end before return() resolves.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { pullWindowBlocks, pullWindowBytes } from "../../../shared/base/limits.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { type DagStep, DagWalk, leafPart } from "../../../shared/blocks/dag_reader.ts";
import type { FileNodeOutcome } from "../../../shared/blocks/unixfs.ts";
import { orAborted, workIsOver } from "../../../shared/peer/wait.ts";
import { BlockFetcher, type FetchOptions, type FetchPorts, localBlock } from "./block_fetcher.ts";
import type { BufferPool } from "./buffer_pool.ts";
import { decodedBlock, keptBlock } from "./decoded_blocks.ts";
import { isSmallPart, type LeafParts } from "./leaf_parts.ts";
import { fetchPart, type PartPorts } from "./part_fetch.ts";
import type { BlockFiles } from "./store/block_files.ts";
import type { LeafRange } from "./store/block_sums.ts";
import type { TransferShare, TransferShares } from "./transfer_shares.ts";

/** The window of a coded file is filled again when only this share of it is in flight. */
const codedRefillShare = 5 / 8;
/**
 * After waiting this long for a peer, a pull uses its whole share of the node's memory. Its window
 * includes the blocks on this node's disk, so the usual one leaves slow holders without requests.
 */
const slowPeerMs = 250;

/** What pulls need. */
export interface PullPorts extends FetchPorts {
  readonly shares: TransferShares;
  /** Leaves are handed over when they are given out. */
  readonly buffers?: BufferPool;
  /** Without it, a range reads its whole leaves. */
  readonly parts?: PartPorts & { readonly leaves: LeafParts };
  readonly getSummed?: BlockFiles["getSummed"];
  readonly getSmall?: BlockFiles["getSmall"];
}

export interface PullOptions extends FetchOptions {
  readonly signal?: AbortSignal | undefined;
  /** Whether checksums are enough for leaves on this node's disk (store/block_sums.ts). */
  readonly bySums?: boolean | undefined;
}

/** An opened file DAG: its size is known and checked, its bytes are not fetched yet. */
export interface OpenDag {
  readonly root: Cid;
  readonly size: number;
  /**
   * Bytes [start, end) in order.
   * @throws {SkyringError} range_unsatisfiable, unavailable, corrupt (the DAG contradicts
   * itself), disk_failed; the signal's reason
   */
  read(
    range: { readonly start: number; readonly end: number },
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void>;
}

/** Opens a file by its root. @throws {SkyringError} unavailable, corrupt, disk_failed */
export async function openDag(
  ports: PullPorts,
  root: Cid,
  options: PullOptions = {},
): Promise<OpenDag> {
  const getSummed = options.bySums ? ports.getSummed : undefined;
  const fetchRoot = () => fetchBlock(ports, root, options);
  const fetchLeaf = async () => await getSummed?.({ cid: root }) ?? await fetchRoot();
  // The first reader gets the buffer of a file that is one leaf. Another one fetches it again.
  const leaves = codecOf(root) === "raw" ? [await fetchLeaf()] : [];
  const decoded = leaves.length > 0 ? undefined : await innerOf(ports, root, fetchRoot);
  if (decoded?.ok === false) throw contradicts(root, decoded.code);
  const size = decoded?.node.size ?? leaves[0]?.length ?? 0;
  return {
    root,
    size,
    read: ({ start, end }, signal) => {
      if (!(start >= 0 && start <= end && end <= size)) {
        throw new SkyringError(
          "range_unsatisfiable",
          `Cannot read range: ${start} to ${end} of ${size} bytes`,
          { data: { start, end, size } },
        );
      }
      if (decoded === undefined) return readLeaf(leaves.pop() ?? fetchLeaf, { ports, start, end });
      return readWalk({
        walk: new DagWalk({ root, size, start, end }),
        fetcher: undefined,
        isOver: false,
        ports,
        options,
        known: decoded,
        root,
        signal,
      });
    },
  };
}

/**
 * Returns one verified block from this node or from any holder.
 * @throws {SkyringError} unavailable, disk_failed
 */
export async function fetchBlock(
  ports: FetchPorts,
  cid: Cid,
  options: FetchOptions & { readonly signal?: AbortSignal | undefined } = {},
): Promise<Uint8Array> {
  const local = await orAborted(localBlock(ports, cid), options.signal);
  if (local !== undefined) return local;
  const fetcher = new BlockFetcher(ports, options);
  try {
    return await orAborted(fetcher.getRemote(cid), options.signal);
  } finally {
    await fetcher.stop();
  }
}

async function* readLeaf(
  leaf: Uint8Array | (() => Promise<Uint8Array>),
  { ports, start, end }: {
    readonly ports: PullPorts;
    readonly start: number;
    readonly end: number;
  },
): AsyncGenerator<Uint8Array, void, void> {
  if (start === end) return;
  const part = (typeof leaf === "function" ? await leaf() : leaf).subarray(start, end);
  ports.buffers?.handOver(part);
  yield part;
}

/** An inner block, decoded. A kept one counts only while the node has it: it may be collected. */
async function innerOf(
  { store }: PullPorts,
  cid: Cid,
  fetch: () => Promise<Uint8Array>,
): Promise<FileNodeOutcome> {
  const kept = keptBlock(cid);
  if (kept !== undefined) await store.preload?.([cid], store.has);
  return kept !== undefined && store.has(cid) ? kept : decodedBlock(cid, await fetch());
}

interface Reading {
  readonly walk: DagWalk;
  /** Made when it is needed: most reads of this node's own leaves do without. */
  fetcher: BlockFetcher | undefined;
  isOver: boolean;
  readonly ports: PullPorts;
  readonly options: PullOptions;
  /** The root's block. openDag() has fetched it already. */
  readonly root: Cid;
  readonly known: FileNodeOutcome;
  readonly signal: AbortSignal | undefined;
}

/** Blocks that are in flight or ready, in the order of the range. */
interface Ahead {
  readonly parts: { readonly bytes: Promise<Uint8Array>; readonly size: number }[];
  inFlightBytes: number;
  windowBytesMax: number;
  /** The inner block that the walk waits for. */
  inner: Promise<void> | undefined;
  ended: boolean;
}

async function* readWalk(reading: Reading): AsyncGenerator<Uint8Array, void, void> {
  const { ports, signal } = reading;
  const share = ports.shares.join();
  const ahead: Ahead = {
    parts: [],
    inFlightBytes: 0,
    windowBytesMax: pullWindowBytes,
    inner: undefined,
    ended: false,
  };
  try {
    for (;;) {
      signal?.throwIfAborted();
      fill(reading, { ahead, share });
      const part = ahead.parts.shift();
      if (part !== undefined) {
        const askedAt = ports.clock.now();
        const bytes = await orAborted(part.bytes, signal);
        const isSlow = reading.fetcher?.needsPeers && ports.clock.now() - askedAt >= slowPeerMs;
        if (isSlow) ahead.windowBytesMax = Infinity;
        ahead.inFlightBytes -= part.size;
        yield bytes;
      } else if (ahead.inner !== undefined) {
        await orAborted(ahead.inner, signal);
      } else if (ahead.ended) {
        return;
      }
    }
  } finally {
    share.leave();
    reading.isOver = true;
    await reading.fetcher?.stop();
  }
}

/** @throws {SkyringError} as BlockFetcher.get() */
function fetchFor(reading: Reading, cid: Cid): Promise<Uint8Array> {
  if (reading.isOver) return Promise.reject(workIsOver);
  return (reading.fetcher ??= new BlockFetcher(reading.ports, reading.options)).get(cid);
}

/** Starts as many blocks as fit the window, and always at least one. */
function fill(
  reading: Reading,
  { ahead, share }: { readonly ahead: Ahead; readonly share: TransferShare },
): void {
  const { parts } = ahead;
  const windowBytes = Math.min(ahead.windowBytesMax, share.windowBytes());
  // Each coded leaf needs several holders. Leaves that start together share their messages.
  if (reading.fetcher?.isCoded && ahead.inFlightBytes > codedRefillShare * windowBytes) return;
  while (ahead.inner === undefined && !ahead.ended) {
    const full = parts.length >= pullWindowBlocks || ahead.inFlightBytes >= windowBytes;
    if (parts.length > 0 && full) return;
    start(reading, ahead, reading.walk.next());
  }
}

function start(reading: Reading, ahead: Ahead, step: DagStep): void {
  if (step.kind === "end") {
    ahead.ended = true;
  } else if (step.kind === "refused") {
    ahead.ended = true;
    add(ahead, { bytes: Promise.reject(contradicts(step.cid, step.code)), size: 0 });
  } else if (step.kind === "data") {
    add(ahead, { bytes: Promise.resolve(step.bytes), size: step.bytes.length });
  } else if (step.kind === "inner" && step.cid === reading.root) {
    reading.walk.supplyDecoded(step.cid, reading.known);
  } else if (step.kind === "inner") {
    const fetch = () => fetchFor(reading, step.cid);
    const inner = innerOf(reading.ports, step.cid, fetch).then((decoded) => {
      reading.walk.supplyDecoded(step.cid, decoded);
      ahead.inner = undefined;
    });
    inner.catch(unheard);
    ahead.inner = inner;
  } else {
    add(ahead, { bytes: partOf(reading, step), size: step.size });
  }
}

async function partOf(
  reading: Reading,
  step: DagStep & { readonly kind: "leaf" },
): Promise<Uint8Array> {
  const { ports, options } = reading;
  const summed = options.bySums ? await ports.getSummed?.(step) : undefined;
  const part = summed ?? await hashedPart(reading, step);
  if (part === undefined) throw contradicts(step.cid, "size_mismatch");
  ports.buffers?.handOver(part);
  return part;
}

/** Undefined when the leaf has another size than its parent says. */
async function hashedPart(reading: Reading, range: LeafRange): Promise<Uint8Array | undefined> {
  const { ports: { ring, exchange, store, parts }, options } = reading;
  const whole = () => fetchFor(reading, range.cid);
  // Hashing the own copy gives it new checksums, or shows that it is damaged.
  const isWhole = !isSmallPart(range) || options.bySums && store.has(range.cid);
  if (parts === undefined || isWhole) return leafPart(range, await whole());
  return await parts.leaves.read(range, {
    whole,
    part: (pieces, isRight) =>
      fetchPart({ ring, exchange, parts }, pieces, { ...options, isRight }),
  });
}

function add(ahead: Ahead, part: Ahead["parts"][number]): void {
  part.bytes.catch(unheard);
  ahead.parts.push(part);
  ahead.inFlightBytes += part.size;
}

/** Marks a rejection as handled. The reader throws it later, where the bytes are due. */
function unheard(): void {}

function contradicts(cid: Cid, reason: string): SkyringError {
  return new SkyringError("corrupt", `Cannot read file: its DAG is invalid (${reason})`, {
    data: { cid, reason },
  });
}
