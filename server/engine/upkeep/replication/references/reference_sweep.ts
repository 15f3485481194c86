// The loop that keeps the references up to date. Its work follows what has changed: records that
// the catalog reports, versions whose time is over, slots that moved, and blocks that arrived. A
// slow check of everything runs beside it (reference_check.ts).
//
// A checkpoint saves which state of the catalog the table covers, and which slots are in order. A
// start reads only what differs from it. If another program ran in between, or the table is new,
// all of the catalog is compared and all slots are surveyed.
//
// Invariant: each change of the catalog is in the table, in `changed`, in a `missed` leaf, or in a
// range that the comparison has not reached yet.

import * as v from "valibot";
import { SkyringError, undefinedIf } from "../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { changedFilesMax, slotCount, sweepEveryMs } from "../../../../../shared/base/limits.ts";
import { ProgressMeter } from "../../../../../shared/base/progress_meter.ts";
import { counted } from "../../../../../shared/base/words.ts";
import type { VerifiableStore } from "../../../../../shared/blocks/block_store.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import { treeDepth } from "../../../../../shared/names/fingerprint_tree.ts";
import {
  CoveredRanges,
  leafCount,
  leafOfPoint,
} from "../../../../../shared/upkeep/replication/covered_ranges.ts";
import { checkRestMs } from "../../../../../shared/upkeep/replication/upkeep_rates.ts";
import { parseJsonAs } from "../../../../platform/work/json.ts";
import type { Log } from "../../../../platform/work/log.ts";
import type { StepReport, WorkerOptions } from "../../../../platform/work/workers.ts";
import type { Catalog } from "../../../names/catalog.ts";
import { concernsBlocks } from "./content_walk.ts";
import {
  arrivalsSchema,
  checkPositionSchema,
  checkStart,
  checkStep,
  judgeArrivals,
} from "./reference_check.ts";
import { type FeedPorts, type MarkedEntry, ReferenceFeed } from "./reference_feed.ts";
import { save, unusedNoLaterThan } from "./reference_rows.ts";
import type { References } from "./references.ts";
import type { WantedView } from "./wanted.ts";
import { isPending, type RenamePair, RenamePairs } from "./rename_pairs.ts";

export interface ReferenceSweepOptions extends Omit<FeedPorts, "catalog" | "store"> {
  readonly catalog:
    & FeedPorts["catalog"]
    & Pick<Catalog, "page" | "whenCached" | "onChange" | "cleared">;
  readonly store: VerifiableStore;
  readonly references: References;
  readonly log: Pick<Log, "warn">;
  /** This node's id, and the number of this start. Every release counts its starts. */
  readonly identity: { readonly id: string; readonly boot: number };
  /** Blocks whose bytes were gone at the start. */
  readonly missingAtStart?: number;
  /** How long unused blocks stay, in milliseconds. */
  readonly keepMs: number;
}

const stateSchema = v.object({
  node: v.string(),
  boot: v.number(),
  keepVersionsMs: v.number(),
  ...arrivalsSchema.entries,
  /** Nobody knows which blocks were in use before this time. */
  watchedSince: v.number(),
  /** The slow check, and when its last round began. */
  check: v.nullable(checkPositionSchema),
  checkBeganAt: v.number(),
  isCheckRequested: v.optional(v.boolean()),
});

type State = v.InferOutput<typeof stateSchema>;

interface ChangedRecord extends MarkedEntry {
  readonly pair: RenamePair | undefined;
}

const everyMs = 2_000;
/** The check is paced so slowly that it can take weeks on a large, busy node. */
const checkOverdueMs = 180 * 86_400_000;
/** A request starts an older check again, because its results may be out of date. */
const resumedCheckMsMax = 7 * 86_400_000;
/** Changes wait for others, unless they fill a commit. They wait longer after a `busy` batch. */
const gathering = { ms: 250, busyMs: 1_500, busyRecords: 10 } as const;
const recordsAtOnce = 250;
const rootsAtOnce = 64;
/** New blocks are judged at this interval. By then most of them have their names. */
const arrivalsMs = 60_000;
/** A checkpoint takes 340 KiB. A crash repeats the changes since the last one. */
const checkpointing = {
  changes: 2_000,
  soonestMs: 10_000,
  quietMs: 60_000,
  latestMs: 600_000,
} as const;

