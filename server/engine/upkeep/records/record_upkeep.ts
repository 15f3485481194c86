// Keeps the records of a node intact: the worker that scrubs and repairs them, and the answers to
// other members. It also checks, lists and resets the records of the whole pool, for `heal --read`,
// `leave` and `records`.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { counted } from "../../../../shared/base/words.ts";
import {
  type NodeReport,
  reportedRecordCharactersMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import { recordKeyOf, registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import { encodeValue } from "../../../../shared/cluster/consensus/value_codec.ts";
import { describeRecord } from "../../../../shared/words/record_words.ts";
import type { Channel } from "../../../platform/net/network.ts";
import type { StepReport, TaskState, WorkerOptions } from "../../../platform/work/workers.ts";
import { unlessDamaged } from "../../names/catalog_damage.ts";
import { hasOldCatalog } from "../../names/catalog_rebuild.ts";
import { readEntry } from "../../names/catalog_table.ts";
import { RecordRepair, type RecordRepairPorts } from "./record_repair.ts";
import { readDigests, type ScrubCounts, scrubRecords } from "./record_scrub.ts";
import { type DamagedRecord, openRecordTalk } from "./record_talk.ts";

export interface RecordUpkeepPorts extends Omit<RecordRepairPorts, "ask"> {
  readonly channel: Channel;
  readonly nameOf: (member: NodeId) => string;
  /** Whether the catalog is of this pool, and recent. */
  readonly isCatalogUsable: () => boolean;
}

/** A record that a member could not repair. */
export type PoolDamage = DamagedRecord & { readonly member: NodeId; readonly memberName: string };

/** The result of a check of all members. */
export interface RecordCheck {
  readonly rows: number;
  readonly damaged: number;
  readonly unrepaired: readonly PoolDamage[];
  /** Members that seemed alive, but did not finish. */
  readonly silent: readonly NodeId[];
}

interface Check {
  readonly counts: ScrubCounts;
  isDone: boolean;
  failure?: unknown;
}

const dayMs = 86_400_000;
const periodMs = 7 * dayMs;
/** The next pass is sooner if rows are still waiting for their checksums. */
const retry = { firstMs: 10_000, maxMs: dayMs };
const everyMs = 100;
const idleMs = 60_000;
const pollMs = 200;
const silentPollsMax = 3;
const recordsListedMax = 100;
const recordsNamedMax = 3;

/** The record upkeep of one node. */
export class RecordUpkeep {
  readonly #ports: RecordUpkeepPorts & RecordRepairPorts & { readonly repair: RecordRepair };
  /** The worker's signal, which also ends a check that a member has asked for. */
  #stopping = new AbortController().signal;
  #wake: () => void = () => {};
  #pass: { readonly pages: AsyncGenerator<void>; readonly counts: ScrubCounts } | undefined;
  /** When the last complete pass ended, and when the next one is due. */
  #passedAt: number | undefined;
  #dueAt: number | undefined;
  #isUrgent: boolean;
  /** Passes in a row after which rows were still waiting for their checksums. */
  #incomplete = 0;
  #check: Check | undefined;

  constructor(ports: RecordUpkeepPorts) {
    // A crash may have interrupted a rebuild, whose damage is then still in the catalog.
    this.#isUrgent = ports.database.hasMiscount || hasOldCatalog(ports.database);
    const ask = openRecordTalk(ports, {
      copy: (key) => this.#readCopy(key),
      digests: (keys) => readDigests(ports, keys),
      check: (begins) => this.#pollCheck(begins),
      list: () => this.#ports.repair.unrepaired().slice(0, recordsListedMax),
      reset: (key) => this.#ports.repair.reset(key),
    });
    this.#ports = { ...ports, ask, repair: new RecordRepair({ ...ports, ask }) };
  }

  worker(): WorkerOptions {
    return {
      name: "record scrub",
      needs: ["hasRoster", "isDatabaseChecked"],
      everyMs,
      overdueMs: () => 30 * dayMs,
      step: (signal, isDiskResting, task) => {
        this.#stopping = signal;
        return this.#step(isDiskResting === true, task);
      },
      onStart: (wake) => this.#wake = wake,
    };
  }

  /** Notes that a read has met a damaged row. The repair begins after the caller has returned. */
  readonly noteDamage = (key: string): void => {
    if (!this.#ports.repair.note(key)) return;
    // Damage seldom comes alone, and only a pass can put a misplaced row back.
    this.#isUrgent = true;
    queueMicrotask(this.#wake);
  };

  /** Whether this node knows of a damaged record, whose blocks nobody can list. */
  get hasDamage(): boolean {
    return this.#ports.repair.count > 0 || hasOldCatalog(this.#ports.database);
  }

  /** The records of this node whose repair keeps failing. */
  report(): NodeReport["damagedRecords"] {
    const [first, ...rest] = this.#ports.repair.unrepaired();
    const name = first && describeRecord(first.key).slice(0, reportedRecordCharactersMax);
    return name === undefined ? undefined : { count: 1 + rest.length, first: name.toWellFormed() };
  }

  /** The first such records of every member that responds. */
  async list(): Promise<PoolDamage[]> {
    const { self, living, ask, nameOf } = this.#ports;
    const lists = [self, ...living()].map(async (member) =>
      (await ask(member, ["list", null]) ?? []).map((one) => ({
        ...one,
        member,
        memberName: nameOf(member),
      }))
    );
    return (await Promise.all(lists)).flat();
  }

  /** Has a member reset one of its records. @returns whether the record is intact afterwards */
  async reset({ member, key }: PoolDamage): Promise<boolean> {
    return await this.#ports.ask(member, ["reset", key]) ?? false;
  }

  /** Has every running member check and repair all its records. @throws the signal's reason */
  async checkAll(signal: AbortSignal): Promise<RecordCheck> {
    const { self, living, hasSums, ask, clock } = this.#ports;
    const total = { rows: 0, damaged: 0, silent: [] as NodeId[] };
    if (!hasSums()) return { ...total, unrepaired: [] };
    await Promise.all([self, ...living()].map(async (member) => {
      for (let [begins, misses] = [true, 0]; misses < silentPollsMax;) {
        const reply = await ask(member, ["check", begins]);
        if (reply?.isDone) {
          [total.rows, total.damaged] = [total.rows + reply.rows, total.damaged + reply.damaged];
          return;
        }
        [begins, misses] = reply === undefined ? [begins, misses + 1] : [false, 0];
        await clock.sleep(pollMs, signal);
        signal.throwIfAborted();
      }
      total.silent.push(member);
    }));
    return { ...total, unrepaired: await this.list() };
  }

  #readCopy(key: string): Uint8Array | null {
    const { database, isCatalogUsable } = this.#ports;
    const record = isCatalogUsable() ? recordKeyOf(key) : undefined;
    const entry = record && unlessDamaged(() => readEntry(database, record));
    return entry === undefined ? null : encodeValue(entry.value);
  }

  #pollCheck(begins: boolean): { isDone: boolean; rows: number; damaged: number } {
    // After a restart, this node no longer knows of the check that is being polled.
    if (this.#check === undefined || begins && this.#check.isDone) {
      const check: Check = this.#check = { counts: noCounts(), isDone: false };
      this.#runCheck(check.counts).catch((error) => check.failure = error)
        .finally(() => check.isDone = true);
    }
    const { isDone, counts: { rows, damaged }, failure } = this.#check;
    if (failure !== undefined) throw failure;
    return { isDone, rows, damaged };
  }

  async #runCheck(counts: ScrubCounts): Promise<void> {
    const [{ clock, repair }, signal] = [this.#ports, this.#stopping];
    for await (const _ of scrubRecords(this.#ports, counts)) {
      await clock.sleep(0, signal);
      signal.throwIfAborted();
    }
    await repair.repairAll(signal);
    this.#wake();
  }

  async #step(isDiskResting: boolean, task: TaskState | undefined): Promise<StepReport> {
    const { repair, hasSums, clock, catalog } = this.#ports;
    await repair.repairDue();
    // The old rows hold back garbage collection, so they stay while a pass may find more damage.
    const isScrubbing = this.#pass !== undefined || this.#isUrgent && hasSums();
    if (repair.count === 0 && this.hasDamage && !isScrubbing) {
      for (const key of await catalog.findGaps()) repair.note(registerKey(key));
    }
    // A time in the future comes from a wrong clock.
    const saved = task?.position;
    if (typeof saved === "number" && saved <= clock.now()) this.#passedAt ??= saved;
    this.#dueAt ??= (this.#passedAt ?? -Infinity) + periodMs;
    const isDue = clock.now() >= this.#dueAt && (!isDiskResting || this.#passedAt === undefined);
    if (hasSums() && this.#pass === undefined && (isDue || this.#isUrgent)) {
      this.#isUrgent = false;
      const counts = noCounts();
      this.#pass = { counts, pages: scrubRecords(this.#ports, counts) };
    }
    const pass = this.#pass;
    // A generator that has thrown would look finished.
    this.#pass = undefined;
    if (pass !== undefined && !(await pass.pages.next()).done) this.#pass = pass;
    else if (pass !== undefined) {
      const isComplete = pass.counts.waiting === 0;
      if (isComplete) this.#passedAt = clock.now();
      this.#dueAt = clock.now() + (isComplete ? periodMs : backoffMs(this.#incomplete++, retry));
    }
    // Findings are only in memory, so the next start must look for them again.
    const position = this.hasDamage ? null : this.#passedAt ?? null;
    if (position !== (task?.position ?? null)) task?.savePosition(position);
    return {
      more: false,
      restMs: this.#pass || this.#isUrgent && hasSums() || this.hasDamage && repair.count === 0
        ? everyMs
        : Math.min(idleMs, repair.dueInMs),
      isPolling: !this.#pass && !this.hasDamage,
      progress: this.#progress(),
      completedAt: hasSums() ? this.#passedAt : clock.now(),
    };
  }

  #progress(): string {
    const { repair, hasSums } = this.#ports;
    if (repair.count > 0) return `${counted(repair.count, "damaged record")} to repair`;
    if (this.#pass !== undefined) return `${counted(this.#pass.counts.rows, "row")} checked`;
    return hasSums() ? "no damaged record is known" : "waiting until all nodes support checksums";
  }
}

/** Fails if a check has left damaged records. @throws {SkyringError} corrupt */
export function assertRepaired({ unrepaired }: RecordCheck): void {
  const keys = [...new Set(unrepaired.map(({ key }) => key))];
  if (keys.length === 0) return;
  const names = keys.slice(0, recordsNamedMax).map(describeRecord);
  if (keys.length > names.length) names.push("...");
  const text = `Cannot repair ${counted(keys.length, "damaged record")} (${names.join(", ")}). ` +
    "Start all nodes, or run skyring records";
  throw new SkyringError("corrupt", text);
}

function noCounts(): ScrubCounts {
  return { rows: 0, damaged: 0, waiting: 0 };
}
