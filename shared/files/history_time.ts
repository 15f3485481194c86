// Times in a file's history are logical timestamps. Each is the node's clock, unless the change
// depends on an event with a later time; it is then dated just after that event. So comparing two
// related times gives their real order, even if the nodes' clocks differ.
//
// - A change at a path is ordered after the previous change at that path, and after the last rename
//   of each ancestor folder. It is also ordered after the start of every running job.
// - A rename of file `a` to `b` writes `b` after the last change of `a`, and then deletes `a`.
// - A rename of folder `a/` to `b/` is ordered after all changes under `a/` and `b/`, and after
//   earlier renames of either folder.
// - A folder link or public access is ordered after all deletions and overwrites in its folder.
//
// Source: Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", 1978

/** More than the clocks of nodes that accept writes can differ. */
export const clockSkewMsMax = 60_000;

/** Whether a timestamp is further in the future than the allowed clock skew can explain. */
export function isFromWrongClock(time: number, now: number): boolean {
  return time > now + clockSkewMsMax;
}

/**
 * Returns a timestamp that is later than all `events`, and no earlier than `now`. Events far in the
 * future are ignored: they come from a wrong clock, and would push later timestamps ahead too.
 */
export function timeAfter(events: readonly number[], now: number): number {
  return events.filter((time) => !isFromWrongClock(time, now)).reduce(
    (latest, time) => Math.max(latest, time + 1),
    now,
  );
}
