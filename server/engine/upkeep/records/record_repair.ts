// Repairs the damaged rows of this node, which reads and the scrub report. A damaged catalog is
// rebuilt, which may leave a gap. A read of the record through a quorum then rewrites its register
// and fills that gap. Without a quorum, a catalog's copy of the same version does. Anything else
// could undo an acknowledged change, so it waits for an admin's reset (CONSENSUS.md D3).

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { compareBallots } from "../../../../shared/cluster/consensus/ballot.ts";
import type { Repair } from "../../../../shared/cluster/consensus/consensus_port.ts";
import { recordKeyOf } from "../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey, Value } from "../../../../shared/cluster/consensus/value.ts";
import { decodeValue, decodeValueStart } from "../../../../shared/cluster/consensus/value_codec.ts";
import { isLostValue } from "../../../../shared/names/record_copies.ts";
import { lacksContent } from "../../../../shared/names/key_record.ts";
import type { Database } from "../../../platform/disk/database.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { Log } from "../../../platform/work/log.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { readStoredRegister } from "../../cluster/consensus/committed_rows.ts";
import type { ConsensusDriver } from "../../cluster/consensus/consensus_driver.ts";
import { ringPlacement } from "../../cluster/consensus/ring_placement.ts";
import {
  decoded,
  intactValueOf,
  isIntactEntry,
  registerOf,
} from "../../cluster/consensus/row_sums.ts";
import type { Catalog } from "../../names/catalog.ts";
import { hasOwnKey, hasVersionOf, isGap, readWholeEntry } from "../../names/catalog_damage.ts";
import { dropEntry, readMarks } from "../../names/catalog_table.ts";
import type { Records } from "../../names/records.ts";
import type { AskMember, DamagedRecord } from "./record_talk.ts";

export interface RecordRepairPorts {
  readonly self: NodeId;
  readonly database: Database;
  readonly catalog: Pick<Catalog, "rebuild" | "findGaps" | "fill" | "rewrite" | "era">;
  readonly consensus: Pick<ConsensusDriver, "repair" | "roster" | "answers">;
  readonly read: Records["read"];
  readonly ask: AskMember;
  /** Other members that seem alive. */
  readonly living: () => readonly NodeId[];
  /** Whether the pool has checksums. Older nodes cannot decide a new epoch for a repair. */
  readonly hasSums: () => boolean;
  readonly clock: Clock;
  readonly log: Pick<Log, "warn" | "info">;
}

/** A row that only an admin can settle, by running `settle`. */
export interface Doubt {
  readonly left: "nothing" | "disputed";
  /** Whether the row has been replaced since. */
  readonly isOver: () => boolean;
  readonly settle: () => Promise<void>;
}

interface Finding {
  readonly foundAt: number;
  readonly doubts: Map<string, Doubt>;
  tries: number;
  dueAt: number;
  left: DamagedRecord["left"];
}

const retry = { firstMs: 250, maxMs: 30_000 };
const quorumMs = 2_000;
const repairsAtOnce = 16;
/** Damaged ballots need a new epoch, so only a later try can succeed. */
const triesMin = 4;
/** Beyond this, the next pass of the scrub finds the rest. */
const findingsMax = 10_000;

/** The damaged records of one node, by register key. */
export class RecordRepair {
  readonly #ports: RecordRepairPorts;
  readonly #findings = new Map<string, Finding>();

  constructor(ports: RecordRepairPorts) {
    this.#ports = ports;
  }

  /** How many records are known to be damaged. */
  get count(): number {
    return this.#findings.size;
  }

