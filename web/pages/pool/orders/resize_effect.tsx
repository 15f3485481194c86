// The consequence of a resize in two sentences, which its dialogue shows before the plan.

import { formatSize } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import { TextNotice } from "../../base/picture.tsx";
import { describeGain } from "../../../../shared/words/plan_words.ts";

interface ResizeView {
  readonly node: NodeSnapshot;
  /** The new capacity. */
  readonly bytes?: number | null;
}

/** What a resize moves and what it does to the pool's free space, ahead of the details. */
export function ResizeEffect(
  { view, plan }: { readonly view: ResizeView; readonly plan: MovePlan },
) {
  const { node: { name, capacity }, bytes } = view;
  const { roomBytes = 0, roomAfterBytes = 0 } = plan;
  const isGrowing = (bytes ?? capacity) > capacity;
  const gain = describeGain(plan);
  const move = plan.bytes > 0
    ? `it hands ${formatSize(plan.bytes)} over to the other nodes`
    : gain === undefined
    ? "no data moves"
    : `it takes ${gain}`;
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
