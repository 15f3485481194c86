// Finds the nodes that still have the default capacity although their disks have far more space.
// Nodes are asked in the background, and only while an admin has the overview open.

import { capacityDefaultBytes } from "../../../../shared/base/disk_limits.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { SpareSpace } from "../../../../web/pages/pool/overview/next_steps.tsx";
import type { Services } from "../../app/services.ts";
import { diskRoom } from "./sizes.ts";

const spareFactorMin = 4;
const refreshMs = 600_000;

/** Returns a function that gives the latest results for these nodes, without waiting. */
export function watchSpareSpace(
  { nodeActions: actions, now }: Pick<Services, "nodeActions" | "now">,
): (nodes: readonly NodeSnapshot[]) => SpareSpace[] {
  const askedAt = new Map<string, number>();
  const possible = new Map<string, number | undefined>();
  async function ask(id: string): Promise<void> {
    askedAt.set(id, now());
    const settings = await actions.settings(asNodeId(id));
    const isDefault = settings.some(({ flag, origin }) => flag === "capacity" && origin === null);
    possible.set(id, isDefault ? await diskRoom(id, actions) : undefined);
  }
  return (nodes) =>
    nodes.flatMap(({ id, name, state, capacity }) => {
      if (state !== "alive" || capacity !== capacityDefaultBytes) return [];
      // A node that refuses, as with --control self, could not be resized from here either.
      if (now() - (askedAt.get(id) ?? -Infinity) >= refreshMs) {
        ask(id).catch(() => possible.delete(id));
      }
      const possibleBytes = possible.get(id) ?? 0;
      return possibleBytes >= capacity * spareFactorMin ? [{ id, name, possibleBytes }] : [];
    });
}
