// Records of an ended chain, offered to the next one (CONSENSUS.md F2). Every former member offers
// all that it has. A decided value is at a majority, so one living member of that majority is
// enough. Versions of two chains cannot be compared, so the later stamp wins. The stamps of one
// register grow with each change (operation.ts).

import { equals } from "uint8arrays/equals";
import type { NodeId } from "../../base/ids.ts";
import type { Roster } from "../ring/roster.ts";
import type { Change } from "./consensus_port.ts";
import { compareStamps, stampIsPlausible } from "./clock.ts";
import { holds } from "./operation.ts";
import type { Value, Written } from "./value.ts";
import { isClockSet } from "../../base/trusted_time.ts";

/** The part of a value that moves to the next chain. Copies from a catalog lack the content. */
export interface OfferedValue extends Written {
  /** Its stamp came from a wrong clock and was replaced, so nobody knows how old it is. */
  readonly isUndated?: true;
}

/**
 * An offer as a pool can take it at wall time `now` (ms). Nodes refuse a stamp that is far ahead,
 * and such a stamp would win over every later change. So it becomes `now`, and replaces nothing.
 */
export function offeredAt(offered: OfferedValue, now: number): OfferedValue {
  if (stampIsPlausible(offered.stamp, now) || !isClockSet(now)) return offered;
  return { ...offered, stamp: [Math.floor(now), 0], isUndated: true };
}

/**
 * The change that writes an offer if the register is absent or older, or has the same value without
 * its content. @throws never
 */
export function offerOf(offered: OfferedValue): Change {
  return { kind: "edit", edit: (present) => offeredOver(offered, present) };
}

/** What the offer writes over a value; undefined leaves it. @throws never */
export function offeredOver(
  { stamp, deleted, body, content, isUndated }: OfferedValue,
  present: Value | undefined,
): Written | undefined {
  const offered = { stamp, deleted, body, ...(content === undefined ? {} : { content }) };
  if (isUndated && present !== undefined) {
    const lacksIt = !present.deleted && present.content === undefined && content !== undefined;
    return lacksIt && equals(present.body, body) ? offered : undefined;
  }
  const isLater = holds({ kind: "older", stamp }, present);
  return isLater || completes(offered, present) ? offered : undefined;
}

/** Whether an offer has the content that an equal value lacks. @throws never */
export function completes(offered: OfferedValue, present: OfferedValue | undefined): boolean {
  return present !== undefined && present.content === undefined && offered.content !== undefined &&
    compareStamps(present.stamp, offered.stamp) === 0;
}

/**
 * Members of ended pools that went into the present one and are not in its roster yet. They enter
 * one after the other, and names of their pool may lie on the last of them. @throws never
 */
export function membersToCome(
  { lineage, members }: Pick<Roster, "lineage" | "members">,
  ended: readonly Roster[],
): readonly NodeId[] {
  if (ended.length === 0) return []; // each operation asks
  const former = ended.filter(({ into }) => into === lineage)
    .flatMap((roster) => roster.members.map(({ id }) => id));
  return former.filter((id) => !members.some((member) => member.id === id));
}

/** The latest of several values of one key, if possible with its content. @throws never */
export function latestOf(values: readonly OfferedValue[]): OfferedValue | undefined {
  return values.toSorted((left, right) =>
    compareStamps(right.stamp, left.stamp) ||
    Number(left.content === undefined) - Number(right.content === undefined)
  )[0];
}
