// Keeps the catalogs of a pool equal. A node tells all members its new entries (catalog_news.ts).
// Every few seconds it also compares its whole catalog with another one. Without differences this
// costs one small message.
//
//   local change -> news, by notice or gossip -> others: merge
//   worker       -> compare with one peer -> fetch, copy pages, or tell the peer what it lacks

import { backoffMs } from "../../../shared/base/backoff.ts";
import { counted } from "../../../shared/base/words.ts";
import type { Lineage, NodeId } from "../../../shared/base/ids.ts";
import {
  catalogPageEntriesMax,
  catalogStaleMsMax,
  freshCatalogMs,
  tombstoneRestMs,
} from "../../../shared/base/limits.ts";
import { hasCode, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { Prng } from "../../../shared/base/prng.ts";
import { comparedNoteMs, planRenewal } from "../../../shared/names/catalog_age.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { sameFingerprint } from "../../../shared/names/fingerprint_tree.ts";
import type { OfferedValue } from "../../../shared/cluster/consensus/offer.ts";
import type { RecordKey } from "../../../shared/cluster/consensus/value.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import { answerClaims } from "../../../shared/names/reconcile.ts";
import {
  type CatalogReply,
  type CatalogRequest,
  decodeCatalogRequest,
  encodeCatalogReply,
  withinPage,
} from "../../../shared/names/catalog_message.ts";
import {
  putCatalogLineage,
  putComparedAt,
  putRenewal,
  readCatalogLineage,
  readComparedAt,
  readRenewal,
  type Renewal,
} from "./catalog_table.ts";
import type { Database } from "../../platform/disk/database.ts";
import {
  CatalogComparison,
  type CatalogComparisonOptions,
  isOtherLineage,
} from "./catalog_comparison.ts";
import { type CatalogGossip, CatalogNews, newsQueueMax } from "./catalog_news.ts";
import type { StepReport, WorkerOptions } from "../../platform/work/workers.ts";
import { type CatalogRecovery, stillRecovering } from "./catalog_recovery.ts";

export interface CatalogSyncOptions extends CatalogComparisonOptions {
  readonly database: Database;
  readonly gossip: CatalogGossip;
  readonly prng: Prng;
  readonly now: () => number;
  /** Other members that are connected and seem alive. */
  readonly peers: () => readonly NodeId[];
  /** Adds the changes of these members to the catalog. It throws if some may be missing. */
  readonly settle: (makers: readonly NodeId[]) => Promise<void>;
  /** What this node still offers from an ended pool. */
  readonly offered: (key: RecordKey) => OfferedValue | undefined;
  /** Other members that seem alive, connected or not. */
  readonly living: () => readonly NodeId[];
  /** Other members that are not known to be dead or stopped. */
  readonly expected: () => readonly NodeId[];
  /** Whether this node is a member and reaches a majority of the council. */
  readonly inTouch: () => boolean;
  /** Whether the present chain has this lineage, or left it by force: its copies stay valid. */
  readonly isOurs: (lineage: Lineage) => boolean;
  /** Whether this node is the only member. */
  readonly alone: () => boolean;
  /** Whether this node is the only voter of every name, as the elder of two nodes is. */
  readonly votesAlone: () => boolean;
  readonly nameOf: (node: NodeId) => string;
  readonly isDistant?: (node: NodeId) => boolean;
  readonly recovery?: Pick<CatalogRecovery, "isComplete" | "hasAttempted" | "completesWithin">;
}

const everyMs = 5_000;
/** A node is not ready before its first comparison, so it repeats that one sooner. */
const firstComparison = { firstMs: 50, maxMs: everyMs };
const silentPeerCodes = ["busy", "timeout", "unavailable", "unreachable"] as const;
/**
 * How many key ranges of the catalog's hash tree each sync step checks against the database. At
 * this rate, the check ends about 5 minutes after startup, and an idle disk can then spin down.
 */
const auditedRangesPerStep = 64;
/** How often an unchanged catalog is compared with a distant peer's: rarely, to save traffic. */
const distantEveryMs = 30_000;
/**
 * How often a busy node saves the time of its last catalog sync. After an outage, that time shows
 * whether the catalog is outdated (rule T4 in shared/cluster/consensus/CONSENSUS.md).
 */
const busyNoteMs = 600_000;
/**
 * How long a pool's first node checks logins without having compared catalogs with a newly joined
 * node. It is short because a node restored from an old backup may wrongly believe it was alone.
 */
const firstJoinMs = 60_000;

/** Keeps one catalog equal to those of the other members. */
export class CatalogSync {
  readonly #options: CatalogSyncOptions;
  readonly #comparison: CatalogComparison;
  readonly #news: CatalogNews;
  /** Entries from gossip that wait for their commit. */
  #heard = 0;
  #synced = false;
  #verifiedAt = 0;
  /** When this node was last the pool's only member. Emptying the catalog resets it. */
  #aloneAt = -Infinity;
  /** Whether the catalog serves requests without a comparison, because only this node votes. */
  #standsAlone = false;
  #lastMark = "";
  /** For each peer, when a comparison with its catalog last found nothing new. */
  readonly #equalAt = new Map<NodeId, number>();
  readonly #startedAt: number;
  /** The lineage that the catalog must change to, and the change that is running. */
  #following: Lineage | undefined;
  #change: Promise<void> | undefined;
  #suggested: NodeId | undefined;
  /** The lineage of the catalog's entries. Each operation on a register asks for it. */
  #copied: Lineage | undefined;
  #renewal: Renewal | undefined;
  #wake: () => void = () => undefined;
  /** How often the first comparison was repeated since a peer or a roster arrived. */
  #earlyRetries = 0;
  #earlyTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: CatalogSyncOptions) {
    const { catalog, channel } = options;
    this.#options = options;
    this.#startedAt = options.now();
    this.#copied = readCatalogLineage(options.database);
    this.#renewal = readRenewal(options.database);
    this.#comparison = new CatalogComparison({ catalog, channel, lineage: () => this.#lineage() });
    this.#news = new CatalogNews({ ...options, lineage: () => this.#lineage() });
    // After a long stop, the last deletions expire before they have reached every catalog.
    catalog.keepTombstonesWhile(() => this.isOld() || this.#wasRenewedWithin(tombstoneRestMs));
  }

  /** Begins to answer other nodes. */
  async start(): Promise<void> {
    const { channel, gossip } = this.#options;
    await this.#noteAlone();
    channel.handle((from, bytes) => this.#answer(from, bytes));
    // Catalog.failures counts a failed merge, and a comparison brings its entries.
    gossip.handle((bytes) => void this.#hearNews(bytes).catch(() => undefined));
  }

  /** The worker that compares. Start it after start(). */
  worker(): WorkerOptions {
    const step = async (signal: AbortSignal): Promise<StepReport> => {
      try {
        // A node that missed a change seems idle, so it must not compare less often.
        return { ...await this.#step(signal), restMs: everyMs };
      } finally {
        if (!this.isCompared && !signal.aborted) this.#retryEarly();
      }
    };
    return { name: "catalog sync", needs: [], everyMs, step, onStart: (wake) => this.#wake = wake };
  }

  #retryEarly(): void {
    clearTimeout(this.#earlyTimer);
    const delayMs = backoffMs(this.#earlyRetries++, firstComparison);
    // The timer also cuts short the worker's own delay after errors, which grows to a minute.
    this.#earlyTimer = setTimeout(this.#wake, delayMs);
  }

  /**
   * Puts an outdated catalog back into use, after emptying it if necessary (catalog_age.ts).
   * @returns whether this node may compare its catalog now
   */
  async renewOld(signal: AbortSignal): Promise<boolean> {
    const { database, living, inTouch, now } = this.#options;
    if (!this.isOld()) return true;
    const own = readComparedAt(database) ?? 0;
    const asked = living().map((peer) => this.#comparison.ageOf(peer, signal));
    const answers = await Promise.allSettled(asked);
    const others = answers.map((one) => one.status === "fulfilled" ? one.value : undefined);
    const plan = planRenewal(own, { others, hasQuorum: inTouch() });
    if (plan.action === "wait") return false;
    if (plan.action === "empty") await this.#emptyCatalog();
    const renewal = { at: now(), stoppedAt: plan.action === "keep" ? plan.stoppedAt : null };
    this.#renewal = renewal;
    await database.write([putComparedAt(renewal.at), putRenewal(renewal)]);
    return true;
  }

  /**
   * Ends a rebuild after a whole comparison. Only a node that has left the roster may call this:
   * a member's registers may have records that no catalog has (record_sweep.ts).
   */
  async endRebuild(): Promise<void> {
    const { catalog } = this.#options;
    if (catalog.rebuilding && this.#synced) await catalog.rebuilt(catalog.cleared);
  }

  #wasRenewedWithin(ms: number): boolean {
    return Math.abs(this.#options.now() - (this.#renewal?.at ?? Infinity)) < ms;
  }

  /** Whether the catalog's entries were decided in the present chain. */
  isOurs(): boolean {
    return this.#copied !== undefined && this.#options.isOurs(this.#copied);
  }

  /** Whether they may be too old. Then no other node gets them, and nothing relies on them. */
  isOld(comparedAt = readComparedAt(this.#options.database)): boolean {
    return comparedAt !== undefined && this.#options.now() - comparedAt > catalogStaleMsMax;
  }

  /** Whether a whole comparison has ended since the start, or none is needed. */
  get isCompared(): boolean {
    return this.#synced || this.#options.alone();
  }

  /** Whether the catalog has synced with a peer since startup, and any crash recovery was tried. */
  get synced(): boolean {
    return this.isCompared && (this.#options.recovery?.hasAttempted ?? true);
  }

  /** Whether the catalog needs nothing from a peer before its crash recovery. */
  get mayRecover(): boolean {
    return this.isCompared || this.#standsAlone;
  }

  /** Whether the catalog is good enough to serve requests. Maintenance waits for `synced`. */
  get canServe(): boolean {
    return this.mayRecover && (this.#options.recovery?.hasAttempted ?? true);
  }

  /**
   * Whether the catalog is recent enough to check logins and keys. That normally takes a comparison
   * with a peer, but a node that was the only member until just now already has all accounts.
   */
  get canAuthenticate(): boolean {
    if (this.canServe) return true;
    const { now, recovery } = this.#options;
    return Math.abs(now() - this.#aloneAt) < firstJoinMs && (recovery?.hasAttempted ?? true);
  }

  /** When the last complete comparison with a quorum in reach began; 0 if there was none. */
  get verifiedAt(): number {
    const { alone, now, catalog } = this.#options;
    if (!this.synced || catalog.rebuilding) return 0;
    return alone() ? now() : this.#verifiedAt;
  }

  /** Compares soon, since peers came or the lineage changed. */
  wake(): void {
    this.#equalAt.clear();
    this.#earlyRetries = 0;
    this.#wake();
  }

  /**
   * Takes the present roster. If its lineage is another one, the catalog is emptied. Until that is
   * done, this node neither asks nor answers. After an error the next turn tries again.
   */
  async follow(roster: Pick<Roster, "lineage">): Promise<void> {
    if (this.#following === undefined && this.#copied === roster.lineage) {
      // A pool's first node needs a comparison as soon as it has other members.
      if (!this.isCompared) this.wake();
      return;
    }
    this.#following = roster.lineage;
    await this.#finishFollowing();
  }

  /** Changes the lineage, one change at a time, until it is that of the latest roster. */
  async #finishFollowing(): Promise<void> {
    while (this.#following !== undefined) {
      this.#change ??= this.#changeLineage(this.#following).finally(() => this.#change = undefined);
      await this.#change;
    }
  }

  async #changeLineage(lineage: Lineage): Promise<void> {
    const { database, isOurs } = this.#options;
    const before = this.#copied;
    if (before !== lineage) {
      if (before !== undefined && !isOurs(before)) await this.#emptyCatalog();
      await database.write([putCatalogLineage(lineage)]);
      this.#copied = lineage;
    }
    if (this.#following === lineage) this.#following = undefined;
    this.wake();
  }

  async #emptyCatalog(): Promise<void> {
    this.#synced = false;
    this.#standsAlone = false;
    this.#aloneAt = -Infinity;
    await this.#options.catalog.clear();
  }

  #lineage(): Lineage | undefined {
    return this.#following === undefined ? this.#options.lineage() : undefined;
  }

  /** Sends entries to all others that were decided through this node. */
  announce(entries: readonly CatalogEntry[]): void {
    this.#news.add(entries);
  }

  /** Ends the timers: news leave at once from now on. The worker table ends the loop. */
  stop(): void {
    clearTimeout(this.#earlyTimer);
    this.#news.stop();
  }

  /** Takes news that came by gossip, which has no limit for work under way. */
  async #hearNews(bytes: Uint8Array): Promise<void> {
    const { lineage, request } = decodeCatalogRequest(bytes) ?? {};
    if (request?.kind !== "news" || lineage !== this.#lineage() || this.isOld()) return;
    if (this.#heard + request.entries.length > newsQueueMax) return;
    this.#heard += request.entries.length;
    try {
      await this.#mergeNews(request.entries);
    } finally {
      this.#heard -= request.entries.length;
    }
  }

  /**
   * Skips old entries of unlisted files, because a suspended node may later announce a file whose
   * tombstone has since expired. If they are still valid, the next comparison fetches them.
   */
  async #mergeNews(entries: readonly CatalogEntry[]): Promise<void> {
    const { catalog, now } = this.#options;
    const oldestMs = now() - catalogStaleMsMax;
    const isOld = ({ value }: CatalogEntry): boolean => value.stamp[0] < oldestMs;
    if (entries.some(isOld)) await catalog.preload(entries.map(({ key }) => key));
    await catalog.merge(entries.filter((one) => !isOld(one) || catalog.get(one.key) !== undefined));
  }

  /** Handles a digest: fetches the named entries that this node lacks. */
  #hear(from: NodeId, bytes: Uint8Array): void {
    const envelope = decodeCatalogRequest(bytes);
    if (envelope === undefined || envelope.lineage !== this.#lineage()) return;
    if (envelope.request.kind !== "digest") return;
    const { marks, all } = envelope.request;
    const { catalog } = this.#options;
    // After a failure, a comparison follows and reports its own error.
    catalog.missing(marks).then(async (missing) => {
      if (missing.length > 0) await this.#comparison.fetch(from, missing, undefined);
      else if (!sameFingerprint(all, catalog.fingerprint({ depth: 0, index: 0 }))) {
        this.#suggested = from; // compared at the next turn, since more digests may be on their way
      }
    }).catch(() => this.#suggest(from));
  }

  #suggest(peer: NodeId): void {
    this.#suggested = peer;
    this.#wake();
  }

  async #answer(from: NodeId, bytes: Uint8Array): Promise<Uint8Array | undefined> {
    const envelope = decodeCatalogRequest(bytes);
    if (envelope === undefined) return undefined;
    const { request } = envelope;
    // Offers exist before this node is in the new roster, or follows it. But a node that does not
    // know yet that its pool has ended still has all names in its registers.
    if (request.kind === "offered") {
      const own = this.#options.lineage() ?? envelope.lineage;
      return encodeCatalogReply(
        own === envelope.lineage
          ? { kind: "left", latest: this.#options.offered(request.key) }
          : { kind: "refused", lineage: own },
      );
    }
    const lineage = this.#lineage() ?? null;
    if (envelope.lineage !== lineage) return encodeCatalogReply({ kind: "refused", lineage });
    const at = readComparedAt(this.#options.database);
    // Entries that may be too old are given to nobody.
    if (this.isOld(at)) return encodeCatalogReply({ kind: "old", at: at ?? 0 });
    if (request.kind === "digest") {
      this.#hear(from, bytes);
      return undefined;
    }
    const asksForAge = request.kind === "compare" && request.claims.length === 0;
    if (asksForAge && (!at || this.#options.catalog.rebuilding)) {
      return encodeCatalogReply({ kind: "old", at: 0 });
    }
    // The second half of the wait lets a returning member get the tombstones before they expire.
    const stoppedAt = this.#renewal?.stoppedAt;
    if (asksForAge && stoppedAt && this.#wasRenewedWithin(tombstoneRestMs / 2)) {
      const { mark } = this.#options.catalog;
      return encodeCatalogReply({ kind: "answers", answers: [], mark, changes: [], stoppedAt });
    }
    if (request.kind === "news") {
      await this.#mergeNews(request.entries);
      return undefined;
    }
    const { recovery } = this.#options;
    const isForListing = request.kind === "settle" || request.kind === "compare" && request.since;
    if (isForListing && recovery?.isComplete === false) {
      if (!await recovery.completesWithin(freshCatalogMs)) throw stillRecovering();
    }
    if (request.kind === "keep") await this.#options.catalog.keep([request.entry]);
    if (request.kind === "settle") await this.#options.settle(request.makers);
    const page = this.#changesFor(request);
    if (page === undefined && !continuesComparison(request)) await this.#options.catalog.settled();
    return encodeCatalogReply(
      page ?? this.#changesFor(request) ??
        await this.#options.catalog.whenCached(() => this.#reply(request)),
    );
  }

  #changesFor(request: CatalogRequest): CatalogReply | undefined {
    const since = request.kind === "compare" ? request.since : undefined;
    const page = since && this.#options.catalog.since(since);
    return page && { kind: "answers", answers: [], ...page };
  }

  #reply(request: Exclude<CatalogRequest, { kind: "digest" | "offered" | "news" }>): CatalogReply {
    const { catalog } = this.#options;
    switch (request.kind) {
      case "keep":
      case "settle":
        return { kind: "done" };
      case "compare": {
        const answers = answerClaims(catalog, request.claims);
        // While crash recovery is restoring lost catalog changes, reply with `more: true`. The peer
        // then sends a follow-up request for changes, which waits for the recovery.
        const rest = this.#options.recovery?.isComplete === false && { changes: [], more: true };
        return { kind: "answers", answers, mark: catalog.mark, ...rest };
      }
      case "fetch":
        return { kind: "entries", entries: withinPage(catalog.marked(request.marks)) };
      case "copy": {
        const limit = catalogPageEntriesMax;
        const found = catalog.page({ after: request.after, limit });
        const entries = withinPage(found);
        const more = entries.length < found.length || found.length === limit;
        return { kind: "page", entries, more };
      }
    }
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { catalog, peers, prng, now } = this.#options;
    await this.#finishFollowing();
    await this.#noteAlone();
    // A machine may sleep for weeks during a step. What it has then is as old as the step's start.
    const beganAt = now();
    if (!await this.renewOld(signal)) {
      return {
        more: false,
        progress:
          "waiting: this node's file catalog is outdated, and most nodes are not responding",
      };
    }
    if (now() - this.#startedAt >= tombstoneRestMs) await catalog.dropOldTombstones();
    await catalog.audit(this.#synced ? auditedRangesPerStep : 1);
    const suggested = this.#suggested;
    this.#suggested = undefined;
    const usable = peers();
    const order = prng.shuffle(usable.filter((peer) => peer === suggested || this.#isDue(peer)));
    if (order.length === 0 && usable.length > 0) return { more: false, progress: "up to date" };
    order.sort((one, other) => Number(other === suggested) - Number(one === suggested));
    const { era } = catalog;
    const compared = await this.#compareWithAny(order, signal);
    if (era !== catalog.era) {
      return { more: true, progress: "restarting: the file catalog was reset" };
    }
    if (compared === undefined) {
      this.#standsAlone ||= this.#needsNoPeer();
      const reason = `no peer is ready to synchronize the file catalog (tried ${order.length})`;
      return { more: false, progress: `waiting: ${reason}` };
    }
    const { peer, took } = compared;
    this.#synced = true;
    if (this.#options.inTouch()) this.#verifiedAt = beganAt;
    if (took === 0) this.#equalAt.set(peer, now());
    const noteMs = `${catalog.mark}` === this.#lastMark ? comparedNoteMs : busyNoteMs;
    this.#lastMark = `${catalog.mark}`;
    // Members that are cut off from the council may all lack the same deletions.
    if (this.#options.inTouch()) await this.#noteCompared(beganAt, noteMs);
    const name = this.#options.nameOf(peer);
    return { more: false, progress: `compared with ${name}, ${counted(took, "entry")} received` };
  }

  /**
   * Nothing is decided without the only voter, so no peer can know a revocation that it lacks. A
   * running peer is still compared first, since it would notice a restored data folder.
   */
  #needsNoPeer(): boolean {
    const { votesAlone, inTouch, expected, catalog } = this.#options;
    return votesAlone() && inTouch() && expected().length === 0 && !catalog.rebuilding;
  }

  /**
   * Compares with the first of these peers that is ready. The catalog of a peer that has just
   * joined may still be empty, so a node that is not synced yet relies on it only if no other
   * member can have more. @returns undefined if no comparison was enough
   */
  async #compareWithAny(
    peers: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<{ readonly peer: NodeId; readonly took: number } | undefined> {
    const { catalog, expected } = this.#options;
    const { era } = catalog;
    const exhausted = new Set<NodeId>();
    let last;
    for (const peer of peers) {
      const isEnough = this.#synced || expected().every((id) => id === peer || exhausted.has(id));
      const state = isEnough ? "complete" : await this.#ifReady(this.#askState(peer, signal));
      if (state === "foreign") exhausted.add(peer);
      if (state === "foreign" || state === undefined) continue;
      const took = await this.#ifReady(this.compareWith(peer, signal));
      if (era !== catalog.era) return undefined;
      if (took === undefined) continue;
      last = { peer, took };
      if (state === "complete") return last;
      exhausted.add(peer);
    }
    return expected().every((id) => exhausted.has(id)) ? last : undefined;
  }

  /** Asks what a peer's catalog has of this lineage; "foreign" means nothing. */
  async #askState(peer: NodeId, signal: AbortSignal): Promise<"complete" | "partial" | "foreign"> {
    const age = await undefinedIf(isOtherLineage, this.#comparison.ageOf(peer, signal));
    if (age === undefined) return "foreign";
    return age.comparedAt > 0 ? "complete" : "partial";
  }

  #isDue(peer: NodeId): boolean {
    const { isDistant, now } = this.#options;
    if (!this.#synced || !isDistant?.(peer)) return true;
    return Math.abs(now() - (this.#equalAt.get(peer) ?? 0)) >= distantEveryMs;
  }

  /**
   * Awaits a request to a peer. One that does not know our lineage yet, since it is joining, is no
   * failure. Neither is a busy or unreachable one during the quick retries at startup.
   * @returns undefined when the peer is not ready
   */
  #ifReady<Result>(request: Promise<Result>): Promise<Result | undefined> {
    const isEarly = !this.#synced && backoffMs(this.#earlyRetries, firstComparison) < everyMs;
    const isExpected = (error: unknown): boolean =>
      hasCode(error, "not_ready") || isEarly && hasCode(error, ...silentPeerCodes);
    return undefinedIf(isExpected, request);
  }

  /** Asks a peer to look for changes of members that do not answer. @throws as compareWith() */
  settleAt(peer: NodeId, makers: readonly NodeId[], signal: AbortSignal): Promise<void> {
    return this.#comparison.settle(peer, makers, signal);
  }

  /** What a peer still offers from an ended pool. @throws as compareWith() */
  offeredBy(
    peer: NodeId,
    key: RecordKey,
    signal: AbortSignal,
  ): Promise<OfferedValue | undefined> {
    return this.#comparison.offered(peer, key, signal);
  }

  /**
   * One whole comparison: see CatalogComparison.run(). Waiting news leave first. Otherwise the peer
   * would seem to lack them, and finding out takes several round trips. @returns entries taken
   */
  compareWith(peer: NodeId, signal: AbortSignal | undefined): Promise<number> {
    this.#news.send();
    return this.#comparison.run(peer, signal);
  }

  /** Resolves when a peer answers, however busy its catalog is. @throws as compareWith() */
  async ping(peer: NodeId, signal: AbortSignal): Promise<void> {
    await this.#comparison.ageOf(peer, signal);
  }

  /** Takes what the peer's catalog got since the last comparison. @throws as compareWith() */
  async catchUp(peer: NodeId, signal: AbortSignal): Promise<number> {
    // The peer no longer has the tombstones that an outdated catalog lacks.
    if (this.isOld()) {
      this.#wake();
      const message = "Cannot update the file catalog: this node's copy is outdated";
      throw new SkyringError("not_ready", message, { retriable: true });
    }
    return await this.#comparison.run(peer, signal, { isWhole: false });
  }

  /** The only member has the newest catalog. This notes it from time to time. */
  async #noteAlone(): Promise<void> {
    const { alone, now } = this.#options;
    if (!alone()) return;
    this.#aloneAt = now();
    await this.#noteCompared(now(), comparedNoteMs);
  }

  /**
   * Notes the time of a comparison, unless the last note is younger than `everyMs`. A note from the
   * future is replaced: the clock was wrong then, and the catalog would never count as old.
   */
  async #noteCompared(at: number, everyMs: number): Promise<void> {
    const { database, now } = this.#options;
    const last = readComparedAt(database) ?? 0;
    if (last > now() || at - last >= everyMs) await database.write([putComparedAt(at)]);
  }
}

/** Whether a request only goes into what an earlier answer told. That answer was complete. */
function continuesComparison(request: CatalogRequest): boolean {
  return request.kind === "fetch" ||
    request.kind === "compare" && request.claims.every(({ range }) => range.depth > 0);
}
