// The plan of an operation on a node: what would move, what is at risk, and the pool before and
// after.

import { ring } from "../../../charts/ring.ts";
import type { RingArc } from "../../../charts/ring_layout.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Picture, Term } from "../../base/picture.tsx";
import type { RingSummary } from "../../base/pool_view.ts";
import type { OrderKind } from "./order_forms.tsx";
import { counted, percent, whole } from "../../base/words.ts";
import { describeGain, describeLostCopies } from "../../../../shared/words/plan_words.ts";

/** Each node's share of the slots after an order, 0 to 1 by id. */
export interface SharesAfter {
  /** Its share of all copies before the order. */
  readonly before: ReadonlyMap<string, number>;
  /** Its share of all copies afterwards. */
  readonly all: ReadonlyMap<string, number>;
}

/** The operation that a plan is for. */
export interface PlanView {
  readonly kind: OrderKind;
  readonly node: NodeSnapshot;
  readonly ring: RingSummary | null;
  readonly replicas: number;
  /** Shares of the pool's slots afterwards; null if nothing changes. */
  readonly after: SharesAfter | null;
  /** The capacity that the plan is for. */
  readonly bytes?: number | null;
}

/** What would move, what is at risk, and the pool before and after. */
export function Plan({ view, plan }: { readonly view: PlanView; readonly plan: MovePlan }) {
  const { node, ring: shape } = view;
  const kind = view.kind === "kill" ? "stop" : view.kind;
  // The plan counts members, including those that are offline.
  const offline = (shape?.arcs ?? [])
    .filter(({ id, sign }) => id !== node.id && (sign === "dead" || sign === "stopped")).length;
  const online = Math.max(0, plan.remaining - offline);
  const nodes = counted(online, offline > 0 ? "online node" : "node");
  const shards = online < (plan.codeShards ?? 0) ? `, ${online} of ${plan.codeShards} shards` : "";
  // A stop moves nothing. The plan shows what happens if the node stays away.
  const stops = kind === "stop";
  const needed = stops ? plan.heldBytes : plan.neededBytes;
  const bytes = view.bytes ?? node.capacity;
  const { copiesWanted = view.replicas, gainedBytes = 0 } = plan;
  const due = Math.min(copiesWanted, online);
  const isExact = !plan.estimated && gainedBytes === 0;
  const droppedBytes = isExact ? plan.heldBytes - plan.keptBytes - plan.neededBytes : 0;
  return (
    <>
      {shape !== null && kind !== "stop" && <BeforeAfter view={view} shape={shape} />}
      <dl class="kv plan">
        <Term name="Stores now">
          {counted(plan.held, "block")}, {formatSize(plan.heldBytes)}
        </Term>
        <Term name={kind === "stop" ? "Copies to recreate if it stays offline" : "What moves"}>
          {stops
            ? describeRecreation(plan)
            : describeGain(plan) ?? `${counted(plan.blocks, "block")}, ${formatSize(plan.bytes)}`}
        </Term>
        {!stops && droppedBytes > 0 && (
          <Term name="Need not move">
            {formatSize(droppedBytes)}, which no file uses or other nodes already have
          </Term>
        )}
        <Term name="Free space on the others" class={needed > plan.freeBytes ? "is-risk tone" : ""}>
          {formatSize(plan.freeBytes)} free, {formatSize(needed)} needed
        </Term>
        <dt>At risk</dt>
        <Risk kind={kind} plan={plan} bytes={bytes} />
        <Term
          name="Afterwards"
          class={kind === "resize" && plan.keptBytes > bytes ? "is-risk tone" : ""}
        >
          {kind === "resize"
            ? `${node.name} uses ${formatSize(plan.keptBytes + gainedBytes)} of ${
              formatSize(bytes)
            }`
            : `${nodes}, ${due} of ${copiesWanted} copies${shards}`}
        </Term>
        <RoomChange plan={plan} />
        {plan.estimated && (
          <Term name="Accuracy">estimated, since an exact count takes too long</Term>
        )}
      </dl>
    </>
  );
}

