// The proof that a leaving node needs for blocks of which only one copy, or k shards, will remain:
// their holders read them from disk. The hand-off's check (hand_off.ts) sees only index rows, and a
// copy may have rotted since its last scrub. A holder quarantines a damaged copy, so the next check
// sends it this node's. If that one is damaged too, the job stops and names the files.
//
//   list  in hash order, which is cheap for every index, until a window of such blocks is full
//   read  that window, in the order of each holder's disk
//
// That still costs a short seek per block. If a single node remains, and the last copies fill most
// of its disk, it sweeps the whole disk from start to end instead.
//
// Invariant: a block leaves the window only after its k holders have verified it, or when it has
// more holders, or when it has fewer although every node has responded. The next check sends those.

import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asCid, asNodeId, type Cid, type NodeId } from "../../../../shared/base/ids.ts";
import { counted, whole } from "../../../../shared/base/words.ts";
import { needOf } from "../../../../shared/blocks/shard_id.ts";
import { searchHolders } from "../../blocks/holders.ts";
import { usableRemotes } from "../../blocks/place.ts";
import {
  type Evidence,
  evidenceSchema,
  extendEvidence,
  isStillValid,
  type PassRun,
} from "../replication/checkpoints.ts";
import { type HeldBlocksPorts, loadHeldPages } from "../replication/held_blocks.ts";
import type { DamagedFiles, FilesWith } from "../replication/losses.ts";
import type { HeldCopies, RemoteCopies } from "../replication/remote_copies.ts";

export interface LastCopiesPorts extends HeldBlocksPorts {
  readonly remoteCopies: Pick<RemoteCopies, "sortByPosition" | "verifyFirst" | "sweepAfter">;
  readonly filesWith: FilesWith;
}

export interface LastCopiesOptions extends PassRun {
  /** Whether the leave proceeds without the nodes that are offline. */
  readonly force: boolean;
  /** Whether the position is saved. A small node reads everything again in each hand-off. */
  readonly resumes: boolean;
  /** Blocks that were in this node's quarantine before the hand-off began. */
  readonly quarantined?: readonly Cid[] | undefined;
}

const cidsSchema = v.array(v.pipe(v.string(), v.transform(asCid)));

/**
 * `evidence` dates from the last progress, because the read can take longer than a check may.
 * `unread` is the rest of the window, and `after` is the last block that was listed. `sweep` is
 * set while a sweep is unfinished.
 */
const readingSchema = v.object({
  evidence: evidenceSchema,
  after: v.optional(v.pipe(v.string(), v.transform(asCid))),
  sweep: v.optional(
    v.object({ holder: v.pipe(v.string(), v.transform(asNodeId)), after: v.nullable(v.string()) }),
  ),
  isListed: v.boolean(),
  unread: cidsSchema,
  done: v.number(),
});

type Reading = Omit<v.InferOutput<typeof readingSchema>, "evidence" | "unread"> & {
  evidence: Evidence;
  readonly unread: Set<Cid>;
};

/** A larger window shortens the holder's seeks, but each block takes 60 bytes of a checkpoint. */
const windowBlocks = 16_384;
/** Further damaged blocks are still replaced, but a loss among them is left to health to report. */
const damagedMax = 4_096;
/** A sweep reads a block about twice as fast as a window does, but has to read all of them. */
const sweptPerLastCopyMax = 2;
const restMs = 1_000;
/** After so many attempts without progress, the hand-off checks which nodes are left. */
const attemptsMax = 30;
const filesNamed = 10;
/** A job's error is cut after twice as many characters. */
const namesLengthMax = 512;

/** The last copies of one hand-off, and the blocks in which it has found damage. */
export class LastCopies {
  readonly #ports: LastCopiesPorts;
  readonly #options: LastCopiesOptions;
  readonly #damaged: Set<Cid>;
  #reading: Reading | undefined;

