// What an attempt makes of the value that it found (CONSENSUS.md P3, P7). proposer.ts runs the
// attempts.

import { SkyringError } from "../../base/errors.ts";
import {
  recentVersionsMax,
  registerContentBytesMax,
  requestMarksMax,
  valueBytesMax,
} from "../../base/limits.ts";
import type { Change, Condition, Outcome } from "./consensus_port.ts";
import { sameBallot } from "./ballot.ts";
import { compareStamps, isFarAhead } from "./clock.ts";
import type { Ballot, Stamp, Value, Written } from "./value.ts";

/** What an operation remembers between its attempts. */
export interface Attempts {
  /** Versions that it sent in an accept. */
  readonly mine: readonly Ballot[];
  /** The smallest change count that it was applied to; undefined before the first accept. */
  readonly least: number | undefined;
}

export type Verdict =
  /** Accept `next`, which is new if `made`. After its majority, `outcome` is true. */
  | {
    readonly kind: "accept";
    readonly next: Value | null;
    readonly made: boolean;
    readonly outcome: Outcome;
  }
  | { readonly kind: "unknown" };

/** Decides what to accept at `ballot`. `found` is the value with the highest accepted ballot. */
export function judge(
  change: Change,
  found: Value | null,
  { mine, least, ballot }: Attempts & { readonly ballot: Ballot },
): Verdict {
  const current = found ?? undefined;
  const keep = (outcome: Outcome): Verdict => ({
    kind: "accept",
    next: found,
    made: false,
    outcome,
  });
  if (change.kind === "get") {
    return keep({ kind: "ok", value: current, version: current?.version });
  }
  const done = mine.find((version) => found?.recent.some((past) => sameBallot(past, version)));
  if (done !== undefined) return keep({ kind: "ok", value: current, version: done });
  const request = change.kind === "edit" ? change.request : undefined;
  if (request !== undefined && current?.requests?.includes(request)) {
    return keep({ kind: "ok", value: current, version: undefined }); // done by another node
  }
  if (mine.length > 0 && least !== undefined) {
    const untold = found === null ? least > 0 : found.n - least > recentVersionsMax;
    if (untold) return { kind: "unknown" };
  }
  let edited: Written | undefined;
  try {
    edited = applyChange(change, current);
    if (edited !== undefined) assertFits(edited);
  } catch (thrown) {
    // An edit is the caller's code, and it runs inside a step. Its error must end only its change.
    return keep({ kind: "failed", value: current, thrown });
  }
  if (edited === undefined) return keep({ kind: "failed", value: current });
  const recent = [...(found?.recent ?? []), ballot].slice(-recentVersionsMax);
  const marks = [...(found?.requests ?? []), ...(request === undefined ? [] : [request])];
  const requests = marks.length === 0 ? {} : { requests: marks.slice(-requestMarksMax) };
  const n = (found?.n ?? 0) + 1;
  const stamp = stampAfter(found, edited.stamp);
  const next: Value = { version: ballot, n, recent, ...requests, ...edited, stamp };
  return {
    kind: "accept",
    next,
    made: true,
    outcome: { kind: "ok", value: next, version: ballot },
  };
}

/** Whether a condition holds. Absent and deleted are the same (P7). @throws never */
export function holds(condition: Condition, current: Value | undefined): boolean {
  const live = current === undefined || current.deleted ? undefined : current;
  switch (condition.kind) {
    case "any":
      return true;
    case "absent":
      return live === undefined;
    case "present":
      return live !== undefined;
    case "version":
      return live !== undefined && sameBallot(live.version, condition.version);
    case "older":
      // Here a tombstone counts: an offer must not undo a later deletion.
      return current === undefined || compareStamps(current.stamp, condition.stamp) < 0;
    default:
      return condition satisfies never;
  }
}

/**
 * A stamp later than the replaced one, whatever the clocks say: pools that join compare stamps. If
 * the old stamp is far ahead, it is ignored, since the owners would refuse the change.
 */
function stampAfter(found: Value | null, stamp: Stamp): Stamp {
  if (found === null || compareStamps(stamp, found.stamp) > 0) return stamp;
  return isFarAhead(found.stamp[0], stamp[0]) ? stamp : [found.stamp[0] + 1, stamp[1]];
}

/** No node could read a larger value, neither from a message nor from its own disk. */
function assertFits({ body, content }: Written): void {
  const [bytes, limit] = body.length > valueBytesMax
    ? [body.length, valueBytesMax]
    : [content?.length ?? 0, registerContentBytesMax];
  if (bytes <= limit) return;
  const message = `Cannot store record: it has ${bytes} bytes; the limit is ${limit}`;
  throw new SkyringError("too_large", message, { data: { bytes, limit } });
}

function applyChange(
  change: Exclude<Change, { kind: "get" }>,
  current: Value | undefined,
): Written | undefined {
  switch (change.kind) {
    case "put":
      if (!holds(change.condition, current)) return undefined;
      return { stamp: change.stamp, deleted: false, body: change.body };
    case "delete":
      if (!holds(change.condition, current)) return undefined;
      return { stamp: change.stamp, deleted: true, body: new Uint8Array(0) };
    case "edit":
      return change.edit(current);
    default:
      return change satisfies never;
  }
}
