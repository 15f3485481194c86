// Deletes the credentials after `leave`. After `leave --erase`, it erases the data folder and
// reports the result. The node has stopped by then, so it reconnects with a bare host that keeps
// everything in memory.

import { messageOf } from "../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { encodeControlRequest } from "../../../../shared/upkeep/admin/control_message.ts";
import {
  erasureJobId,
  type JobSnapshot,
  newSnapshot,
} from "../../../../shared/upkeep/admin/job.ts";
import { eraseIfMarked } from "../../../engine/cluster/membership/departed.ts";
import { controlChannelLimits } from "../../../engine/upkeep/admin/control.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeControl } from "./node_control.ts";

type ErasureParts = CommonParts & { readonly control: NodeControl };
type Outcome = Pick<JobSnapshot, "state" | "note" | "error">;

const reportMsMax = 10_000;
const pollMs = 100;

/** Call it after all parts have stopped. @throws {SkyringError} disk_failed */
export async function eraseAndReport(parts: ErasureParts): Promise<void> {
  const { seat, log } = parts;
  const report = (outcome: Outcome): Promise<void> =>
    tellMembers(parts, outcome).catch((error) => log.warn("erasure_not_reported", { error }));
  try {
    if (!await eraseIfMarked(seat.lock.folder, log)) return;
  } catch (error) {
    const detail = messageOf(error).slice(0, 512);
    await report({ state: "failed", note: detail, error: { code: "disk_failed", detail } });
    throw error;
  }
  await report({ state: "done", note: "its data and credentials are deleted", error: null });
}

async function tellMembers({ control, network }: ErasureParts, outcome: Outcome): Promise<void> {
  const leave = control.jobs.list().findLast(({ kind }) => kind === "leave");
  if (leave === undefined) return;
  const { node, name, updatedAt: startedAt } = leave;
  const title = { id: erasureJobId(leave.id), kind: "erase", what: `erase ${name}`, node, name };
  const ending = { ...outcome, cancellable: false, updatedAt: Date.now(), endedAt: Date.now() };
  const job = { ...newSnapshot({ ...title, startedAt }), ...ending };
  const members = network.netmap.snapshot().filter(({ id, state }) =>
    id !== node && !isGone(state)
  );
  const host = await network.createBareHost();
  const channel = host.channel("control", controlChannelLimits);
  await host.start();
  const signal = AbortSignal.timeout(reportMsMax);
  await Promise.allSettled(members.map(async (member) => {
    const id = asNodeId(member.id);
    host.keep(id, member.addresses);
    while (!host.connected().includes(id) && !signal.aborted) await waitFor(pollMs, signal);
    await channel.request(id, encodeControlRequest({ kind: "told", job }), {
      timeoutMs: reportMsMax,
      signal,
    });
  }));
  await host.stop();
}