  /** Milliseconds until the next repair is due; Infinity without damage. */
  get dueInMs(): number {
    const dueAt = this.#findings.values().reduce((at, one) => Math.min(at, one.dueAt), Infinity);
    return Math.max(0, dueAt - this.#ports.clock.now());
  }

  /** Notes a damaged row. @returns whether it is news */
  note(key: string, doubt?: Doubt & { readonly table: string }): boolean {
    const isNew = !this.#findings.has(key) && this.count < findingsMax;
    if (isNew) {
      const foundAt = this.#ports.clock.now();
      this.#findings.set(key, { foundAt, doubts: new Map(), tries: 0, dueAt: 0, left: "nothing" });
      this.#ports.log.warn("record_damaged", { slot: ringPlacement.slotOf(key) });
    }
    if (doubt !== undefined) this.#findings.get(key)?.doubts.set(doubt.table, doubt);
    return isNew;
  }

  /** The records whose repair keeps failing. */
  unrepaired(): DamagedRecord[] {
    return [...this.#findings].filter(([, { tries }]) => tries >= triesMin)
      .map(([key, { foundAt, left }]) => ({ key, foundAt, left }));
  }

  /** Tries the repairs that are due. @throws as Database.read() */
  async repairDue(): Promise<void> {
    const now = this.#ports.clock.now();
    const due = [...this.#findings].filter(([, { dueAt }]) => dueAt <= now);
    await forEachConcurrent(due, repairsAtOnce, ([key]) => this.#try(key, { isReset: false }));
  }

  /** Tries every repair again, until it has succeeded or counts as failed. */
  async repairAll(signal: AbortSignal): Promise<void> {
    // Findings that appear meanwhile do not count, or a read that keeps failing would never end
    // this.
    const findings = [...this.#findings];
    for (const [, finding] of findings) finding.dueAt = 0;
    await this.repairDue();
    while (findings.some(([key, one]) => this.#findings.get(key) === one && one.tries < triesMin)) {
      await this.#ports.clock.sleep(Math.max(retry.firstMs, this.dueInMs), signal);
      signal.throwIfAborted();
      await this.repairDue();
    }
  }

  /** Replaces a record by its newest intact copy, or removes it. @returns whether that worked */
  async reset(key: string): Promise<boolean> {
    for (const [table, { settle }] of this.#findings.get(key)?.doubts ?? []) {
      await settle();
      this.#findings.get(key)?.doubts.delete(table);
    }
    for (let tries = 0; tries < triesMin && this.#findings.has(key); tries++) {
      if (tries > 0) await this.#ports.clock.sleep(backoffMs(tries, retry));
      await this.#try(key, { isReset: true });
    }
    return !this.#findings.has(key);
  }

  async #try(key: string, how: { readonly isReset: boolean }): Promise<void> {
    const { clock, log } = this.#ports;
    const [finding, record] = [this.#findings.get(key), recordKeyOf(key)];
    if (finding === undefined) return;
    for (const [table, { isOver }] of finding.doubts) if (isOver()) finding.doubts.delete(table);
    const [doubt] = finding.doubts.values();
    const left = doubt?.left ??
      (record && await repairRecord(this.#ports, { key, record, ...how }));
    if (left === undefined) {
      if (this.#findings.delete(key)) {
        log.info("record_repaired", { slot: ringPlacement.slotOf(key) });
      }
      return;
    }
    finding.left = left;
    finding.dueAt = clock.now() + backoffMs(finding.tries++, retry);
  }
}

/** Has the catalog rebuilt, as Catalog.rebuild() does, and logs that. */
export async function rebuildCatalog(
  { catalog, log }: RecordRepairPorts,
  isNeeded: () => boolean = () => true,
): Promise<number> {
  let wasNeeded = false;
  const damaged = await catalog.rebuild(() => wasNeeded = isNeeded());
  if (wasNeeded) log.warn("catalog_rebuilt", { damaged });
  return damaged;
}

interface Target {
  readonly key: string;
  readonly record: RecordKey;
  readonly isReset: boolean;
}

/** @returns what a reset would leave of the record; undefined if both rows are intact now */
async function repairRecord(
  ports: RecordRepairPorts,
  target: Target,
): Promise<DamagedRecord["left"] | undefined> {
  const { database, consensus, catalog } = ports;
  const { key, record, isReset } = target;
  const isIntact = () => !damagedRegister(database, key) && !damagedEntry(database, record);
  if (isIntact()) return undefined;
  const needsRebuild = () => {
    const row = damagedEntry(database, record);
    return row !== undefined && !isGap(row);
  };
  if (needsRebuild()) await rebuildCatalog(ports, needsRebuild);
  const gap = damagedEntry(database, record);
  if (gap !== undefined && !hasOwnKey(gap)) {
    // Nobody knows whose gap it is, until a comparison or the record sweep brings the record.
    const isFilled = readMarks(database, { from: gap.point, to: gap.point + 1 }).length > 1;
    if (!isFilled && !isReset) return "nothing";
    await catalog.rewrite(key, [dropEntry(gap)]);
  }
  if (isIntact()) return undefined;
  const { era } = catalog;
  if (damagedRegister(database, key) && ports.hasSums()) await consensus.repair(key);
  await readThroughQuorum(ports, target);
  if (isIntact()) return undefined;
  const copies = await fetchCopies(ports, key);
  const copy = voteFrom(copies, { ports, ...target });
  if (copy !== undefined && (ports.hasSums() || isReset)) {
    await consensus.repair(key, copy);
    await readThroughQuorum(ports, target);
  }
  const row = damagedEntry(database, record);
  const same = row && copies.find((value) => hasVersionOf({ key: record, value }, row));
  if (same !== undefined) await catalog.fill({ key: record, value: same }, era);
  if (isIntact()) return undefined;
  const [newest] = copies;
  return newest === undefined
    ? "nothing"
    : lacksContent({ key: record, value: newest })
    ? "head"
    : "copy";
}

async function readThroughQuorum(ports: RecordRepairPorts, { key, record }: Target): Promise<void> {
  const { database, catalog } = ports;
  const isVoteLost = damagedRegister(database, key) !== undefined;
  if (isVoteLost && isOnlyVoter(ports, key)) return;
  const { era } = catalog;
  const reading = ports.read(record, { settle: isVoteLost, deadlineMs: quorumMs });
  const decided = await undefinedIf(isSkyringError, reading);
  const row = damagedEntry(database, record);
  if (decided === undefined || decided.stale || row === undefined || !isGap(row)) return;
  if (decided.last === undefined) await catalog.rewrite(key, [dropEntry(row)]);
  else await catalog.fill({ key: record, value: decided.last }, era);
}

/** The intact copies in all catalogs, newest first, and of one version first those with content. */
async function fetchCopies(
  { self, living, ask }: RecordRepairPorts,
  key: string,
): Promise<Value[]> {
  const replies = await Promise.all([self, ...living()].map((id) => ask(id, ["copy", key])));
  return replies.flatMap((bytes) => decoded(bytes ?? null, decodeValue) ?? []).sort((one, other) =>
    compareBallots(other.version, one.version) ||
    Number(one.content === undefined) - Number(other.content === undefined)
  );
}

/** The vote that may replace this node's damaged one; undefined if none may. */
function voteFrom(
  copies: readonly Value[],
  { ports, key, record, isReset }: Target & { readonly ports: RecordRepairPorts },
): Repair["copy"] {
  const stored = damagedRegister(ports.database, key);
  if (stored === undefined) return undefined;
  const voteFor = (value: Value | null) => ({ accepted: value?.version ?? null, value });
  const own = intactValueOf(stored, key);
  // Only the ballots are damaged. Whatever a sole voter has accepted is decided.
  if (own !== undefined) return isReset || isOnlyVoter(ports, key) ? voteFor(own) : undefined;
  const { accepted } = registerOf(stored, key);
  const start = decoded(stored.value, decodeValueStart) ?? undefined;
  const value = copies.find((one) =>
    isLostValue(one, { accepted, start }) && !lacksContent({ key: record, value: one })
  );
  if (value !== undefined && accepted !== null) return { accepted, value };
  return isReset ? voteFor(copies[0] ?? null) : undefined;
}

function isOnlyVoter({ consensus }: RecordRepairPorts, key: string): boolean {
  const [roster, slot] = [consensus.roster(), ringPlacement.slotOf(key)];
  return roster !== undefined && consensus.answers(slot) &&
    ringPlacement.decidersOf(roster, slot).length === 1;
}

function damagedRegister(database: Database, key: string) {
  const stored = readStoredRegister(database, key);
  return stored && registerOf(stored, key).damage !== undefined ? stored : undefined;
}

function damagedEntry(database: Database, record: RecordKey) {
  const row = readWholeEntry(database, record);
  return row && !isIntactEntry(row) ? row : undefined;
}
