// Recognizes two decided values of one key of which neither replaced the other. Consensus decides
// such a pair only if its voters have forgotten one of them (CONSENSUS.md, "Rollbacks").

import { catalogStaleMsMax } from "../base/limits.ts";
import { sameBallot } from "../cluster/consensus/ballot.ts";
import { compareStamps } from "../cluster/consensus/clock.ts";
import type { Ballot, RecordKey, Value } from "../cluster/consensus/value.ts";
import type { Roster } from "../cluster/ring/roster.ts";
import { isOwnName } from "./own_names.ts";

/** A change reaches every running node sooner than this. */
export const lateMs = 10_000;

/**
 * Whether `winner`, which has the higher version, was written without regard to `loser`. A value
 * lists only its last versions. Beyond those, only the stamps can show a fork, and they come from
 * clocks, so it is then merely "likely".
 */
export function judgeFork(loser: Value, winner: Value): "certain" | "likely" | undefined {
  if (mayBeRecreated(loser, winner)) return undefined;
  if (isFarBehind(loser, winner)) {
    return compareStamps(loser.stamp, winner.stamp) > 0 ? "likely" : undefined;
  }
  return winner.recent.some((one) => sameBallot(one, loser.version)) ? undefined : "certain";
}

/** Nobody can tell which of two internal records is safe: the later one may undo a revocation. */
export function isUserData({ kind, name }: RecordKey): boolean {
  return kind === "key" || kind === "file" && !isOwnName(name) && !name.endsWith("/");
}

/** Whether the key may have been deleted, and created again after its tombstone had expired. */
export function mayBeRecreated(loser: Value, winner: Value): boolean {
  return winner.stamp[0] - loser.stamp[0] > catalogStaleMsMax;
}

/** Whether `winner` has had too many changes to list the version of `loser`. */
export function isFarBehind(loser: Value, winner: Value): boolean {
  return winner.n - loser.n >= winner.recent.length;
}

/** Whether voters may lack a version because nodes were declared lost after its epoch (H5). */
export function predatesLoss([epoch]: Ballot, history: readonly Roster[]): boolean {
  const latest = history.at(-1)?.lost.at(-1);
  const declaring = history.find(({ lost }) => latest !== undefined && lost.includes(latest));
  return declaring !== undefined && epoch < declaring.epoch;
}