/** Runs the loop, and tells how many blocks are missing or surplus. */
export class ReferenceSweep implements WantedView {
  readonly #options: ReferenceSweepOptions;
  readonly #feed: ReferenceFeed;
  readonly #changed = new Map<string, ChangedRecord>();
  readonly #renames = new RenamePairs();
  /** Leaves of the catalog's tree with changes that did not fit. */
  readonly #missed = new Set<number>();
  readonly #waiting: ((isCurrent: boolean) => void)[] = [];
  #wake: () => void = () => undefined;
  #state: State;
  /** undefined when it is not known what the table covers. */
  #covered: CoveredRanges | undefined;
  /** The leaf from which the catalog must still be compared. */
  #comparedTo = 0;
  #cleared = 0;
  /** Whether the comparison began while the catalog was being rebuilt. It then removes nothing. */
  #isPartial = false;
  #known = false;
  #mustRestartCheck = false;
  #hasMoved = false;
  #isDiskResting = false;
  /** Whether the last step found expired versions, so that more may be waiting. */
  #isExpiring = false;
  /** Steps in a row in which the table failed. */
  #faults = 0;
  #failures = 0;
  #unsaved = 0;
  #retriedTo = 0;
  #lastBatch = 0;
  /** The progress of a migration that has not finished. */
  #migration = "";
  /** The progress of the current pass in slot order. */
  #pass: { readonly name: string; readonly meter: ProgressMeter } | undefined;
  #mergedShare = 0;
  /** When each kind of work was last done. */
  readonly #at = { feed: -Infinity, save: -Infinity, arrivals: -Infinity, retry: -Infinity };
  #checkRests = { from: 0, ms: 0 };
  /** The numbers of the last check that was requested, that began, and that ended. */
  readonly #passes = { requested: 0, begun: 0, ended: 0 };

  constructor(options: ReferenceSweepOptions) {
    this.#options = options;
    this.#feed = new ReferenceFeed(options);
    this.#state = this.#newState();
  }

  worker(): WorkerOptions {
    return {
      name: "references",
      needs: ["hasRoster", "isCatalogSynced"],
      everyMs,
      overdueMs: () => checkOverdueMs,
      step: (signal, isDiskResting = false) => this.#step(signal, isDiskResting),
      onStart: (wake) => this.#followCatalog(wake),
    };
  }

