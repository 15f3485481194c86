// The figures above and below the overview's lanes: files and space, and blocks by their copies.

import { formatSize } from "../../../../shared/base/units.ts";
import { describeBacklog } from "../../../../shared/upkeep/health/zone_backlog.ts";
import { formWords } from "../../../../shared/upkeep/policies/form.ts";
import type { PolicyPlan } from "../../../../shared/upkeep/health/policy_plan.ts";
import type { BlockMap } from "../../../../shared/upkeep/replication/block_map.ts";
import { pips } from "../../../charts/pips.ts";
import { Picture } from "../../base/picture.tsx";
import type { CopiesView, PoolView } from "../../base/pool_view.ts";
import { counted, sinceText, sizeOf, whole } from "../../base/words.ts";
import { freshMs, isCountCurrent, takesChanges } from "../status/health.ts";
import { CodeHint } from "../settings/policies.tsx";

/** What the pool would gain by an erasure code. */
export type CodeGain = Pick<PolicyPlan, "before" | "after">;

/** An erasure code is suggested only to a pool that is at least this full. */
const hintFullnessMin = .5;

/** The number of files, and the used and free space. */
export function SpaceTotals({ view }: { readonly view: PoolView }) {
  const { files, status, health: { room } } = view;
  const { used, capacity } = spaceOf(view);
  const form = formWords({ need: room.need, replicas: room.copies });
  return (
    <p>
      {files !== null && `${counted(files, "file")} · `}
      <span class="nowrap">{sizeOf(used, capacity)}</span> used ·{" "}
      <a class="nowrap" id="space-link" href="/ui/space">
        {takesChanges(status) ? `${formatSize(room.free)} free` : "read-only"}
      </a>
      {takesChanges(status) && (
        <>
          , with <span class="nowrap">{form}</span>
        </>
      )}
    </p>
  );
}

/** The blocks by their copies, the scale of the lanes, and what limits the pool. */
export function BlockTotals({ view, map, gain }: {
  readonly view: PoolView;
  readonly map: BlockMap | undefined;
  readonly gain?: CodeGain | undefined;
}) {
  const { room, zoneBacklog, status } = view.health;
  const { used, capacity } = spaceOf(view);
  const isCalm = view.nodes.every(({ state }) => state === "alive") && status !== "critical" &&
    view.ring?.copies?.short === 0;
  return (
    <div class="lanes-foot">
      {view.ring !== null && <Copies view={view} copies={view.ring.copies} />}
      {map !== undefined && (
        <p class="lanes-scale">
          One mark per {map.kind === "blocks" ? "block" : "range of the ring"}
        </p>
      )}
      {view.nodes.some(({ state, blocks }) => state === "alive" && blocks.unused) && (
        <p>Held blocks include unused ones, which await deletion.</p>
      )}
      {room.limitedBy !== null && <p>{room.limitedBy} is the limiting node for free space.</p>}
      {zoneBacklog && zoneBacklog.bytes > 0 && <p>{describeBacklog(zoneBacklog)}</p>}
      {gain && isCalm && used >= capacity * hintFullnessMin && <CodeHint gain={gain} />}
    </div>
  );
}

function spaceOf({ nodes }: PoolView): { readonly used: number; readonly capacity: number } {
  const sum = (field: "used" | "capacity") => nodes.reduce((all, node) => all + node[field], 0);
  return { used: sum("used"), capacity: sum("capacity") };
}

/** How many blocks have 3, 2, 1 and no copies, as the nodes have counted them. */
function Copies({ view, copies }: { readonly view: PoolView; readonly copies: CopiesView | null }) {
  if (copies === null) return <p class="tally">Counting copies…</p>;
  const rows = ([3, 2, 1, 0] as const).filter((row) => copies.blocks[row] > 0);
  const isCoded = view.health.room.need !== undefined;
  const ageMs = view.now - copies.at;
  const when = ageMs >= freshMs
    ? `counted ${sinceText(ageMs)} ago`
    : !isCountCurrent(view) && "at the last count";
  const wordsOf = (row: number): string => {
    if (!isCoded) return row === 0 ? "no copy" : counted(row, "copy");
    return row === 0 ? "too few shards" : counted(row - 1, "spare shard");
  };
  return (
    <p class="tally">
      {rows.map((row, index) => (
        <span class={row === 0 ? "copies is-risk tone" : "copies"}>
          <Picture svg={pips(row, 3)} />
          {index === 0 ? counted(copies.blocks[row], "block") : whole(copies.blocks[row])} with{" "}
          {wordsOf(row)}
        </span>
      ))}
      {when && rows.length > 0 && <span>{when}</span>}
      {copies.short > 0 && <a id="wanted-link" href="/ui/wanted">By file</a>}
    </p>
  );
}
