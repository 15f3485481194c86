// The warning before a command takes the only online node away.

import type { Sign } from "../../../charts/glyph.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { TextNotice } from "../../base/picture.tsx";
import type { RingSummary } from "../../base/pool_view.ts";

const offlineSigns: readonly Sign[] = ["dead", "stopped", "paused"];

/** Nothing while another member can serve requests. */
export function LastNodeNotice(
  { node, ring }: { readonly node: NodeSnapshot; readonly ring: RingSummary | null },
) {
  const online = ring?.arcs.filter(({ sign }) => !offlineSigns.includes(sign)) ?? [];
  if (online.length !== 1 || online[0]?.id !== node.id) return null;
  return (
    <TextNotice sign="dead" tone="risk">
      <b>{node.name} is the last online node.</b>{" "}
      Without it, all files and this dashboard are unavailable until you start a node again.
    </TextNotice>
  );
}
