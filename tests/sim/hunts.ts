// How the simulator catches each broken rule: the profiles that test it, the first seed, the
// maximum number of runs, and whether safety or only progress fails. Random runs seldom reach some
// rules. Those have a schedule in schedules.ts.

import { stories } from "./meeting.ts";
import { type Mutant, type Simulator, simulatorWith } from "./mutants.ts";
import { profileNamed } from "./profiles.ts";
import type { RunReport } from "./run.ts";

/** Where to look for the first failure of a mutant. */
export interface Hunt {
  readonly mutant: Mutant;
  /** Name of a profile or of a story. */
  readonly profile: string;
  /** The first seed, one that caught it, for a mutant that few seeds reach; 1 by default. */
  readonly seed?: number;
  /** After this many runs the mutant counts as not caught. */
  readonly runs: number;
  readonly fails: "safety" | "progress";
}

/** The first failing report of a hunt, with the number of runs; undefined: the mutant survived. */
export async function hunt(
  { mutant, profile: name, runs, fails, seed = 1 }: Hunt,
): Promise<{ readonly report: RunReport; readonly runs: number } | undefined> {
  const { run, tell }: Simulator = await simulatorWith(mutant);
  const profile = profileNamed(name);
  const story = stories.find((one) => one === name);
  for (let count = 1; count <= runs; count++) {
    const options = { seed: seed + count - 1 };
    const report = profile !== undefined
      ? run({ profile, ...options })
      : story !== undefined
      ? tell({ story, ...options })
      : undefined;
    if (report === undefined) throw new Error(`Cannot hunt ${mutant}: no profile ${name}`);
    const dead = report.violations.length > 0 || (fails === "progress" && report.stuck !== null);
    if (dead) return { report, runs: count };
  }
  return undefined;
}

/** One hunt for each mutant. The limits are several times the usual number of runs. */
export const hunts: readonly Hunt[] = [
  { mutant: "forget-adopted-roster", profile: "crashes", runs: 40, fails: "safety" },
  { mutant: "point-by-hash-alone", profile: "points", runs: 20, fails: "safety" },
  { mutant: "points-dealt-anew", profile: "points", runs: 20, fails: "safety" },
  { mutant: "old-point-taken-back", profile: "points", runs: 40, fails: "safety" },
  { mutant: "arriving-answers", profile: "returns", runs: 40, fails: "safety" },
  { mutant: "previous-configuration-only", profile: "storm", runs: 60, fails: "safety" },
  { mutant: "one-yes-stops", profile: "rivals", runs: 80, fails: "safety" },
  { mutant: "one-owner-read", profile: "returns", runs: 60, fails: "safety" },
  { mutant: "carry-three-to-one", profile: "late", seed: 62, runs: 200, fails: "safety" },
  { mutant: "sole-though-read", profile: "growth", runs: 100, fails: "safety" },
  { mutant: "former-drops-at-once", profile: "returns", runs: 40, fails: "safety" },
  { mutant: "former-drops-on-majority", profile: "exodus", runs: 40, fails: "progress" },
  { mutant: "leaver-exits-early", profile: "exodus", runs: 40, fails: "progress" },
  { mutant: "reply-before-disk", profile: "crashes", runs: 60, fails: "safety" },
  { mutant: "created-by-majority", profile: "fresh", seed: 29, runs: 100, fails: "safety" },
  { mutant: "created-read-by-majority", profile: "fresh", seed: 395, runs: 100, fails: "safety" },
  { mutant: "created-outranks", profile: "fresh", seed: 71, runs: 100, fails: "safety" },
  { mutant: "created-void-too-soon", profile: "fresh", seed: 438, runs: 100, fails: "safety" },
  { mutant: "kept-unpromised", profile: "calm", seed: 125, runs: 100, fails: "safety" },
  { mutant: "kept-follows-any-value", profile: "calm", runs: 100, fails: "safety" },
  { mutant: "kept-by-minority", profile: "tombs", runs: 100, fails: "safety" },
  { mutant: "register-forgets-promises", profile: "tombs", runs: 40, fails: "safety" },
  { mutant: "council-forgets-promises", profile: "rivals", runs: 40, fails: "safety" },
  { mutant: "ignore-accepted-roster", profile: "rivals", runs: 150, fails: "safety" },
  { mutant: "minority-council", profile: "rivals", runs: 40, fails: "safety" },
  { mutant: "read-without-write-back", profile: "returns", seed: 24, runs: 150, fails: "safety" },
  { mutant: "failed-without-accept", profile: "rivals", seed: 38, runs: 150, fails: "safety" },
  { mutant: "retry-forgets-attempts", profile: "tombs", runs: 20, fails: "safety" },
  { mutant: "requests-forgotten", profile: "calm", runs: 40, fails: "safety" },
  { mutant: "stand-ins-counted", profile: "crashes", runs: 40, fails: "safety" },
  { mutant: "wiped-keeps-identity", profile: "wipes", seed: 19, runs: 150, fails: "safety" },
  { mutant: "pool-unmet", profile: "meeting", runs: 40, fails: "safety" },
  { mutant: "pool-of-any-age", profile: "meeting", runs: 40, fails: "safety" },
  { mutant: "given-up-is-empty", profile: "disks", runs: 100, fails: "safety" },
  { mutant: "force-without-consent", profile: "disks", runs: 100, fails: "progress" },
  { mutant: "tombstone-on-majority", profile: "returns", runs: 600, fails: "safety" },
  { mutant: "tombstone-too-young", profile: "tombs", runs: 200, fails: "safety" },
  { mutant: "tombstone-by-one-clock", profile: "clocks", seed: 20, runs: 400, fails: "safety" },
];
