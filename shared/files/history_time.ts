// Times in a file's history are logical timestamps. Each is the node's clock, unless the change
// depends on an event with a later time; it is then dated just after that event. So comparing two
// related times gives their real order, even if the nodes' clocks differ.
//
//   a state of a name    follows the name's previous state, and the last rename of its folders
//   a renamed file       arrives after its last change, and leaves its old name after it arrives
//   a folder rename      follows all states under both names, and earlier renames of either
//
// Source: Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", 1978

/** More than the clocks of nodes that accept writes can differ. */
export const clockSkewMsMax = 60_000;

/** Whether a timestamp is further in the future than the allowed clock skew can explain. */
export function isFromWrongClock(time: number, now: number): boolean {
  return time > now + clockSkewMsMax;
}

/**
 * The timestamp for an event that follows others. Times from a wrong clock are ignored, because
 * they could date a folder's changes in the future for years.
 */
export function timeAfter(events: readonly number[], now: number): number {
  return events.filter((time) => !isFromWrongClock(time, now)).reduce(
    (latest, time) => Math.max(latest, time + 1),
    now,
  );
}
