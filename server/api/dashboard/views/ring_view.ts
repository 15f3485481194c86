// The ring for the dashboard: who owns which part, how many copies its blocks have, and the place
// of a name or block.
//
// The members count the copies (shared/upkeep/replication/copy_count.ts). While they count again,
// the view keeps the last result with its age. Slots are grouped once for each roster, because
// 16,384 are too many to walk for every poll.

import { asCid } from "../../../../shared/base/ids.ts";
import { checkOldName } from "../../../../shared/base/name.ts";
import {
  copyBasis,
  poolCopies,
  tickStates,
} from "../../../../shared/upkeep/replication/copy_count.ts";
import { placeTicks, type TickPlaces } from "../../../../shared/cluster/ring/ring_ticks.ts";
import { slotOfCid, slotOfKey } from "../../../../shared/cluster/ring/slot.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { RingArc } from "../../../../web/charts/ring_layout.ts";
import type { CopiesView, RingSummary } from "../../../../web/pages/base/pool_view.ts";
import type { RingAnswer, RingRow } from "../../../../web/pages/pool/ring/ring_page.tsx";
import {
  answers,
  isAwaited,
  isPaused,
  ringNote,
  type Seen,
  signIn,
} from "../../../../web/pages/pool/status/node_sign.ts";
import type { RingSnapshot } from "../../app/services.ts";

/** The slots of one roster by their first owner. */
interface Grouped {
  readonly ring: RingSnapshot;
  readonly ticks: TickPlaces;
  /** Slots that each node owns first. */
  readonly first: ReadonlyMap<string, number>;
}

/** The last complete count, and the ticks of each node by their state. */
interface Counted {
  readonly copies: CopiesView;
  readonly ticks: ReadonlyMap<string, ReadonlyMap<number, number>>;
}

export interface RingReader {
  /** Null while there is no roster. */
  view(nodes: readonly NodeSnapshot[], at: RingMoment): RingSummary | null;
  rows(): readonly RingRow[];
  /** Slot and owners of a name or CID; undefined when `key` can be neither. */
  lookup(key: string): RingAnswer | undefined;
}

/** The moment at which a view is drawn. */
export interface RingMoment extends Seen {
  readonly epoch: number;
  readonly lineage: string;
  readonly now: number;
}

/** A reader over `read`, which may be slow. @throws never */
export function createRingReader(read: () => RingSnapshot): RingReader {
  let grouped: Grouped | undefined;
  let names = "";
  let counted: Counted | undefined;
  return {
    view(nodes, at) {
      const known = nodes.map(({ id, name }) => `${id} ${name}`).join();
      if (grouped === undefined || grouped.ring.epoch !== at.epoch || known !== names) {
        grouped = groupSlots(read());
        names = known;
      }
      if (grouped.ring.nodes.length === 0) return null;
      counted = countNow(grouped, nodes, at) ?? counted;
      return ringView(grouped, { nodes, at, counted });
    },
    rows: () => grouped === undefined ? [] : rowsOf(grouped),
    lookup: (text) => grouped === undefined ? undefined : answerOf(grouped.ring, text),
  };
}

function groupSlots(ring: RingSnapshot): Grouped {
  const first = new Map<string, number>();
  const owners: (string | undefined)[] = [];
  for (const { from, to, owners: [owner] } of ring.slots) {
    for (let slot = from; slot <= to; slot++) owners[slot] = owner;
    if (owner !== undefined) first.set(owner, (first.get(owner) ?? 0) + to - from + 1);
  }
  const ticks = placeTicks(ring.nodes.map(({ id }) => id), (slot) => owners[slot]);
  return { ring, ticks, first };
}

