// Timers and sizes of simulated nodes. Most are those of the product. Tombstones and hellos have
// shorter times, since a run lasts only seconds. Pages and histories are tiny, so that every run
// has paged reads, trimmed rosters and jumps.

import type { Prng } from "../../shared/base/prng.ts";
import { extensionMsOf } from "../../shared/cluster/consensus/attempt.ts";
import { consensusSettings } from "../../shared/cluster/consensus/consensus.ts";
import type { ConsensusSettings } from "../../shared/cluster/consensus/consensus_port.ts";
import type { Profile } from "./profiles.ts";

/** How long a client waits before it sends its change to a second node. */
export const resendMs = { min: 20, max: 320 } as const;

/** The longest time that a node works on an operation, including the extension of P12. */
export function operationMsMax({ deadlineMs, slowness }: Profile): number {
  return deadlineMs + (slowness === undefined ? 0 : extensionMsOf(deadlineMs));
}

/** Whether a tombstone is kept until every operation that it lists has ended, as T7 demands. */
export function outlivesRequests(profile: Profile): boolean {
  return profile.tombstoneMs > resendMs.max + operationMsMax(profile);
}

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
    attemptMsMax: profile.slowness === undefined
      ? profile.deadlineMs
      : consensusSettings.attemptMsMax,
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