  constructor(ports: LastCopiesPorts, options: LastCopiesOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#damaged = new Set(options.checkpoints?.load("damaged", cidsSchema));
    const saved = options.checkpoints?.load("last copies", readingSchema);
    this.#reading = saved && { ...saved, unread: new Set(saved.unread) };
  }

  /** When the latest read of all last copies ended. Undefined while it is unfinished. */
  get verifiedAt(): number | undefined {
    const reading = this.#reading;
    return reading?.isListed && reading.unread.size === 0 ? reading.evidence.beganAt : undefined;
  }

  /**
   * Has all last copies read, of which there are about `total`, unless an earlier read still
   * counts. It returns early if a node stops responding, and the next call continues.
   * @throws the signal's reason; as the store
   */
  async verify(total: number): Promise<void> {
    const earlier = this.#reading;
    const reading = this.#reading = earlier && await this.#isValid(earlier.evidence)
      ? earlier
      : this.#newReading();
    const onProgress = async (blocks: number): Promise<void> => {
      reading.done += blocks;
      reading.evidence = {
        ...extendEvidence(this.#ports, reading.evidence),
        beganAt: this.#ports.clock.now(),
      };
      this.#show({ done: Math.min(Math.round(reading.done), total), total });
      if (!this.#options.resumes) return;
      const stateOf = () => ({ ...reading, unread: [...reading.unread] });
      await this.#options.checkpoints?.save("last copies", stateOf);
    };
    if (!await this.#sweep(reading, { total, onProgress })) return;
    while (this.verifiedAt === undefined) {
      if (!await this.#fillWindow(reading, onProgress)) return;
      if (!await this.#read(reading.unread, { evidence: () => reading.evidence, onProgress })) {
        return;
      }
    }
  }

  /** Remembers blocks of which some copy is damaged, for checkDamaged(). */
  async noteDamaged(cids: Iterable<Cid>): Promise<void> {
    const { size } = this.#damaged;
    for (const cid of cids) if (this.#damaged.size < damagedMax) this.#damaged.add(cid);
    if (this.#damaged.size === size) return;
    await this.#options.checkpoints?.save("damaged", () => [...this.#damaged]);
  }

  /**
   * Refuses to continue if a file needs a damaged block of which no intact copy is left.
   * `isDelivered` says that the hand-off has nothing more to send, so it waits for no offline node.
   * @returns false if that is not known yet @throws {SkyringError} corrupt; the signal's reason
   */
  async checkDamaged({ isDelivered }: { readonly isDelivered: boolean }): Promise<boolean> {
    const { ring, store, replicasOf, filesWith } = this.#ports;
    const { force, signal, quarantined = [] } = this.#options;
    const unrepaired = quarantined.filter((cid) =>
      store.sizeOf(cid) === undefined && replicasOf(cid) > 0
    );
    const cids = [...new Set([...this.#damaged, ...unrepaired])].sort();
    if (cids.length === 0) return true;
    const others = ring.placement().members.filter(({ id }) => id !== ring.self);
    // An offline member may return with an intact copy.
    if (!isDelivered && !force && usableRemotes(ring).length < others.length) return false;
    // No pass lists a block that this node has quarantined, so its last holders are asked here.
    const dropped = cids.filter((cid) => store.sizeOf(cid) === undefined);
    const evidence = extendEvidence(this.#ports);
    if (!await this.#read(new Set(dropped), { evidence: () => evidence })) return false;
    const query = { lease: false, anyPoint: true, signal };
    const { holders, silent } = await searchHolders(this.#ports, cids, query);
    signal.throwIfAborted();
    const lost = new Set(
      cids.filter((cid, at) => (holders[at]?.length ?? 0) < needOf(cid) && replicasOf(cid) > 0),
    );
    if (lost.size > 0 && silent.length > 0) return false;
    if (lost.size > 0) {
      // Deleting or replacing a file must settle an earlier loss, although its history remains.
      const isCurrentOnly = lost.isDisjointFrom(this.#damaged);
      const found = await filesWith(lost, signal, { isCurrentOnly });
      const isSettled = isCurrentOnly && found.complete && found.filesLost === 0;
      if (!isSettled) throw lossError(found, lost.size);
    }
    for (const cid of dropped) this.#damaged.delete(cid);
    return true;
  }

  /**
   * Without one of the nodes that have responded, a block that had two holders may have only one.
   * A long read is worth waiting some minutes for that node.
   */
  async #isValid(evidence: Evidence): Promise<boolean> {
    const mayBeValid = this.#options.resumes || this.#areOnline(evidence);
    return mayBeValid && await isStillValid(this.#ports, evidence, this.#options);
  }

  #areOnline({ nodes }: Evidence): boolean {
    return nodes.every((id) => this.#ports.ring.isUsable(id));
  }

  #newReading(): Reading {
    const { ring } = this.#ports;
    const [only, other] = ring.placement().members.filter(({ id }) => id !== ring.self);
    const maySweep = this.#options.resumes && only !== undefined && other === undefined;
    return {
      evidence: extendEvidence(this.#ports),
      sweep: maySweep ? { holder: only.id, after: null } : undefined,
      isListed: false,
      unread: new Set(),
      done: 0,
    };
  }

  /**
   * Finishes the sweep, unless the holder ignores its first step, or has too many other blocks.
   * @returns false if the holder has stopped responding
   */
  async #sweep(
    reading: Reading,
    { total, onProgress }: {
      readonly total: number;
      readonly onProgress: (blocks: number) => Promise<void>;
    },
  ): Promise<boolean> {
    const { signal } = this.#options;
    for (let attempt = 1; reading.sweep !== undefined; attempt++) {
      if (attempt > attemptsMax) return false;
      if (attempt > 1) await this.#rest();
      const { holder, after } = reading.sweep;
      const step = await this.#ports.remoteCopies.sweepAfter({ holder, after }, signal);
      await this.noteDamaged(step?.damaged ?? []);
      signal.throwIfAborted();
      if (after === null && (step?.held ?? Infinity) > sweptPerLastCopyMax * total) {
        reading.sweep = undefined;
      } else if (step !== undefined) {
        attempt = 0;
        reading.sweep = step.next === null ? undefined : { holder, after: step.next };
        reading.isListed = step.next === null;
        await onProgress(total * step.read / Math.max(1, step.held));
      }
    }
    return true;
  }

  /** @returns false if a node has stopped responding */
  async #fillWindow(
    reading: Reading,
    onProgress: (blocks: number) => Promise<void>,
  ): Promise<boolean> {
    if (reading.isListed) return true;
    for await (const page of loadHeldPages(this.#ports.store, reading.after)) {
      if (reading.unread.size >= windowBlocks) return true;
      const found = await this.#findLastHolders(page.map(({ cid }) => cid), reading.evidence);
      if (found === undefined) return false;
      for (const cid of found.keys()) reading.unread.add(cid);
      reading.after = page.at(-1)?.cid;
      await onProgress(0);
    }
    reading.isListed = true;
    await onProgress(0);
    return true;
  }

  /** Empties `unread`. @returns false if a node has stopped responding */
  async #read(
    unread: Set<Cid>,
    { evidence, onProgress }: {
      readonly evidence: () => Evidence;
      readonly onProgress?: (blocks: number) => Promise<void>;
    },
  ): Promise<boolean> {
    const { signal } = this.#options;
    for (let attempt = 1; unread.size > 0; attempt++) {
      if (attempt > attemptsMax) return false;
      if (attempt > 1) await this.#rest();
      const { size } = unread;
      const awaited = await this.#findLastHolders([...unread], evidence());
      if (awaited === undefined) return false;
      for (const cid of unread) if (!awaited.has(cid)) unread.delete(cid);
      const holders = new Set(awaited.values().flatMap((some) => some));
      await Promise.all([...holders].map(async (holder) => {
        const cids = [...unread].filter((cid) => awaited.get(cid)?.has(holder));
        for await (const intact of this.#readAt({ holder, cids, signal })) {
          for (const cid of intact) awaited.get(cid)?.delete(holder);
          const verified = intact.filter((cid) => awaited.get(cid)?.size === 0);
          for (const cid of verified) unread.delete(cid);
          await onProgress?.(verified.length);
        }
      }));
      signal.throwIfAborted();
      if (unread.size < size) attempt = 1;
    }
    return true;
  }

  /** Yields the blocks that a holder finds intact, in batches, until it stops responding. */
  async *#readAt(copies: HeldCopies): AsyncGenerator<readonly Cid[]> {
    const { remoteCopies } = this.#ports;
    const cids = await remoteCopies.sortByPosition(copies) ?? [];
    while (cids.length > 0 && !copies.signal.aborted) {
      const intact = await remoteCopies.verifyFirst({ ...copies, cids });
      if (intact.length === 0) return;
      const read = cids.splice(0, intact.length);
      await this.noteDamaged(read.filter((_, at) => !intact[at]));
      yield read.filter((_, at) => intact[at]);
    }
  }

  /**
   * Returns the blocks that have exactly k other holders, with those holders. Returns undefined if
   * a node that may be such a holder does not respond.
   */
  async #findLastHolders(
    cids: readonly Cid[],
    evidence: Evidence,
  ): Promise<Map<Cid, Set<NodeId>> | undefined> {
    const { ring, replicasOf } = this.#ports;
    const { signal } = this.#options;
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      const { holders, silent } = await searchHolders(this.#ports, cids, { lease: false, signal });
      signal.throwIfAborted();
      const found = cids.map((cid, at) =>
        [cid, new Set(holders[at]?.filter((id) => id !== ring.self))] as const
      );
      const isInDoubt = silent.length > 0 &&
        found.some(([cid, { size }]) => size < needOf(cid) && replicasOf(cid) > 0);
      if (!isInDoubt && this.#areOnline(evidence)) {
        return new Map(found.filter(([cid, { size }]) => size === needOf(cid)));
      }
      if (!await this.#isValid(evidence)) break;
      await this.#rest();
    }
    return undefined;
  }

  async #rest(): Promise<void> {
    const { signal, report } = this.#options;
    report?.({ state: "waiting", note: "waiting for other nodes to verify their copies" });
    await this.#ports.clock.sleep(restMs, signal);
  }

  #show(blocks: { readonly done: number; readonly total: number }): void {
    const use = this.#ports.store.use();
    const bytesOf = (count: number) => Math.floor(count / Math.max(1, use.blocks) * use.blockBytes);
    this.#options.report?.({
      state: "running",
      note: "verifying last copies",
      blocks,
      bytes: { done: bytesOf(blocks.done), total: bytesOf(blocks.total) },
    });
  }
}

function lossError({ files, filesLost, complete }: DamagedFiles, blocksLost: number): SkyringError {
  const named = files.slice(0, filesNamed)
    .filter((_, at) => at === 0 || files.slice(0, at + 1).join(", ").length <= namesLengthMax);
  const more = filesLost > named.length ? ` and ${whole(filesLost - named.length)} more` : "";
  const unnamed = complete ? "" : " If you have done that, add --force.";
  const names = filesLost === 0
    ? unnamed
    : ` Damaged files${complete ? "" : " found so far"}: ${named.join(", ")}${more}`;
  const blocks = counted(blocksLost, "block");
  const text = `Cannot leave: no online node has an intact copy of ${blocks}. Nothing was ` +
    "erased. Start any offline nodes. If there are none, upload the damaged files again or " +
    `delete them. Then repeat the command.${names}`;
  return new SkyringError("corrupt", text, { data: { files, filesLost, blocksLost } });
}
