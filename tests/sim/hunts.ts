// How the simulator catches each broken rule: the profile that tests it, a seed that catches it,
// and whether safety or only progress fails. A change of consensus changes what a seed does, so the
// following seeds are tried too. Random runs seldom reach some rules. Those have a schedule in
// schedules.ts.

import { stories } from "./meeting.ts";
import { type Mutant, type Simulator, simulatorWith } from "./mutants.ts";
import { profileNamed } from "./profiles.ts";

/** Where to look for the first failure of a mutant. */
export interface Hunt {
  readonly mutant: Mutant;
  /** Name of a profile or of a story. */
  readonly profile: string;
  /** A seed that is known to catch it, and the first one that is tried. */
  readonly seed: number;
  /** After this many runs the mutant counts as not caught. */
  readonly runs: number;
  readonly fails: "safety" | "progress";
}

/** The first seed of a hunt that catches its mutant; undefined if none does. */
export async function hunt(
  { mutant, profile: name, runs, fails, seed }: Hunt,
): Promise<number | undefined> {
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
    if (dead) return options.seed;
  }
  return undefined;
}

/** One hunt for each mutant. The limits are several times the usual number of runs. */
export const hunts: readonly Hunt[] = [
  { mutant: "forget-adopted-roster", profile: "crashes", seed: 1, runs: 40, fails: "safety" },
  { mutant: "damaged-row-is-empty", profile: "damage", seed: 1, runs: 20, fails: "safety" },
  { mutant: "handover-skips-damage", profile: "damage", seed: 5, runs: 40, fails: "safety" },
  { mutant: "damage-forgets-promise", profile: "damage", seed: 24, runs: 99, fails: "safety" },
  { mutant: "point-by-hash-alone", profile: "points", seed: 1, runs: 20, fails: "safety" },
  { mutant: "points-dealt-anew", profile: "points", seed: 1, runs: 20, fails: "safety" },
  { mutant: "old-point-taken-back", profile: "points", seed: 2, runs: 40, fails: "safety" },
  { mutant: "voters-without-feature", profile: "calm-changes", seed: 1, runs: 20, fails: "safety" },
  { mutant: "late-voters-request", profile: "late-changes", seed: 152, runs: 150, fails: "safety" },
  { mutant: "force-forgets-voters", profile: "disks-five", seed: 2, runs: 40, fails: "safety" },
  { mutant: "rule-without-feature", profile: "churn-upgrade", seed: 1, runs: 5, fails: "safety" },
  { mutant: "force-forgets-rule", profile: "disks-upgrade", seed: 1, runs: 60, fails: "safety" },
  { mutant: "old-node-joins-late", profile: "churn-upgrade", seed: 39, runs: 60, fails: "safety" },
  { mutant: "voters-ignore-zones", profile: "calm-changes", seed: 1, runs: 20, fails: "safety" },
  { mutant: "five-of-four", profile: "churn-five", seed: 24, runs: 40, fails: "safety" },
  { mutant: "five-in-any-zones", profile: "churn-five", seed: 9, runs: 40, fails: "safety" },
  {
    mutant: "carry-five-to-three",
    profile: "splits-changes",
    seed: 84,
    runs: 300,
    fails: "safety",
  },
  { mutant: "two-of-five-read", profile: "splits-changes", seed: 275, runs: 300, fails: "safety" },
  { mutant: "two-of-five-accept", profile: "splits-five", seed: 10, runs: 100, fails: "safety" },
  { mutant: "arriving-answers", profile: "returns", seed: 2, runs: 40, fails: "safety" },
  { mutant: "previous-configuration-only", profile: "storm", seed: 7, runs: 60, fails: "safety" },
  { mutant: "one-yes-stops", profile: "rivals", seed: 11, runs: 80, fails: "safety" },
  { mutant: "one-owner-read", profile: "returns", seed: 11, runs: 60, fails: "safety" },
  { mutant: "carry-three-to-one", profile: "late", seed: 154, runs: 200, fails: "safety" },
  { mutant: "sole-though-read", profile: "growth", seed: 3, runs: 100, fails: "safety" },
  { mutant: "former-drops-at-once", profile: "returns", seed: 2, runs: 40, fails: "safety" },
  { mutant: "former-drops-on-majority", profile: "exodus", seed: 5, runs: 40, fails: "progress" },
  { mutant: "leaver-exits-early", profile: "exodus", seed: 3, runs: 40, fails: "progress" },
  { mutant: "reply-before-disk", profile: "crashes", seed: 2, runs: 60, fails: "safety" },
  { mutant: "created-by-majority", profile: "fresh", seed: 34, runs: 100, fails: "safety" },
  { mutant: "created-read-by-majority", profile: "fresh", seed: 532, runs: 100, fails: "safety" },
  { mutant: "created-outranks", profile: "fresh", seed: 112, runs: 100, fails: "safety" },
  { mutant: "created-void-too-soon", profile: "fresh", seed: 552, runs: 100, fails: "safety" },
  { mutant: "kept-unpromised", profile: "calm", seed: 24, runs: 100, fails: "safety" },
  { mutant: "kept-follows-any-value", profile: "calm", seed: 15, runs: 100, fails: "safety" },
  { mutant: "kept-by-minority", profile: "tombs", seed: 69, runs: 100, fails: "safety" },
  { mutant: "register-forgets-promises", profile: "tombs", seed: 2, runs: 40, fails: "safety" },
  { mutant: "council-forgets-promises", profile: "rivals", seed: 1, runs: 40, fails: "safety" },
  { mutant: "ignore-accepted-roster", profile: "rivals", seed: 33, runs: 150, fails: "safety" },
  { mutant: "minority-council", profile: "rivals", seed: 3, runs: 40, fails: "safety" },
  { mutant: "read-without-write-back", profile: "returns", seed: 275, runs: 150, fails: "safety" },
  { mutant: "failed-without-accept", profile: "rivals", seed: 72, runs: 150, fails: "safety" },
  { mutant: "retry-forgets-attempts", profile: "tombs", seed: 1, runs: 20, fails: "safety" },
  { mutant: "requests-forgotten", profile: "calm", seed: 2, runs: 40, fails: "safety" },
  { mutant: "stand-ins-counted", profile: "crashes", seed: 1, runs: 40, fails: "safety" },
  { mutant: "wiped-keeps-identity", profile: "wipes", seed: 142, runs: 150, fails: "safety" },
  { mutant: "pool-unmet", profile: "meeting", seed: 5, runs: 40, fails: "safety" },
  { mutant: "pool-of-any-age", profile: "meeting", seed: 1, runs: 40, fails: "safety" },
  { mutant: "given-up-is-empty", profile: "disks", seed: 3, runs: 100, fails: "safety" },
  { mutant: "force-without-consent", profile: "disks", seed: 133, runs: 100, fails: "progress" },
  { mutant: "tombstone-on-majority", profile: "returns", seed: 65, runs: 600, fails: "safety" },
  { mutant: "tombstone-too-young", profile: "tombs", seed: 2, runs: 200, fails: "safety" },
  { mutant: "tombstone-by-one-clock", profile: "clocks", seed: 87, runs: 400, fails: "safety" },
];
