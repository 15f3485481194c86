// Asks every online node for its running transfers, or for timings of its disk and its connection.

import { join } from "node:path";
import { type Caller, isMember, may } from "../../../../shared/access/people/rights.ts";
import type { TransferList } from "../../../../shared/api/load_answers.ts";
import { isRefusal, messageOf, undefinedIf } from "../../../../shared/base/errors.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { CallNode } from "../../../../shared/upkeep/admin/node_calls.ts";
import type { NodeTiming } from "../../../../shared/upkeep/health/overload.ts";
import { removeIfThere } from "../../../platform/disk/durable_file.ts";
import { within } from "../../../platform/work/until_aborted.ts";

export interface LoadPorts {
  readonly nodes: () => readonly NodeSnapshot[];
  readonly callNode: CallNode;
}

/** One frozen node must not hide the transfers of the others for long. */
const listMsMax = 2_000;
/** The size of a small file's block. */
const probeBytes = 256 * KiB;

/** The transfers that the caller may see. A member sees only their own. @throws never */
export async function listTransfers(
  { nodes, callNode }: LoadPorts,
  caller: Caller,
): Promise<TransferList> {
  const input = isMember(caller) ? { user: caller.id ?? "" } : {};
  const lists = await Promise.all(
    nodes().filter(({ state }) => !isGone(state)).map(async ({ id, name: node }) => {
      const call = undefinedIf(isRefusal, callNode(id, "transfers.read", input));
      return { node, list: await within(call, listMsMax) };
    }),
  );
  // A key may be limited to fewer folders than its user's other credentials.
  const shown = (name: string | null) => name !== null && may(caller, "list", name) ? name : null;
  const items = lists.flatMap(({ node, list }) =>
    list?.items.map((one) => ({ node, ...one, name: shown(one.name) })) ?? []
  );
  return {
    items: items.sort((one, other) => other.ageMs - one.ageMs),
    omitted: lists.reduce((sum, { list }) => sum + (list?.omitted ?? 0), 0),
    unanswered: lists.flatMap(({ node, list }) => list === undefined ? node : []),
  };
}

/** Times a disk sync on each node, and a block's way to it from the node `self`. @throws never */
export function timeNodes({ nodes, callNode }: LoadPorts, self: string): Promise<NodeTiming[]> {
  const block = "0".repeat(probeBytes);
  const online = nodes().filter(({ state }) => !isGone(state));
  return Promise.all(online.map(async ({ id, name: node }) => {
    const sentAt = performance.now();
    try {
      const { syncMs } = await callNode(id, "timing.probe", { block });
      const blockMs = id === self ? null : Math.max(0, performance.now() - sentAt - syncMs);
      return { node, syncMs, blockMs, error: null };
    } catch (error) {
      return { node, syncMs: null, blockMs: null, error: messageOf(error) };
    }
  }));
}

/** The milliseconds that a small durable write in `folder` takes. @throws as the file system */
export async function timeSync(folder: string): Promise<number> {
  const startedAt = performance.now();
  // With one name for all probes, crashes cannot pile up such files.
  const path = join(folder, "sync-probe");
  const file = await Deno.open(path, { write: true, create: true, mode: 0o600 });
  try {
    await file.write(new Uint8Array(4 * KiB));
    await file.sync();
    return performance.now() - startedAt;
  } finally {
    file.close();
    await removeIfThere(path);
  }
}