/** The plan has only the size of all blocks. Surplus copies elsewhere may be trimmed meanwhile. */
export function describeRecreation({ below, held, heldBytes }: MovePlan): string {
  const [copies, size] = [counted(held, "copy"), formatSize(heldBytes)];
  if (below === held) return `${copies}, ${size}`;
  const amount = `${whole(below)} to ${copies}, at most ${size}`;
  return `${amount}; ${counted(held - below, "block", "has")} enough copies elsewhere for now`;
}

function RoomChange({ plan: { roomBytes, roomAfterBytes } }: { readonly plan: MovePlan }) {
  if (roomBytes === undefined || roomAfterBytes === undefined) return null;
  return (
    <Term
      name="Free space for files"
      class={roomAfterBytes < roomBytes / 2 ? "is-wanted tone" : ""}
    >
      {formatSize(roomBytes)} now, {formatSize(roomAfterBytes)} afterwards
    </Term>
  );
}

function Risk({ kind, plan, bytes }: {
  readonly kind: OrderKind;
  readonly plan: MovePlan;
  readonly bytes: number;
}) {
  const { lost, below, keptBytes } = plan;
  if (lost > 0) {
    return <dd class="is-risk tone">{counted(lost, "block")} would have no readable copy</dd>;
  }
  if (below > 0) {
    const few = `${counted(below, "block")} would have fewer copies than they should`;
    return kind === "stop"
      ? <dd class="is-wanted tone">{few} until the node returns or they are repaired</dd>
      : <dd class="is-risk tone">{few}</dd>;
  }
  if (kind === "resize" && keptBytes > bytes) {
    return <dd class="is-risk tone">{formatSize(keptBytes - bytes)} would not fit</dd>;
  }
  const copies = describeLostCopies(plan);
  if (copies !== undefined) {
    return <dd class="is-risk tone">the number of copies falls permanently to {copies}</dd>;
  }
  const why = kind === "leave" ? ": each old copy is kept until its replacement is verified" : "";
  return <dd>nothing{why}</dd>;
}

function BeforeAfter(
  { view, shape }: {
    readonly view: Pick<PlanView, "kind" | "node" | "after">;
    readonly shape: RingSummary;
  },
) {
  const { node, kind, after: shares } = view;
  // These arcs show the shares of all copies, as their captions do.
  const sized = (arc: RingArc, sizes: ReadonlyMap<string, number> | undefined): RingArc => (
    { ...arc, share: sizes?.get(arc.id) ?? arc.share }
  );
  const after = shape.arcs.filter(({ id }) => kind === "resize" || id !== node.id)
    .map((arc) => sized(arc, shares?.all));
  const share = shares?.all.get(node.id);
  const now = shape.arcs.map((arc) => sized(arc, shares?.before)).map((arc): RingArc =>
    arc.id === node.id && kind === "leave" ? { ...arc, sign: "leaving" } : arc
  );
  const owns = (part: number) => `, ${node.name} owns ${percent(part)}`;
  return (
    <NowAndThen
      now={{ arcs: now, more: owns(node.share) }}
      after={{ arcs: after, more: share === undefined ? "" : owns(share) }}
    />
  );
}

/** A ring, and what is said of it besides the number of its nodes. */
interface Side {
  readonly arcs: readonly RingArc[];
  readonly more?: string;
}

/** The ring now and after an order. */
export function NowAndThen({ now, after }: { readonly now: Side; readonly after: Side }) {
  const shown = (label: string, { arcs, more = "" }: Side) => {
    const count = counted(arcs.length, "node");
    return (
      <figure>
        {arcs.length === 0
          ? <p>no node</p>
          : <Picture svg={ring(arcs, { title: `${label}: ${count}`, mini: true })} />}
        <figcaption>
          <b>{label}</b>
          {count}
          {more}
        </figcaption>
      </figure>
    );
  };
  return (
    <div class="then">
      {shown("Now", now)}
      <svg viewBox="0 0 32 12" aria-hidden="true">
        <path d="M0 6h30M25 1.5L30 6L25 10.5" />
      </svg>
      {shown("After", after)}
    </div>
  );
}
