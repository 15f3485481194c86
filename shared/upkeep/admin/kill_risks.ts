// Decides whether a pool can lose a node in a failure drill without an outage.

import type { NodeId } from "../../base/ids.ts";
import { counted } from "../../base/words.ts";
import { majority } from "../../cluster/consensus/roster_change.ts";
import { allSlots, decidersOf } from "../../cluster/ring/placement.ts";
import type { Roster } from "../../cluster/ring/roster.ts";
import type { MovePlan } from "./job.ts";

interface KillFacts {
  readonly roster: Roster | undefined;
  /** The members that can vote now. */
  readonly voting: readonly NodeId[];
  readonly isOnlyRelay: boolean;
  /** An estimate assumes that owners have their blocks, so it proves nothing if this is true. */
  readonly mayLackCopies: boolean;
}

/** Describes what would fail without the node of a stop plan. Empty if the drill is safe. */
export function killRisks(
  { node, lost, estimated }: MovePlan,
  { roster, voting, isOnlyRelay, mayLackCopies }: KillFacts,
): string[] {
  const losesQuorum = (voters: readonly NodeId[]): boolean =>
    voters.filter((id) => id !== node && voting.includes(id)).length < majority(voters.length);
  const stopsWrites = roster === undefined || losesQuorum(roster.council) ||
    allSlots().some((slot) => losesQuorum(decidersOf(roster, slot)));
  return [
    ...stopsWrites ? ["writes would fail for lack of a quorum"] : [],
    ...lost > 0 ? [`${counted(lost, "block")} would have no readable copy`] : [],
    ...estimated && mayLackCopies
      ? ["copies may be missing, and it has too many blocks to check now"]
      : [],
    ...isOnlyRelay ? ["some nodes would lose their only relay"] : [],
  ];
}

interface CopyFacts {
  /** The members that are offline, or have not reported that they hold all their blocks. */
  readonly incomplete: readonly NodeId[];
  /** The members that are online and full. */
  readonly full: readonly NodeId[];
  /** How many blocks had too few copies in the pool's count, or null if that count is outdated. */
  readonly blocksShort: number | null;
}

/**
 * Whether some block may have too few copies. A full member never reports that it holds all its
 * blocks, because other members store some in its place. Only the pool's count includes those.
 */
export function mayLackCopies({ incomplete, full, blocksShort }: CopyFacts): boolean {
  return incomplete.some((id) => !full.includes(id) || blocksShort !== 0);
}
