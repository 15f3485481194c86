// Timers and sizes of simulated nodes. Most are those of the product. Tombstones and hellos have
// shorter times, since a run lasts only seconds. Pages and histories are tiny, so that every run
// has paged reads, trimmed rosters and jumps.

import type { Prng } from "../../shared/base/prng.ts";
import { consensusSettings } from "../../shared/cluster/consensus/consensus.ts";
import type { ConsensusSettings } from "../../shared/cluster/consensus/consensus_port.ts";
import type { Profile } from "./profiles.ts";

/** Deadline of an operation in the simulator: short, to test the rules about deadlines. */
export const simDeadlineMs = 3_000;

/** Whether tombstones live long enough to reach all catalogs, as T4 demands. */
export function outlivesCopies({ tombstoneMs }: Profile): boolean {
  return tombstoneMs >= 10_000;
}

/** Settings for one run. @throws never */
export function simSettings(prng: Prng, profile: Profile): ConsensusSettings {
  const noticesPauses = prng.chance(0.7);
  return {
    ...consensusSettings,
    helloMs: prng.between(100, 200),
    attemptMsMax: profile.slowness === undefined ? simDeadlineMs : consensusSettings.attemptMsMax,
    settleMs: 300,
    tombstoneAgeMs: profile.tombstoneMs,
    tombstoneRestMs: outlivesCopies(profile) ? 5_000 : 0,
    tombstoneScanMs: 400,
    tombstoneStepMs: 100,
    pauseMs: noticesPauses ? consensusSettings.pauseMs : Number.MAX_SAFE_INTEGER,
    handoverSlots: prng.pick([1, 2, 512]) ?? 1,
    slotsPerMessage: prng.pick([1, 2, 256]) ?? 1,
    rowsPerPage: prng.pick([1, 2, 256]) ?? 1,
    historyKeep: prng.pick([1, 4, 64]) ?? 1,
  };
}
