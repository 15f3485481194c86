// Makes this node's place on the Chord ring. The netmap helps it to join and to notice failures.

import { replicasMax } from "../../../../shared/base/limits.ts";
import { fingerStart } from "../../../../shared/cluster/chord/route.ts";
import { slotOfPosition } from "../../../../shared/cluster/ring/slot.ts";
import type { MetricFamily } from "../../../api/app/metrics_text.ts";
import type { ChordPointers } from "../../../api/app/services.ts";
import { chordChannelLimits } from "../../../engine/cluster/chord/chord_calls.ts";
import { ChordNode } from "../../../engine/cluster/chord/chord_node.ts";
import type { CommonParts } from "../base/engine_parts.ts";

/** A node on the ring, not started. @throws never */
export function makeRing(
  { network: { host, netmap }, log }: Pick<CommonParts, "network" | "log">,
): ChordNode {
  const ring = new ChordNode({
    network: host,
    log,
    members: () => netmap.alive(),
    channel: host.channel("chord", chordChannelLimits),
    keepersOf: (position) =>
      netmap.roster() === undefined
        ? []
        : netmap.placement().ownersOf(slotOfPosition(position), replicasMax),
  });
  netmap.onEvent((event) => {
    if (event.kind === "state" && event.state !== "alive") ring.suspect(event.id);
  });
  return ring;
}

/** What the ring adds to /metrics. @throws never */
export function ringFamily(ring: ChordNode): MetricFamily {
  const help = "Messages that this node has sent for Chord ring maintenance and lookups";
  const samples = [{ value: ring.sent }];
  return { name: "skyring_ring_messages_total", help, type: "counter", samples };
}

/** The pointers of a node for the API; null before it has joined. @throws never */
export function pointersOf(ring: ChordNode): ChordPointers | null {
  const view = ring.view();
  if (view === null) return null;
  const { member, fingers } = view;
  const runs: { first: number; last: number; start: string; node: string }[] = [];
  for (const [index, finger] of fingers.entries()) {
    const node = finger?.peer ?? null;
    if (node === null) continue;
    const run = runs.at(-1);
    if (run !== undefined && run.node === node && run.last === index - 1) run.last = index;
    else runs.push({ first: index, last: index, start: hex(fingerStart(member, index)), node });
  }
  return {
    position: hex(member.self.position),
    predecessor: member.predecessor.peer ?? "",
    successors: member.successors.flatMap(({ peer }) => peer === null ? [] : [peer]),
    fingers: runs,
  };
}

function hex(position: bigint): string {
  return position.toString(16).padStart(64, "0");
}
