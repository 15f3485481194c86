// Notices that voters have forgotten decided values, as they do when their machines are restored
// from snapshots, and saves what any disk still has (CONSENSUS.md, "Rollbacks"). The evidence is a
// majority that shows less than the catalog, or a fork between two catalog entries.
//
// Nobody may ever ask for a forgotten value. So if the catalog receives old changes that this
// node's own registers lack, a sample of them is read through a quorum, and after a rollback all of
// them.

import { counted } from "../../../../shared/base/words.ts";
import { compareBallots } from "../../../../shared/cluster/consensus/ballot.ts";
import { compareStamps } from "../../../../shared/cluster/consensus/clock.ts";
import { recordKeyOf, registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import {
  type Ballot,
  type Value,
  type Written,
} from "../../../../shared/cluster/consensus/value.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import { judgeReplacement, withOverwritten } from "../../../../shared/files/overwritten_file.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { isUserData, judgeFork, lateMs, predatesLoss } from "../../../../shared/names/forks.ts";
import { orAborted } from "../../../../shared/peer/wait.ts";
import { lacksContent } from "../../../../shared/names/key_record.ts";
import type { Database } from "../../../platform/disk/database.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import { readRegister } from "../../cluster/consensus/committed_rows.ts";
import type { ConsensusDriver } from "../../cluster/consensus/consensus_driver.ts";
import { ringPlacement } from "../../cluster/consensus/ring_placement.ts";
import type { Catalog, CatalogChange } from "../../names/catalog.ts";
import {
  hasOverwritten,
  type Overwritten,
  readOverwritten,
} from "../../names/overwritten_table.ts";
import type { Operate } from "../../names/records.ts";

export interface RollbackWatchPorts {
  readonly database: Database;
  readonly catalog: Pick<Catalog, "onChange">;
  readonly consensus: Pick<ConsensusDriver, "answers" | "history" | "justAccepted" | "onForgotten">;
  readonly operate: Operate;
  /** The reports of the other members. */
  readonly reports: () => readonly (NodeReport | undefined)[];
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  readonly log: Pick<Log, "warn">;
}

/** How long health reports a rollback. */
const reportedMs = 24 * 3_600_000;
/** Further changes return to their voters when a client next uses them. */
const suspectsMax = 50_000;
/** A file that may have lost a fork is kept if a rollback is noticed this close to that. */
const doubtMs = 10 * 60_000;
const batchSize = 32;
const everyMs = 100;
const retryMs = 2_000;

/** The rollback watch of one node. */
export class RollbackWatch {
  readonly #ports: RollbackWatchPorts;
  readonly #startedAt: number;
  /** The versions of late changes, by register key. */
  readonly #suspects = new Map<string, Ballot>();
  #noticedAt: number | undefined;
  #afterId = 0;
  #kept = 0;
  #wake: () => void = () => {};

  constructor(ports: RollbackWatchPorts) {
    this.#ports = ports;
    this.#startedAt = ports.now();
    this.#noticedAt = ports.database.readOne<{ at: number }>("SELECT at FROM rollback_noticed")?.at;
    ports.consensus.onForgotten((version) => this.#notice(version));
    ports.catalog.onChange((changes) => changes.forEach((change) => this.#observe(change)));
  }

  worker(): WorkerOptions {
    return {
      name: "rollback watch",
      needs: ["isWritable"],
      everyMs,
      step: (signal) => orAborted(this.#step(), signal),
      onStart: (wake) => this.#wake = wake,
    };
  }

  /** Whether overwritten records wait to be written back. No catalog lists their blocks. */
  get isSaving(): boolean {
    return hasOverwritten(this.#ports.database);
  }

  /** When this node noticed a rollback, if that was recently. */
  report(): NodeReport["rollback"] {
    const at = this.#noticedAt;
    return at !== undefined && Math.abs(this.#ports.now() - at) < reportedMs ? { at } : undefined;
  }

  #notice(forgotten: Ballot): void {
    const { consensus, database, now, log } = this.#ports;
    // Doubts are judged by this time, so later evidence must renew it.
    const isKnown = Math.abs(now() - (this.#noticedAt ?? Infinity)) < doubtMs / 2;
    if (isKnown || predatesLoss(forgotten, consensus.history())) return;
    const at = this.#noticedAt = Math.floor(now());
    log.warn("rollback_noticed", { help: "nodes have forgotten changes; see skyring health" });
    database.write([{ sql: "INSERT OR REPLACE INTO rollback_noticed VALUES (1, ?)", params: [at] }])
      .catch((error) => log.warn("health_not_saved", { error }));
  }

  #observe({ entry: { key, value }, before }: CatalogChange): void {
    if (before && judgeReplacement(before, { winner: value, now: this.#ports.now() })) this.#wake();
    if (!this.#isLate(value) || this.#suspects.size >= suspectsMax) return;
    const register = registerKey(key);
    // A rename's mark keeps the file's old stamp, so every renamed file would be looked up.
    if (compareBallots(this.#ports.consensus.justAccepted(register), value.version) >= 0) return;
    if (!this.#ports.consensus.answers(ringPlacement.slotOf(register))) return;
    this.#suspects.set(register, value.version);
    if (this.#suspects.size === 1) this.#wake();
  }

  #isLate({ stamp }: Value): boolean {
    return stamp[0] < Math.max(this.#startedAt, this.#ports.now() - lateMs);
  }

  async #step(): Promise<StepReport> {
    const { database } = this.#ports;
    const saved = readOverwritten(database, { after: this.#afterId, limit: batchSize });
    this.#afterId = saved[batchSize - 1]?.id ?? 0;
    const written = await Promise.all(saved.map((one) => this.#writeBack(one)));
    const drops = saved.filter((_, at) => written[at]).map(({ drop }) => drop);
    if (drops.length > 0) await database.write(drops);
    const hasProbed = await this.#probe();
    const isIdle =
      this.#suspects.size + readOverwritten(database, { after: 0, limit: 1 }).length === 0;
    return {
      more: !isIdle && (hasProbed || drops.length > 0 || this.#afterId > 0),
      restMs: isIdle ? reportedMs : retryMs,
      progress: this.report() === undefined
        ? "no rollback is known"
        : `${counted(this.#kept, "overwritten record")} saved after a rollback`,
    };
  }

  /** Reads some late changes that this node's registers lack. @returns whether any was settled */
  async #probe(): Promise<boolean> {
    const { database, operate } = this.#ports;
    const batch = this.#suspects.entries().take(batchSize).toArray();
    await database.preload(batch, ([register]) => readRegister(database, register));
    let [settled, asked] = [0, 0];
    await Promise.all(batch.map(async ([register, version]) => {
      const [key, own] = [recordKeyOf(register), readRegister(database, register)];
      this.#suspects.delete(register);
      if (key === undefined || compareBallots(own?.version ?? null, version) >= 0) settled++;
      else if ((await operate(key, { kind: "get" })).kind === "ok") asked++;
      else this.#suspects.set(register, version);
    }));
    // The sample shows that this node was merely offline.
    if (asked === batchSize && this.report() === undefined) this.#suspects.clear();
    return settled + asked > 0;
  }

  /** @returns whether nothing more can be done with a saved record */
  async #writeBack({ key: register, value, doubtedAt }: Overwritten): Promise<boolean> {
    const { consensus, operate, now } = this.#ports;
    const key = recordKeyOf(register);
    if (key === undefined || value === undefined) return true;
    if (predatesLoss(value.version, consensus.history())) return true;
    if (doubtedAt === null) this.#notice(value.version);
    else if (!this.#wasNoticedSince(doubtedAt - doubtMs)) {
      // After a start, the reports of the other nodes have yet to arrive.
      return Math.abs(now() - Math.max(doubtedAt, this.#startedAt)) >= doubtMs;
    }
    if (!isUserData(key)) return true;
    const edit = (present: Value | undefined) =>
      present && joinFork({ key, value }, { present, now: now() });
    const { kind } = await operate(key, { kind: "edit", edit });
    if (kind === "ok") this.#kept++;
    return kind === "ok" || kind === "failed";
  }

  /** A node that was offline since its doubt can learn of the rollback much later. */
  #wasNoticedSince(at: number): boolean {
    const noticed = [this.report(), ...this.#ports.reports().map((report) => report?.rollback)];
    return noticed.some((one) => one !== undefined && one.at > at);
  }
}

/** The later write of a fork becomes current. Of a file, the other one becomes a version. */
function joinFork(
  lost: CatalogEntry,
  { present, now }: { readonly present: Value; readonly now: number },
): Written | undefined {
  const isLater = judgeFork(lost.value, present) === "certain" && !lacksContent(lost) &&
    compareStamps(lost.value.stamp, present.stamp) > 0;
  const [winner, loser] = isLater ? [lost.value, present] : [present, lost.value];
  const next = lost.key.kind === "file" ? withOverwritten(winner, { loser, now }) : winner;
  if (next === present) return undefined;
  const { stamp, deleted, body, content } = next;
  return { stamp, deleted, body, ...content && { content } };
}
