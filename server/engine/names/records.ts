// Records for the services. Reads and changes go through a quorum. Every decided value goes into
// the catalog and is named to the other nodes. Without a quorum, a read answers from the catalog
// and says that it is stale.
//
// Values that are decided together enter the catalog as one page, with one merge and one
// announcement. Each change still has its own ballot and outcome, so none waits for a slow one.
//
// Each change is stamped by the node's hybrid clock. Its time is saved periodically, for a machine
// that starts without a date.

import { BusyMap } from "../../../shared/base/busy_map.ts";
import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import { changeDeadlineMs, operationDeadlineMs } from "../../../shared/base/limits.ts";
import type { Change, Edit, Outcome } from "../../../shared/cluster/consensus/consensus_port.ts";
import { compareBallots, sameBallot } from "../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { type HybridClock, stampIsPlausible } from "../../../shared/cluster/consensus/clock.ts";
import type {
  Ballot,
  RecordKey,
  Stamp,
  Value,
  Written,
} from "../../../shared/cluster/consensus/value.ts";
import { assertLocksKept, type LockRights } from "../../../shared/files/object_lock.ts";
import type { Database, Migrations } from "../../platform/disk/database.ts";
import { Pages } from "../../platform/work/pages.ts";
import type { Catalog } from "./catalog.ts";
import type { CatalogSync } from "./catalog_sync.ts";

/** The table of the clock's saved time, for openDatabase(). */
export const clockMigrations: Migrations = {
  name: "clock",
  steps: ["CREATE TABLE clock_mark (one INTEGER PRIMARY KEY CHECK (one = 1), ms INTEGER NOT NULL)"],
};

/** Runs one register operation, which ends by its deadline. */
export type Operate = (
  key: RecordKey,
  change: Change,
  options?: { readonly deadlineMs?: number },
) => Promise<Outcome>;

export interface RecordsOptions {
  readonly operate: Operate;
  readonly catalog: Catalog;
  readonly sync: CatalogSync;
  /**
   * Resolves when another node than `sole`, which decided alone, has the entry in its catalog.
   * After a time-out it resolves anyway.
   */
  readonly second: (entry: CatalogEntry, sole: NodeId) => Promise<unknown>;
  readonly database: Database;
  readonly clock: HybridClock;
  /** Returns a promise while the clock may lack stamps that were issued during an outage. */
  readonly clockCatchUp?: () => Promise<unknown> | undefined;
  /** How long this process has slept since its start, in milliseconds. */
  readonly sleptMs: () => number;
  /** Names of a key's dead or stopped deciders, if they are most of them; else none. */
  readonly awaitedFor?: (key: RecordKey) => readonly string[];
  /** Whether this node is its pool's only member. By default, it is not. */
  readonly isAlone?: () => boolean;
  /** Whether the catalog has every acknowledged change, although this node cannot vote. */
  readonly isCatalogCurrent?: () => boolean;
  /** Throws clock_off while this node's clock differs from the others'. */
  readonly assertClock?: () => void;
}

/** The result of a read. `stale`: no quorum answered, and the value comes from the catalog. */
export interface RecordRead {
  readonly value: Value | undefined;
  /** The same, or the tombstone if the name is deleted. */
  readonly last: Value | undefined;
  readonly stale: boolean;
  /** Marks of the last requests that changed the register, also if it is deleted now. */
  readonly requests: readonly string[];
}

export interface ChangeOptions {
  /** Stored in the register, so that a repeated request is recognised. */
  readonly mark?: string | undefined;
  /** After it has aborted, nothing is changed. */
  readonly signal?: AbortSignal | undefined;
  /** The value of `sleptMs` when the change was requested. Later sleep shortens the deadline. */
  readonly sleptMs?: number | undefined;
  /** What the change may do about locked versions of a file. By default nothing. */
  readonly lock?: LockRights | undefined;
  /** For a change that clients must not see. Only the counter of the record's stamp goes on. */
  readonly keepsTime?: boolean | undefined;
}

