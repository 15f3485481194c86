// Lets a long write survive pauses of its node, such as a suspended machine or a stalled process.
//
// Pauses count against the deadline of a record's change, for two reasons. The collector may have
// deleted the write's blocks, and the client may have given up and saved a newer file through
// another node. A write that rules out both can start its deadline anew.

import { SkyringError } from "../../../shared/base/errors.ts";
import { changeDeadlineMs } from "../../../shared/base/limits.ts";
import type { PoolPorts } from "./pool_ports.ts";

interface PausedWrite {
  /** The reading of `sleptMs()` before the first block was stored. */
  readonly sleptMs: number;
  /** Confirms the copies of all blocks, and renews their leases. */
  readonly recount: () => Promise<void>;
}

/** Shorter pauses leave enough of the deadline, and are not worth a recount of all blocks. */
const toleratedMs = changeDeadlineMs / 2;
/** The node may be paused again during a recount. */
const recountsMax = 3;

/**
 * Recounts a write's blocks if the node was paused for too long.
 * @returns the reading of `sleptMs()` from which pauses count against the record's change
 */
export async function recountAfterPauses(
  ports: Pick<PoolPorts, "sleptMs">,
  { sleptMs, recount }: PausedWrite,
): Promise<number> {
  for (let left = recountsMax; left > 0 && ports.sleptMs() - sleptMs > toleratedMs; left--) {
    sleptMs = ports.sleptMs();
    await recount();
  }
  return sleptMs;
}

/** The error for a write that cannot continue after a pause. */
export function suspendedDuring(name: string, reason: string): SkyringError {
  const text = `Cannot store ${name}: this node was suspended during the request, and ${reason}`;
  return new SkyringError("no_quorum", text, { data: { kind: "file", name }, retriable: true });
}