  #followCatalog(wake: () => void): void {
    const { catalog, clock } = this.#options;
    this.#wake = wake;
    catalog.onChange((changes) => {
      this.#unsaved += changes.length;
      for (const change of changes.filter(concernsBlocks)) {
        const { entry, mark } = change;
        this.#note({ entry, mark, pair: this.#renames.note(change, clock.now()) });
      }
    });
  }

  /** Saves a checkpoint and closes the table. Call it after the loop has stopped. Never throws. */
  async stop(): Promise<void> {
    const { rows } = this.#options.references;
    if (rows.isOpen) await undefinedIf("unavailable", this.#save());
    await rows.close();
  }

  get known(): boolean {
    return this.#known && this.isFilled;
  }

  /** Whether the table has all records, but for the last changes. */
  get isFilled(): boolean {
    const { references, catalog } = this.#options;
    return references.rows.isOpen && this.#comparedTo === leafCount && !this.#isPartial &&
      this.#cleared === catalog.cleared && !references.rows.isStaging;
  }

  get missing(): number {
    return this.#options.references.missing;
  }

  get surplus(): number {
    return this.#options.references.surplus;
  }

  /** The last check that was requested and has ended. */
  get whole(): { readonly pass: number } {
    return { pass: this.#passes.ended };
  }

  /** How many of the latest steps have failed in a row. */
  get failures(): number {
    return this.#failures;
  }

  /** How many files have inner blocks that no node has given so far. */
  get unknownFiles(): number {
    return this.#feed.unknownFiles;
  }

  /** No block counts as unused since before this time. */
  get watchedSince(): number {
    return this.#state.watchedSince;
  }

  /** As References.replicasOf(). @throws {SkyringError} not_ready until the table is filled */
  sureReplicasOf(cid: Cid): number {
    if (this.isFilled) return this.#options.references.replicasOf(cid);
    const text = "Cannot move blocks yet: this node is still determining which blocks are in use";
    throw new SkyringError("not_ready", text, { retriable: true });
  }

  /**
   * Requests a check of everything, without rests. With `mayResume`, an earlier requested check
   * continues instead, even after a restart. @returns what `whole.pass` is at its end
   */
  request({ mayResume = false } = {}): number {
    this.#wake();
    this.#mustRestartCheck ||= !mayResume;
    return this.#passes.requested = this.#passes.begun + 1;
  }

  /** The owners have changed. */
  rosterChanged(): void {
    this.#known = false;
    this.standInsChanged();
  }

  /** Other members are full or missed now. */
  standInsChanged(): void {
    this.#options.references.ringChanged();
    this.#hasMoved = true;
    this.#wake();
  }

  /** Writes down soon that a block has become missing. */
  wake(): void {
    this.#wake();
  }

  /**
   * Waits until the table has all changes so far, and lists all unused blocks.
   * @returns false when it cannot have them now @throws the signal's reason
   */
  async caughtUp(signal?: AbortSignal): Promise<boolean> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const left = () => reject(signal?.reason);
    signal?.addEventListener("abort", left, { once: true });
    this.#waiting.push(resolve);
    this.#wake();
    return await promise.finally(() => signal?.removeEventListener("abort", left));
  }

  /** Whether the whole catalog is being compared, after which all slots are surveyed. */
  get #isComparingAll(): boolean {
    return this.#covered === undefined && this.#comparedTo < leafCount;
  }

  #note(record: ChangedRecord): void {
    const key = registerKey(record.entry.key);
    if (this.#changed.size < changedFilesMax || this.#changed.has(key)) {
      this.#changed.set(key, record);
    } else this.#missed.add(leafOfPoint(record.mark.point));
    this.#wake();
  }

  async #step(signal: AbortSignal, isDiskResting: boolean): Promise<StepReport> {
    const { references, clock } = this.#options;
    const waiting = this.#waiting.length;
    this.#isDiskResting = isDiskResting && waiting === 0;
    try {
      if (!references.rows.isOpen) await this.#open(signal);
      // The old duties must not outlive changes that are judged under the new ones.
      if (this.#hasMoved) await this.#save();
      const isBusy = await this.#follow(signal, { isAwaited: waiting > 0 });
      references.entered();
      await references.commit(references.takeStatements(), { synced: true });
      if (!isBusy) this.#answer(waiting, this.isFilled);
      const more = await this.#tend(signal, { isBusy }) || isBusy;
      if (this.#isSaveDue()) await this.#save();
      this.#faults = this.#failures = 0;
      if (more) await clock.sleep(0, signal);
      else if (this.#changed.size > 0) {
        await clock.sleep(Math.min(gathering.ms, this.#gatherMs()), signal);
      }
      // A periodic check begins only after the previous one has ended.
      const completedAt = this.known ? this.#state.checkBeganAt : undefined;
      return { more: more || this.#changed.size > 0, progress: this.#progress(), completedAt };
    } catch (error) {
      this.#answer(waiting, false);
      this.#failures++;
      // Tables that were given up are no failure of the loop, if new ones open.
      if (signal.aborted || references.rows.isOpen || ++this.#faults > 2) throw error;
      return { more: true, progress: "rebuilding the reference table" };
    }
  }

  #answer(count: number, isCurrent: boolean): void {
    for (const resolve of this.#waiting.splice(0, count)) resolve(isCurrent);
  }

  async #open(signal: AbortSignal): Promise<void> {
    const { references, identity, log, missingAtStart = 0 } = this.#options;
    this.#known = false;
    this.#comparedTo = 0;
    const fault = await references.rows.open();
    if (fault !== undefined) log.warn("references_rebuilt", { error: fault });
    // An empty table migrates in one step, and only a migrated one can be filled by slot.
    if (!references.rows.isMigrated && references.rows.lastRoot() === 0) {
      await this.#migrate(signal);
    }
    const saved = parseJsonAs(stateSchema, references.rows.saved("state"));
    const isOurs = saved?.node === identity.id &&
      [identity.boot - 1, identity.boot].includes(saved.boot);
    const ranges = isOurs ? references.rows.saved("ranges") : undefined;
    this.#covered = ranges && new CoveredRanges(ranges);
    this.#state = isOurs ? { ...saved, boot: identity.boot } : this.#newState();
    if (saved) this.#state.keepVersionsMs = saved.keepVersionsMs;
    references.load({ isTrusted: isOurs && missingAtStart === 0 });
    this.#feed.load();
    // A node starts again when its clock is set far back.
    const now = this.#options.clock.now();
    this.#state.watchedSince = Math.min(this.#state.watchedSince, now);
    await references.commit([unusedNoLaterThan(now)]);
    await this.#save();
  }

  #newState(): State {
    const { identity: { id: node, boot }, retention, clock } = this.#options;
    const keepVersionsMs = retention.periodMs();
    const times = { watchedSince: clock.now(), checkBeganAt: clock.now() };
    return { node, boot, keepVersionsMs, judgedTo: null, check: null, ...times };
  }

  /** One step of the work that changes have caused. @returns whether more of it waits */
  async #follow(signal: AbortSignal, { isAwaited }: { isAwaited: boolean }): Promise<boolean> {
    const { references, catalog, clock, trustedNow, retention, keepMs } = this.#options;
    // Versions that this node dropped under a shorter retention may count again.
    if (this.#state.keepVersionsMs < retention.periodMs()) this.request();
    this.#state.keepVersionsMs = retention.periodMs();
    if (this.#cleared !== catalog.cleared || this.#isPartial !== catalog.rebuilding) {
      // The table keeps what it has, and is compared with all of the catalog when that is whole.
      [this.#cleared, this.#isPartial] = [catalog.cleared, catalog.rebuilding];
      [this.#comparedTo, this.#covered, this.#known] = [0, undefined, false];
      // Changes that wait may be of records that are gone.
      for (const { mark } of this.#changed.values()) this.#missed.add(leafOfPoint(mark.point));
      this.#changed.clear();
      references.doubtAll();
      await this.#save();
    }
    const isBehind = await this.#enterChanged(signal, { isAwaited });
    // The first comparison covers these leaves with one commit for hundreds, instead of one each.
    if (this.#comparedTo === 0) this.#missed.clear();
    if (await this.#compareMissed(signal)) return true;
    if (this.#comparedTo < leafCount) {
      const how = { signal, covered: this.#covered, mayStage: this.#isComparingAll };
      this.#comparedTo = await this.#feed.compareFrom(this.#comparedTo, how);
      this.#unsaved++;
      return true;
    }
    if (references.rows.isStaging) {
      await this.#mergeStaged();
      return true;
    }
    if (references.staleSlots > 0) {
      await references.surveyStale(signal);
      this.#unsaved++;
      return true;
    }
    if (!this.isFilled) return isBehind;
    const [{ rows }, replacedBy] = [references, retention.trustedCutoff(trustedNow())];
    const expired = this.#isDiskResting && !this.#isExpiring
      ? []
      : await rows.whenCached(() => rows.rootsReplacedBy(replacedBy, rootsAtOnce));
    this.#isExpiring = expired.length > 0;
    if (expired.length > 0) await this.#feed.renew(expired, signal);
    if (!this.#known && references.staleSlots === 0) {
      this.#known = true;
      await this.#save();
    }
    if (isAwaited || this.#since("arrivals") >= Math.min(arrivalsMs, keepMs / 4)) {
      if (this.#state.backlog) this.#unsaved ||= 1;
      if (await judgeArrivals(this.#options, this.#state)) return true;
      this.#at.arrivals = clock.now();
    }
    return isBehind || expired.length > 0;
  }

  async #mergeStaged(): Promise<void> {
    const { references } = this.#options;
    // Only a survey judges the staged blocks, so it must follow even after a crash.
    if (references.staleSlots < slotCount) {
      references.doubtAll();
      await this.#save();
    }
    this.#mergedShare = await references.mergeStaged();
  }

  /** @returns whether changes had to wait because there were too many */
  async #enterChanged(signal: AbortSignal, { isAwaited }: { isAwaited: boolean }) {
    const { size } = this.#changed;
    if (size === 0 || !isAwaited && size < recordsAtOnce && this.#gatherMs() > 0) {
      return false;
    }
    const now = this.#options.clock.now();
    const ready = this.#changed.entries().filter(([, { pair }]) =>
      isAwaited || !isPending(pair, now)
    );
    const batch = new Map<string, ChangedRecord>();
    for (const [key, { pair }] of ready) {
      for (const one of [key, pair?.from ?? key, pair?.to ?? key]) {
        const record = this.#changed.get(one);
        if (record !== undefined) batch.set(one, record);
      }
      if (batch.size >= recordsAtOnce) break;
    }
    this.#at.feed = now;
    this.#lastBatch = batch.size;
    await this.#feed.enter([...batch.values()], { signal, mayStage: this.#isComparingAll });
    for (const [key, record] of batch) {
      if (this.#changed.get(key) === record) this.#changed.delete(key);
    }
    return size > batch.size && batch.size >= recordsAtOnce;
  }

  async #compareMissed(signal: AbortSignal): Promise<boolean> {
    const leaves = [...this.#missed.values().take(rootsAtOnce)];
    for (const index of leaves) {
      this.#missed.delete(index);
      await this.#feed.compare({ depth: treeDepth, index }, { signal }).catch((error) => {
        this.#missed.add(index);
        throw error;
      });
    }
    return leaves.length > 0;
  }

  /** One step of the work that no change has caused. @returns whether more of it is due */
  async #tend(signal: AbortSignal, { isBusy }: { isBusy: boolean }): Promise<boolean> {
    const { references, clock } = this.#options;
    if (!references.rows.isStaging && await references.refill(signal)) return true;
    if (this.#feed.unknownFiles > 0 && this.#since("retry") >= everyMs) {
      const { rows } = references;
      const roots = await rows.whenCached(() => rows.partialRoots(this.#retriedTo, rootsAtOnce));
      await this.#feed.renew(roots, signal);
      this.#retriedTo = roots[rootsAtOnce - 1]?.root ?? 0;
      if (this.#retriedTo > 0) return true;
      this.#at.retry = clock.now();
    }
    const isMigrating = !isBusy && await this.#migrate(signal);
    return this.known && await this.#check(signal, { isBusy }) || isMigrating;
  }

  /** Runs one step of the migration. @returns whether more steps are due */
  async #migrate(signal: AbortSignal): Promise<boolean> {
    const { references: { rows }, clock } = this.#options;
    if (rows.isMigrated) return false;
    const began = clock.now();
    const share = await rows.migrate();
    this.#migration = share === undefined
      ? ", migration waiting for free disk space"
      : `, ${Math.floor(100 * share)} % migrated`;
    if (share === undefined || rows.isMigrated) return false;
    // Requests get half of the disk's time.
    await clock.sleep(Math.min(everyMs, Math.abs(clock.now() - began)), signal);
    return true;
  }

  async #check(signal: AbortSignal, { isBusy }: { isBusy: boolean }): Promise<boolean> {
    const { clock } = this.#options;
    const [state, passes, began] = [this.#state, this.#passes, clock.now()];
    const isDue = state.check === null && !this.#isDiskResting &&
      Math.abs(began - state.checkBeganAt) >= sweepEveryMs;
    if (isDue || passes.requested > passes.begun) {
      const isRecent = Math.abs(began - state.checkBeganAt) < resumedCheckMsMax;
      if (state.check === null || !state.isCheckRequested || !isRecent || this.#mustRestartCheck) {
        state.check = checkStart;
        state.checkBeganAt = began;
      }
      state.isCheckRequested = passes.requested > passes.begun;
      passes.begun = passes.requested;
      this.#mustRestartCheck = false;
    }
    const isUrgent = passes.begun > passes.ended;
    if (isUrgent) state.check ??= checkStart; // the table was replaced meanwhile
    const rests = isBusy || Math.abs(began - this.#checkRests.from) < this.#checkRests.ms;
    if (state.check === null || rests && !isUrgent) return false;
    state.check = await checkStep(
      { ...this.#options, feed: this.#feed },
      { at: state.check, signal },
    );
    const ms = isUrgent ? 0 : checkRestMs(clock.now() - began, this.#isDiskResting);
    this.#checkRests = { from: clock.now(), ms };
    // The background check of all block references pauses between its steps. On an idle node, sleep
    // through a short pause here instead of waiting for the worker's next tick. One step per tick
    // would make the check last for hours, and the disk could not spin down meanwhile.
    if (this.#isDiskResting && ms < everyMs) await clock.sleep(ms + 1, signal);
    this.#unsaved ||= 1;
    if (state.check === null) passes.ended = passes.begun;
    return true;
  }

  #since(work: "feed" | "save" | "arrivals" | "retry"): number {
    return Math.abs(this.#options.clock.now() - this.#at[work]);
  }

  /** How much longer changes wait for others. */
  #gatherMs(): number {
    const ms = this.#lastBatch < gathering.busyRecords ? gathering.ms : gathering.busyMs;
    return Math.max(0, ms - this.#since("feed"));
  }

  #isSaveDue(): boolean {
    const { changes, soonestMs, quietMs, latestMs } = checkpointing;
    // Once changes have stopped, save the checkpoint soon, before the idle disk spins down.
    const isLast = this.#state.check === null && this.#since("feed") >= quietMs;
    const waitMs = this.#unsaved >= changes ? soonestMs : isLast ? quietMs : latestMs;
    return this.#unsaved > 0 && this.#since("save") >= waitMs;
  }

  async #save(): Promise<void> {
    const { references, catalog, clock } = this.#options;
    if (this.isFilled && !catalog.rebuilding) {
      const changed = this.#changed.values().map(({ mark }) => leafOfPoint(mark.point));
      (this.#covered ??= new CoveredRanges()).adopt(
        catalog,
        new Set([...changed, ...this.#missed]),
      );
    }
    [this.#unsaved, this.#hasMoved, this.#at.save] = [0, false, clock.now()];
    await references.commit([
      ...references.checkpoint(),
      save("ranges", this.#covered?.toBytes()),
      save("state", new TextEncoder().encode(JSON.stringify(this.#state))),
    ], { synced: true });
  }

  #describePass(name: string, share: number): string {
    if (this.#pass?.name !== name) {
      this.#pass = { name, meter: new ProgressMeter(() => this.#options.clock.now()) };
    }
    return `${name} (${this.#pass.meter.describe(share)})`;
  }

  #describeCheck(): string {
    const { check, backlog } = this.#state;
    if (check?.phase === "checksums" || check?.phase === "slots") {
      return `, ${this.#describePass(`checking ${check.phase}`, check.from / slotCount)}`;
    }
    this.#pass = undefined;
    if (check !== null) return `, checking ${check.phase}`;
    return backlog ? ", checking for unused blocks" : "";
  }

  #progress(): string {
    const { references, catalog } = this.#options;
    const { unknownFiles, corrected } = this.#feed;
    const percent = Math.floor(100 * this.#comparedTo / leafCount);
    const state = catalog.rebuilding
      ? "waiting until the file catalog is rebuilt"
      : percent < 100
      ? `${percent} % of the records compared`
      : references.rows.isStaging
      ? this.#describePass("sorting the references", this.#mergedShare)
      : references.staleSlots > 0
      ? `${counted(references.staleSlots, "ring slot")} to read`
      : `up to date${this.#describeCheck()}`;
    return state + (references.rows.isMigrated ? "" : this.#migration) +
      (unknownFiles === 0 ? "" : `, ${counted(unknownFiles, "file")} unknown`) +
      (corrected === 0 ? "" : `, ${counted(corrected, "reference")} corrected`);
  }
}