/**
 * Makes the new value from the live one (undefined when absent or deleted). `last` is the live one
 * or the tombstone. undefined refuses.
 */
export type RecordEdit = (
  current: Value | undefined,
  last: Value | undefined,
  /** The time of the change's stamp. */
  stampMs: number,
) => Omit<Written, "stamp"> | undefined;

export type RecordWrite =
  | {
    readonly ok: true;
    readonly value: Value;
    readonly before: Value | undefined;
    /** The version that this change made. undefined: another node made it, and it is not known. */
    readonly version: Ballot | undefined;
  }
  /** The edit refused this value. */
  | { readonly ok: false; readonly value: Value | undefined };

/** A decided value, and the catalog's era when it was asked for. */
interface Decided extends CatalogEntry {
  readonly era: number;
}

type Unwritten = "no_quorum" | "outcome_unknown" | "busy";

/** How long a read that may be stale waits for a majority. */
export const staleReadMs = 1_000;
/**
 * How long an operation waits for deciders that are known to be dead. One that has just come back
 * answers in this time.
 */
const awaitedMs = 100;
/** The interval for saving the clock. The stored value is the time of the next save. */
const saveEveryMs = 10_000;
/** A page must fit one commit of the catalog. */
const pageEntriesMax = 256;

/** Reads and changes records through this node. */
export class Records {
  readonly #options: RecordsOptions;
  #savedAt: number;
  /** Values on their way into the catalog: each is told here twice. */
  readonly #merging = new BusyMap<
    string,
    { readonly version: Ballot; readonly done: Promise<void> }
  >();
  readonly #pages = new Pages<Decided, void>({
    run: (page) => this.#merge(page),
    fits: (one, first) => one.era === first.era,
    itemsMax: pageEntriesMax,
  });

  constructor(options: RecordsOptions) {
    this.#options = options;
    this.#savedAt = readClockMark(options.database);
    options.clock.advanceTo(this.#savedAt);
  }

  /**
   * Reads the live value of a key. With `settle`, no value that lost can be decided later. Only a
   * quorum can say that there is no value.
   * @throws {SkyringError} no_quorum, busy: and the catalog has no live copy
   */
  async read(
    key: RecordKey,
    { settle = false, deadlineMs = operationDeadlineMs }: {
      readonly settle?: boolean;
      readonly deadlineMs?: number;
    } = {},
  ): Promise<RecordRead> {
    const { catalog: { era } } = this.#options;
    const awaited = this.#awaitedFor(key);
    const outcome = await this.#options.operate(
      key,
      { kind: "get", settle },
      { deadlineMs: awaited.length === 0 ? deadlineMs : awaitedMs },
    );
    if (outcome.kind === "ok") {
      // The read of a key need not wait for the catalog, and consensus calls decided() by itself.
      if (key.kind !== "key") await this.#noted(key, outcome.value, era);
      const requests = outcome.value?.requests ?? [];
      return { value: live(outcome.value), last: outcome.value, stale: false, requests };
    }
    // An acknowledged change of a key may still be waiting for its catalog commit.
    if (key.kind === "key") await this.#options.catalog.settled();
    const copy = decidedCopy(this.#options.catalog.getAny(key)?.value, outcome);
    if (copy === undefined) {
      throw outcome.kind === "busy" ? refusal(key, "busy") : undecidable(key, awaited);
    }
    return { value: copy, last: copy, stale: !this.#options.isCatalogCurrent?.(), requests: [] };
  }

  #awaitedFor(key: RecordKey): readonly string[] {
    return this.#options.awaitedFor?.(key) ?? [];
  }

  /** Refuses a change soon if most deciders are dead. @throws {SkyringError} no_quorum */
  async assertDecidable(key: RecordKey): Promise<void> {
    const awaited = this.#awaitedFor(key);
    if (awaited.length === 0) return;
    const { kind } = await this.#options.operate(key, { kind: "get" }, { deadlineMs: awaitedMs });
    if (kind === "no_quorum") throw undecidable(key, awaited);
  }

  /**
   * Changes a key by `edit`, applied at most once. This is one operation with one deadline. Time in
   * which the node slept counts, since others may have made the same change meanwhile. For the same
   * reason, an operation that a pause ended is not repeated.
   * @throws {SkyringError} no_quorum (nothing was written), outcome_unknown, busy, clock_off,
   * too_large, forbidden (a version is locked); the signal's reason or the error of `edit`:
   * nothing was written
   */
  async change(
    key: RecordKey,
    edit: RecordEdit,
    { mark, signal, lock, keepsTime, sleptMs = this.#options.sleptMs() }: ChangeOptions = {},
  ): Promise<RecordWrite> {
    this.#options.assertClock?.();
    if (this.#awaitedFor(key).length > 0) await this.assertDecidable(key);
    const { clock, clockCatchUp } = this.#options;
    const catchUp = key.kind === "file" ? clockCatchUp?.() : undefined;
    if (catchUp !== undefined) await catchUp;
    if (Math.abs(clock.now() - this.#savedAt) >= saveEveryMs) await this.#saveClock();
    let before: Value | undefined;
    let wasProposed = false;
    const apply: Edit = (current) => {
      // A write that was already sent to the voters can take effect even if its request is aborted.
      // Keep calling `edit` in that case, so that the caller learns which value was replaced.
      if (signal?.aborted && !wasProposed) return undefined;
      if (current !== undefined) clock.observe(current.stamp);
      const stamp = clock.stamp();
      const next = edit(live(current), current, stamp[0]);
      if (next === undefined) return undefined;
      if (key.kind === "file") {
        const times = { now: clock.trusted(), wall: clock.wall };
        assertLocksKept({ ...lock, ...times, name: key.name, before: current, after: next });
      }
      before = live(current);
      if (signal?.aborted) return undefined;
      wasProposed = true;
      // Voters would refuse to keep the stamp of a clock that was far ahead.
      const isKept = keepsTime && current && stampIsPlausible(current.stamp, clock.wall());
      return { ...next, stamp: isKept ? stampBeside(current.stamp) : stamp };
    };
    const { era } = this.#options.catalog;
    const change = { kind: "edit", edit: apply, request: mark } as const;
    const deadlineMs = changeDeadlineMs - (this.#options.sleptMs() - sleptMs);
    if (deadlineMs <= 0) {
      throw refusal(
        key,
        "no_quorum",
        "this node was suspended during the request; try again",
      );
    }
    const outcome = await this.#options.operate(key, change, { deadlineMs });
    switch (outcome.kind) {
      case "ok": {
        const { value } = outcome;
        if (value === undefined) throw refusal(key, "outcome_unknown");
        const sole = this.#options.isAlone?.() ? undefined : outcome.sole;
        const kept = sole === undefined ? undefined : this.#options.second({ key, value }, sole);
        const noted = this.#noted(key, value, era);
        // Only lists show keys, and they wait for the catalog (fresh_page.ts). If the sole
        // voter dies, no remaining member has voted and could add the key to a list.
        if (key.kind === "key" && sole !== undefined) void this.#options.catalog.settled();
        if (sole !== undefined) await Promise.all([noted, kept]);
        else if (key.kind !== "key") await noted;
        return { ok: true, value, before, version: outcome.version };
      }
      case "failed":
        if ("thrown" in outcome) throw outcome.thrown;
        signal?.throwIfAborted();
        return { ok: false, value: live(outcome.value) };
      case "unknown":
        throw refusal(key, "outcome_unknown");
      case "no_quorum":
      case "busy":
        throw refusal(key, outcome.kind);
      default:
        return outcome satisfies never;
    }
  }

  /**
   * Puts a decided value into the catalog. If it is new there, the other nodes hear of it.
   * @returns undefined if the catalog has it already @throws as Catalog.merge()
   */
  decided(
    key: RecordKey,
    value: Value | undefined,
    era: number = this.#options.catalog.era,
  ): Promise<void> | undefined {
    if (value === undefined) return undefined;
    this.#options.clock.observe(value.stamp);
    const register = registerKey(key);
    const merging = this.#merging.get(register);
    if (merging !== undefined && sameBallot(merging.version, value.version)) return merging.done;
    const held = this.#options.catalog.versionOf(key) ?? null;
    if (compareBallots(value.version, held) <= 0) return undefined;
    const { version, n, stamp, deleted, recent, body } = value;
    const decided = { key, value: { version, n, stamp, deleted, recent, body }, era };
    // A key is acknowledged before its commit, so lists must find it in the merge queue at once.
    const done = key.kind === "key" ? this.#merge([decided]) : this.#pages.add(decided).result;
    this.#merging.set(register, { version, done });
    return done;
  }

  async #merge(page: readonly [Decided, ...Decided[]]): Promise<void> {
    const [{ catalog, sync }, [{ key: { kind }, era }]] = [this.#options, page];
    const entries = page.map(({ key, value }) => ({ key, value }));
    try {
      const merged = kind === "key" ? catalog.mergeSoon(entries, era) : catalog.merge(entries, era);
      sync.announce((await merged).map(({ entry }) => entry));
    } finally {
      for (const { key, value } of page) {
        const register = registerKey(key);
        if (this.#merging.get(register)?.version === value.version) this.#merging.take(register);
      }
    }
  }

  /**
   * The same, but a full disk is no error: the value is decided anyway. The record sweep adds it to
   * the catalog later.
   */
  #noted(key: RecordKey, value: Value | undefined, era: number): Promise<void> | undefined {
    try {
      return this.decided(key, value, era)?.catch(ignoreRefusal);
    } catch (error) {
      ignoreRefusal(error);
    }
  }

  async #saveClock(): Promise<void> {
    const { clock, database } = this.#options;
    const now = clock.now();
    this.#savedAt = now;
    const sql = "INSERT OR REPLACE INTO clock_mark (one, ms) VALUES (1, ?)";
    // No fsync is needed: this node's next vote makes the value durable.
    const written = database.write([{ sql, params: [now + saveEveryMs] }], { synced: false });
    await undefinedIf("metadata_full", written);
  }
}

/** About when this node last changed a record; negative if it never did. */
export function readClockMark(database: Database): number {
  return (database.readOne<{ ms: number }>("SELECT ms FROM clock_mark")?.ms ?? 0) - saveEveryMs;
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof SkyringError)) throw error;
}

function stampBeside([wallMs, counter]: Stamp): Stamp {
  return [wallMs, counter + 1];
}

function live(value: Value | undefined): Value | undefined {
  return value?.deleted ? undefined : value;
}

/**
 * The catalog's value, if it is live, with the content that only deciders have. Other values of
 * single deciders do not count: nobody knows whether they were ever decided.
 */
function decidedCopy(copied: Value | undefined, outcome: Outcome): Value | undefined {
  if (copied === undefined) return undefined;
  const seen = outcome.kind === "no_quorum" ? outcome.seen ?? [] : [];
  return live(seen.find(({ version }) => sameBallot(version, copied.version)) ?? copied);
}

const reasons = {
  no_quorum: "too few of its voters responded",
  outcome_unknown:
    "its voters stopped responding or it was changed concurrently, so the write may or " +
    "may not have succeeded",
  busy: "too many changes are in progress",
};

/** Nothing was written, and `awaited` are the nodes that keep it so. */
function undecidable(key: RecordKey, awaited: readonly string[]): SkyringError {
  if (awaited.length === 0) return refusal(key, "no_quorum");
  const nodes = awaited.join(" or ");
  const why = `most of its voters are offline. Start ${nodes} again, or run skyring forget for ` +
    "nodes whose disks are lost";
  return refusal(key, "no_quorum", why, { waitsFor: awaited });
}

function refusal(
  key: RecordKey,
  code: Unwritten,
  why = reasons[code],
  data: Readonly<Record<string, unknown>> = {},
): SkyringError {
  return new SkyringError(code, `Cannot complete the request for ${key.kind} ${key.name}: ${why}`, {
    data: { kind: key.kind, name: key.name, ...data },
    retriable: true,
  });
}
