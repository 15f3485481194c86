// Why a node takes no changes now, or cannot go on at all.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { RestoredDisk } from "../../engine/cluster/consensus/restored_disk.ts";
import type { DatabaseCheck } from "../../platform/disk/database_check.ts";
import { disownDatabase } from "../../platform/disk/identity.ts";
import { othersVote } from "../../engine/cluster/membership/opinions.ts";
import type { Catalog } from "../../engine/names/catalog.ts";
import type { NodeNetwork } from "./base/node_network.ts";
import type { NodeView } from "./admin/node_view.ts";
import type { Seat } from "./seat/seat.ts";
import type { Refusal } from "../../../shared/upkeep/health/readiness.ts";
import type { ClockWatch } from "../../engine/cluster/consensus/clock_watch.ts";

/** @throws {SkyringError} metadata_full, read_only, not_ready, or as the clock says */
export function assertWritable({ view, network: { consensus, netmap }, clock, restored }: {
  readonly view: NodeView;
  readonly network: NodeNetwork;
  readonly clock: ClockWatch;
  readonly restored: RestoredDisk;
}): void {
  if (consensus.stuck() && !othersVote(netmap)) {
    const text = "Cannot make changes: this node's disk is full. Free some space, " +
      "or move the node's data folder to a larger disk";
    throw new SkyringError("metadata_full", text, { retriable: true });
  }
  const may = view.acceptsChanges();
  if (may.ready) return;
  const status = consensus.status();
  const readOnly = status.readOnly || restored.fault() !== undefined;
  if (status.member && !readOnly) clock.assertRight();
  const code = readOnly ? "read_only" : "not_ready";
  throw new SkyringError(code, `Cannot make changes: ${may.reason}`, { retriable: true });
}

/** What is wrong with the disk or the clock, so that this node takes no changes. */
export function faultOf(
  { restored, clock, check, catalog }: {
    readonly restored: RestoredDisk;
    readonly clock: ClockWatch;
    readonly check: DatabaseCheck;
    readonly catalog: Pick<Catalog, "overflows">;
  },
): Refusal | undefined {
  if (!check.mayVote()) {
    const reason = `this node is checking its database after a crash (${check.progress()})`;
    return { code: "starting", reason };
  }
  if (catalog.overflows) {
    return { code: "node_read_only", reason: "this node has no space left for metadata" };
  }
  const [ofDisk, ofClock] = [restored.fault(), clock.fault()];
  if (ofDisk !== undefined) return { code: "node_read_only", reason: ofDisk };
  if (ofClock === undefined) return undefined;
  // Until the clocks are compared, nobody knows whether this one is wrong.
  return { code: clock.report() === undefined ? "starting" : "clock_wrong", reason: ofClock };
}

/** The next start takes a new identity, because this node no longer knows all its earlier votes. */
export async function giveUp(
  { lock }: Seat,
  { self, consensus }: NodeNetwork,
): Promise<SkyringError> {
  const { folder } = lock;
  await disownDatabase(folder);
  const wasAlone = consensus.roster()?.council.every((id) => id === self) === true;
  const text =
    `Cannot continue: data folder ${folder} was restored from a backup (other nodes have seen a ` +
    "newer state); this node restarts as a new node" +
    (wasAlone
      ? `. The other nodes are read-only until you run this on one of them: forget ${self} --force`
      : "");
  return new SkyringError("restored_disk", text, { data: { folder } });
}

/** Another process runs with a copy of this node's data folder. @throws never */
export function copied({ lock }: Seat, address: string): SkyringError {
  const { folder } = lock;
  return new SkyringError(
    "copied_identity",
    `Cannot continue: another process at ${address} is running with a copy of data folder ` +
      `${folder}`,
    { data: { folder, address } },
  );
}
