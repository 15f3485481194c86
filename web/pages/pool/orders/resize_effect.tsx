// The consequence of a resize in two sentences, which its dialogue shows before the plan.

import { formatSize } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import { TextNotice } from "../../base/picture.tsx";

interface ResizeView {
  readonly node: NodeSnapshot;
  /** The new capacity. */
  readonly bytes?: number | null;
  /** Each node's share of all copies afterwards, by ID. */
  readonly after: { readonly all: ReadonlyMap<string, number> } | null;
}

/** The bytes that a growing node will take. It fetches them later, so this is an estimate. */
export function gainedBytes({ node, after, bytes }: ResizeView, { keptBytes }: MovePlan): number {
  if ((bytes ?? 0) <= node.capacity || node.share <= 0) return 0;
  const share = after?.all.get(node.id) ?? node.share;
  return Math.max(0, keptBytes * share / node.share - keptBytes);
}

/** What a resize moves and what it does to the pool's free space, ahead of the details. */
export function ResizeEffect(
  { view, plan }: { readonly view: ResizeView; readonly plan: MovePlan },
) {
  const { node: { name, capacity }, bytes } = view;
  const { roomBytes = 0, roomAfterBytes = 0 } = plan;
  const isGrowing = (bytes ?? capacity) > capacity;
  const moved = isGrowing ? Math.round(gainedBytes(view, plan)) : plan.bytes;
  const move = moved === 0
    ? "no data moves"
    : isGrowing
    ? `it takes about ${formatSize(moved)} from the other nodes`
    : `it hands ${formatSize(moved)} over to the other nodes`;
  const [before, after] = [formatSize(roomBytes), formatSize(roomAfterBytes)];
  const change = roomAfterBytes > roomBytes ? "rises" : "falls";
  const isCostly = roomAfterBytes < roomBytes / 2;
  return (
    <TextNotice {...isCostly ? { sign: "suspect", tone: "wanted" } : { sign: "seeding" }}>
      <b>
        {name} {isGrowing ? "grows" : "shrinks"} to {formatSize(bytes ?? capacity)}, and {move}.
      </b>{" "}
      {plan.roomAfterBytes !== undefined && (before === after
        ? `The pool's free space for files stays at ${after}.`
        : `The pool's free space for files ${change} from ${before} to ${after}.`)}
    </TextNotice>
  );
}
