// Decides whether an encrypted backup may be pruned now, and which of its runs go. Old runs are
// worth most when something has just gone wrong, so every doubt stops it.

import { healthApi } from "../../shared/api/endpoints/health_endpoints.ts";
import {
  doubtAbout,
  droppedOldRuns,
  droppedRuns,
  firstRuns,
  type KeepRule,
  type KeptRun,
  type MinAge,
} from "../../shared/backup/keep_rule.ts";
import { runsUpTo } from "../../shared/backup/run_times.ts";
import { hasCode, messageOf } from "../../shared/base/errors.ts";
import { counted } from "../../shared/base/words.ts";
import { formatSize } from "../../shared/base/units.ts";
import { dayMs } from "../../shared/files/buckets/lifecycle.ts";
import { callApi } from "../../web/client/api_call.ts";
import { unlessDamaged } from "../engine/upkeep/rescue/backup_port.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import type { PackBackup } from "./packs/pack_backup.ts";
import { type Pruned, prunePacks } from "./packs/pack_prune.ts";
import { refusalCauseOf } from "../transfer/s3/store_errors.ts";
import type { LockedBackup } from "./backup_target.ts";
import { mergeIndexes } from "./packs/merged_indexes.ts";

interface PruneRequest extends Pick<LockedBackup, "backup" | "lock"> {
  readonly keep: KeepRule;
  readonly minAge?: MinAge | undefined;
  /** Whether to prune even if runs are damaged or the pool has shrunk. */
  readonly isForced?: boolean;
  /** Whether this prune is the last step of a backup run. */
  readonly followsRun?: boolean;
  /** A run that this command had to repeat. It stays, but must not displace an older run. */
  readonly repeatedRun?: number | undefined;
  /** The latest of all known clocks. */
  readonly now: number;
}

interface ListedRun extends KeptRun {
  /** Whether another access key may have written it. */
  readonly isForeign: boolean;
}

/** A prune that must wait until a hold is released. The backup itself needs no attention. */
export class PrunePostponed extends CliFailure {}

/** Prunes by a rule, and says so. @throws {CliFailure} with the reason if it may not, or cannot */
export async function pruneBackup(
  { client, output, signal }: BackupPorts,
  request: PruneRequest,
): Promise<Pruned> {
  const { backup, lock, keep, now, minAge, isForced = false, followsRun } = request;
  const refusal = (why: string) =>
    new CliFailure(exitCodes.failed, `Cannot prune ${backup.name}: ${why}`);
  const { problems } = await callApi(client, healthApi.getHealth);
  if (!isForced && problems.some(({ code }) => code === "no_quorum")) {
    throw refusal("too few nodes are online to tell whether a folder is on hold");
  }
  const all = await runsOf(backup);
  if (all.length === 0) throw refusal("it has no finished run");
  const dated = runsUpTo(backup.runs, now);
  const runs = all.filter(({ at }) => dated.includes(at) && at !== request.repeatedRun);
  const unwanted = minAge ? droppedOldRuns(runs, { keep, minAge }) : droppedRuns(runs, keep);
  // Even a forced prune spares runs, since a thief can cause the doubts that ask for --force.
  const spared = new Set(sparedRuns(backup, { runs, keep }));
  const dropped = unwanted.filter((at) => !spared.has(at));
  if (problems.some(({ code }) => code === "mass_change")) {
    const text = `Pruning of ${backup.name} is postponed: the pool has a hold after a mass ` +
      "change. To review and release the hold, see skyring holds";
    const code = followsRun && dropped.length === 0 ? exitCodes.done : exitCodes.failed;
    throw new PrunePostponed(code, text);
  }
  const judged = runs.length > 0 ? runs : all;
  const doubt = judged[0]?.isComplete ? doubtAbout(judged, now) : "its last run is incomplete";
  if (doubt !== undefined && !isForced) {
    throw refusal(`${doubt}. Use --prune --force to prune anyway`);
  }
  const order = { dropped, lock, isForced, signal };
  const pruned = await prunePacks(backup, order).catch((error) => {
    if (hasCode(error, "corrupt")) throw refusal(error.message);
    if (refusalCauseOf(error) !== "denied") throw error;
    const first = followsRun ? "Leave out --keep, and run" : "Run";
    const text = `${error.message}. ${first} --prune with an access key that has delete permission`;
    throw refusal(text);
  });
  await updateMergedIndexes({ output, signal }, backup);
  if (pruned.unindexedPacks !== undefined) {
    const packs = counted(pruned.unindexedPacks, "pack");
    output.warn(`kept ${packs} without a readable index, which a damaged run may need`);
  }
  const isHidden = (await backup.store.blindSpots()).versions;
  if (isHidden) {
    pruned.freedBytes = 0;
    output.warn("the bucket keeps the deleted objects until a lifecycle rule expires them");
  }
  const { runs: count, freedBytes, lockedRuns } = pruned;
  const days = Math.round(await backup.store.retentionMs() / dayMs);
  const period = days === 0 ? "" : ` (the bucket locks a new run for ${counted(days, "day")})`;
  const locked = lockedRuns === 0 ? "" : `; object lock still keeps ${lockedRuns} more${period}`;
  const freed = formatSize(Math.max(0, freedBytes));
  output.say(`pruned ${counted(count, "run")}, freed ${freed}${locked}`);
  if (dropped.length < unwanted.length) {
    const more = counted(unwanted.length - dropped.length, "more run");
    const cause = "another access key or an earlier release has added runs";
    output.say(`kept ${more}, the first of each period, since ${cause}`);
  }
  return pruned;
}

/** Merges the indexes of new packs. A failure only causes a warning, since no run needs them. */
export async function updateMergedIndexes(
  { output, signal }: Pick<BackupPorts, "output" | "signal">,
  backup: PackBackup,
): Promise<void> {
  await mergeIndexes(backup).catch((error) => {
    signal.throwIfAborted();
    output.warn(`could not merge indexes, so a restore may start slowly: ${messageOf(error)}`);
  });
}

/** Another access key may be an append-only one that a thief uses to displace the good runs. */
function sparedRuns(
  backup: PackBackup,
  { runs, keep }: { readonly runs: readonly ListedRun[]; readonly keep: KeepRule },
): number[] {
  if (!runs.some(({ isForeign }) => isForeign)) return [];
  const received = runs.map((run) => ({ ...run, localAt: localTime(backup.writtenAtOf(run.at)) }));
  return firstRuns(received, keep);
}

function localTime(at: number): number {
  return at - new Date(at).getTimezoneOffset() * 60_000;
}

/** A run that cannot be read counts as an incomplete one. */
async function runsOf(backup: PackBackup): Promise<ListedRun[]> {
  const { keyId } = backup.store;
  const runs: ListedRun[] = [];
  for (const at of backup.runs) {
    const run = await unlessDamaged(backup.documentOf(at));
    const { files = 0, failed, pool } = run?.totals ?? {};
    const isForeign = keyId !== undefined && run !== undefined && run.writer !== keyId;
    runs.push({ at, localAt: localTime(at), files, pool, isComplete: failed === 0, isForeign });
  }
  return runs;
}
