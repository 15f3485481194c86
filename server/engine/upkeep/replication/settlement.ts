// Finds the time before which all writes are settled. A push from before it is either in this
// node's catalog now, or no catalog will ever have it. The collector removes no younger block.
//
// The next read of a name may still decide a push with an unknown outcome. So this node asks every
// member for two things. One is the age of its oldest running push. The other is its last quiet
// pass: a pass over its registers that found nothing its catalog lacked (record_sweep.ts). Then it
// compares the member's catalog with its own. A member that cannot answer blocks the collection.

import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { collectGraceMs } from "../../../../shared/base/limits.ts";
import type { Activity } from "../../files/activity.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { RepairTalk } from "./repair_talk.ts";

export interface SettlementPorts {
  /** All other members of the roster, even if they do not answer. */
  readonly others: () => readonly NodeId[];
  readonly nameOf: (id: NodeId) => string;
  readonly talk: Pick<RepairTalk, "ask">;
  readonly activity: Pick<Activity, "oldestPushMs">;
  /** Milliseconds since this node's last quiet pass over its registers; undefined without one. */
  readonly quietMs: () => number | undefined;
  /** Takes all entries of a member's catalog that this node lacks. */
  readonly compareWith: (peer: NodeId, signal: AbortSignal | undefined) => Promise<unknown>;
  readonly clock: Pick<Clock, "now">;
}

/**
 * The time before which all writes are settled, in ms of this node's clock. A catalog walk that
 * begins afterwards finds every block that these writes need.
 * @throws {SkyringError} unavailable, with the member that blocks it and the reason
 */
export async function settledBefore(
  ports: SettlementPorts,
  signal?: AbortSignal,
): Promise<number> {
  const { others, activity, quietMs, clock } = ports;
  const askedAt = clock.now();
  const own = quietMs();
  if (own === undefined) throw unsettled("this node has not checked all its metadata yet");
  const ages = await Promise.all(others().map((peer) => ageOf(ports, peer, signal)));
  return askedAt - Math.max(own, activity.oldestPushMs(), ...ages) - collectGraceMs;
}

async function ageOf(
  { talk, compareWith, nameOf }: SettlementPorts,
  peer: NodeId,
  signal: AbortSignal | undefined,
): Promise<number> {
  const reply = await talk.ask(peer, { kind: "pushes" }, signal);
  if (reply?.kind !== "pushing") throw unsettled(`${nameOf(peer)} is not responding`, { peer });
  if (reply.quietMs === null) {
    throw unsettled(`${nameOf(peer)} has not checked all its metadata yet`, { peer });
  }
  try {
    await compareWith(peer, signal);
  } catch (cause) {
    signal?.throwIfAborted();
    const why = messageOf(cause).replaceAll(peer, () => nameOf(peer));
    throw unsettled(`${nameOf(peer)} cannot compare its catalog: ${why}`, { peer, cause });
  }
  return Math.max(reply.oldestMs, reply.quietMs);
}

function unsettled(
  state: string,
  of: { readonly peer?: NodeId; readonly cause?: unknown } = {},
): SkyringError {
  const { peer, cause } = of;
  const data = peer === undefined ? {} : { peer };
  const text = `Cannot collect: ${state}`;
  return new SkyringError("unavailable", text, { data, retriable: true, cause });
}