/** The copies as the members count them now; undefined while some of them still count. */
function countNow(
  { ring, ticks: { counts } }: Grouped,
  nodes: readonly NodeSnapshot[],
  at: RingMoment,
): Counted | undefined {
  const { lineage, epoch, now, settled } = at;
  const isGone = (node: NodeSnapshot) =>
    node.state === "dead" || node.state === "left" || isPaused(node, at);
  const gone = nodes.filter(isGone).map(({ id }) => id);
  const counting = nodes.filter((node) => !isGone(node)).map(({ copies }) => copies);
  const pool = settled ? poolCopies(counting, copyBasis({ lineage, epoch, gone })) : undefined;
  if (pool === undefined) return undefined;
  let from = 0;
  const ticks = new Map(ring.nodes.map(({ id }, index) => {
    const to = from + (counts[index] ?? 0);
    const own = tickStates(pool, { from, to });
    from = to;
    return [id, own];
  }));
  return { copies: { blocks: pool.blocks, short: pool.short, at: now }, ticks };
}

function ringView(
  { ring, first }: Grouped,
  { nodes, at, counted }: {
    readonly nodes: readonly NodeSnapshot[];
    readonly at: RingMoment;
    readonly counted: Counted | undefined;
  },
): RingSummary {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const arcs = ring.nodes.map(({ id, name }): RingArc => {
    const node = byId.get(id);
    const capacity = Math.max(1, node?.capacity ?? 1);
    const { wanted = 0, held = 0 } = node?.blocks ?? {};
    const mean = held > 0 && node !== undefined ? node.used / held : 256 * 1024;
    return {
      id,
      name,
      share: (first.get(id) ?? 0) / ring.slotCount,
      full: node === undefined ? 0 : Math.min(1, node.used / capacity),
      wanted: node?.state === "alive" ? Math.min(1, wanted * mean / capacity) : 0,
      sign: node === undefined ? "dead" : signIn(node, at),
      note: node === undefined ? "not known here" : ringNote(node, at),
      ticks: counted?.ticks.get(id) ?? new Map(),
    };
  });
  return {
    epoch: ring.epoch,
    slotCount: ring.slotCount,
    arcs,
    uncovered: uncoveredSlots(ring, nodes, at),
    copies: counted?.copies ?? null,
    replicas: Math.max(1, ...ring.slots.slice(0, 1).map(({ owners }) => owners.length)),
  };
}

/** Slots of which no owner answers. */
function uncoveredSlots(ring: RingSnapshot, nodes: readonly NodeSnapshot[], at: RingMoment) {
  // Right after the start, a node that was not heard yet still counts as alive.
  const usable = nodes.filter((node) => answers(node, at) || isAwaited(node, at));
  if (nodes.length - usable.length < (ring.slots[0]?.owners.length ?? 0)) return 0;
  const alive = new Set(usable.map(({ id }) => id));
  return ring.slots.filter(({ owners }) => !owners.some((owner) => alive.has(owner)))
    .reduce((sum, { from, to }) => sum + to - from + 1, 0);
}

function rowsOf({ ring, first }: Grouped): RingRow[] {
  const nameOf = (id: string | null) =>
    id === null ? "itself" : ring.nodes.find((node) => node.id === id)?.name ?? id;
  return ring.nodes.map(({ id, name, position, tokens, predecessor, successor }) => ({
    id,
    name,
    position,
    tokens,
    firstSlots: first.get(id) ?? 0,
    predecessor: nameOf(predecessor),
    successor: nameOf(successor),
  }));
}

function answerOf(ring: RingSnapshot, text: string): RingAnswer | undefined {
  const isBlock = /^baf(kre|ybe)i[a-z2-7]{52}$/.test(text);
  const check = checkOldName(text);
  if (!isBlock && !check.ok) return undefined;
  const slot = isBlock
    ? slotOfCid(asCid(text))
    : slotOfKey({ kind: "file", name: check.ok ? check.name : text });
  const owners = ring.slots.find(({ from, to }) => from <= slot && slot <= to)?.owners ?? [];
  const [first] = owners;
  let before = 0;
  let own = 0;
  for (const { from, to, owners: [owner] } of ring.slots) {
    if (owner !== first) continue;
    own += to - from + 1;
    if (from <= slot) before += Math.min(to, slot) - from + 1;
  }
  const arc = ring.nodes.findIndex(({ id }) => id === first);
  return { what: isBlock ? "block" : "name", slot, owners, arc, part: before / Math.max(1, own) };
}
