// Finds the nodes that a pool has lost and not replaced, from its chain of rosters. A member that
// went without taking its turn to leave was expelled. It counts until it is back, is forgotten, or
// a new node has taken its place.

import type { NodeId } from "../../base/ids.ts";
import type { Roster } from "../../cluster/ring/roster.ts";

/**
 * @param history rosters of ascending epochs, the present one last
 * @param lastEpochOf the last epoch that a node reported, if known: a replacement may have joined
 * while the pool still waited for the node
 * @returns each node with the first epoch without it, the earliest first
 */
export function expelledIn(
  history: readonly Roster[],
  lastEpochOf: (id: string) => number | undefined,
): { readonly id: string; readonly epoch: number }[] {
  const present = history.at(-1);
  if (present === undefined) return [];
  const gone = allExpelledIn(history);
  const firstEpochOf = (id: string) =>
    history.flatMap(({ members }) => members).find((member) => member.id === id)?.since ?? 0;
  // A member that was expelled itself and came back replaces nobody.
  const entries = gone.size === 0 ? [] : present.members.map(({ id }) => firstEpochOf(id));
  entries.sort((one, other) => one - other);
  return [...gone].filter(([id, epoch]) => {
    const lastEpoch = Math.min(lastEpochOf(id) ?? Infinity, epoch - 1);
    const place = entries.findIndex((since) => since > Math.max(lastEpoch, firstEpochOf(id)));
    if (place >= 0) entries.splice(place, 1);
    return place < 0 && !present.lost.some((lost) => lost === id);
  }).map(([id, epoch]) => ({ id, epoch }));
}

/** Each expelled node that is not back, even if forgotten or replaced, and its first epoch away. */
export function allExpelledIn(history: readonly Roster[]): Map<NodeId, number> {
  const gone = new Map<NodeId, number>();
  for (const [index, roster] of history.entries()) {
    const ids = new Set(roster.members.map(({ id }) => id));
    for (const id of ids) gone.delete(id);
    for (const { id, leaving } of history[index - 1]?.members ?? []) {
      if (!ids.has(id) && leaving !== true) gone.set(id, roster.epoch);
    }
  }
  return gone;
}
