// A dashboard over a made-up pool of any size, with the real placement: before, during and after
// the loss of its last node. Its blocks exist only as numbers, so it can have terabytes.

import type { Services } from "../../server/api/app/services.ts";
import { asNodeId, asSlot } from "../../shared/base/ids.ts";
import { slotCount } from "../../shared/base/limits.ts";
import type { NodeSnapshot } from "../../shared/cluster/membership/status.ts";
import { sketchTabs } from "../../shared/cluster/membership/tab_count.ts";
import { placement } from "../../shared/cluster/ring/placement.ts";
import { slotOfCid } from "../../shared/cluster/ring/slot.ts";
import {
  type BlockMap,
  countByRange,
  mapColumnsMax,
} from "../../shared/upkeep/replication/block_map.ts";
import { copyBasis } from "../../shared/upkeep/replication/copy_count.ts";
import { makeBlock } from "../unit/server/engine/blocks/made_block.ts";
import { createFixture, type Fixture, fixtureTabs, node, now, status } from "./app_fixture.ts";

export interface PoolModel {
  /** Before the loss. */
  readonly nodes: number;
  readonly blocks: number;
  readonly stage: "healthy" | "waiting" | "repairing" | "healed";
  readonly hasTab?: boolean;
}

const blockBytes = 2 ** 20;
const tab = { mark: 7, name: "Chrome" };
/** The part of the lost copies that is still missing in the stage `repairing`. */
const leftShare = .4;

/** The dashboard of the model's first node. */
export function modelPool(model: PoolModel, more: Partial<Services> = {}): Fixture {
  const { stage, blocks, hasTab = false } = model;
  const isRemoved = stage === "repairing" || stage === "healed";
  const capacity = Math.max(10 * 2 ** 30, 5 * blocks * blockBytes / model.nodes);
  const members = Array.from({ length: model.nodes - Number(isRemoved) }, (_, index) => (
    { id: asNodeId(`12D3KooW${index + 1}`), zone: `z${index}`, capacity, since: index + 1 }
  ));
  const placed = placement({ members });
  const ownersOf = (slot: number) => placed.ownersOf(asSlot(slot), 3);
  const ids = members.map(({ id }) => id);
  const gone = stage === "waiting" ? ids.slice(-1) : [];
  const map = mapOf(model, { ids, ownersOf, gone });
  const roster = { ...status.roster, members: ids.length, council: ids.slice(0, 3) };
  const basis = copyBasis({ ...roster, gone });
  const due = Math.min(3, ids.length);
  const lost = Math.round(blocks * Math.min(1, 3 / model.nodes));
  const short = Math.round(
    lost * { healthy: 0, waiting: 1, repairing: leftShare, healed: 0 }[stage],
  );
  const byCopies = (copies: number) =>
    copies === due ? blocks - short : copies === due - 1 ? short : 0;
  const nodes = members.map(({ id, zone }, index): NodeSnapshot => {
    const own = Math.round(blocks * due / ids.length);
    const wanted = stage === "repairing" ? Math.round(short / ids.length) : 0;
    const count = (copies: number) => index === 0 ? byCopies(copies) : 0;
    return {
      ...node,
      ...gone.includes(id) && { state: "dead", lastSeenAt: now - 12_000 },
      ...hasTab && { tabs: sketchTabs([tab.mark]) },
      id,
      zone,
      capacity,
      name: `node-${index + 1}`,
      share: 1 / ids.length,
      used: (own - wanted) * blockBytes,
      phase: { ...node.phase, phase: wanted > 0 ? "fetching blocks" : "seeding" },
      blocks: { held: own - wanted, wanted, surplus: 0 },
      copies: {
        basis,
        ticks: "",
        short: index === 0 ? short : 0,
        blocks: [count(0), count(1), count(2), count(3)],
      },
    };
  });
  const held = Math.min(blocks, 1_000);
  return createFixture(
    {},
    {
      nodes: () => nodes,
      status: () => ({ ...status, ...nodes[0], roster }),
      ring: () => ringOf(nodes, ownersOf),
      blockMap: () => Promise.resolve(map),
      fileCount: () => Math.ceil(blocks / 3),
      tabs: {
        ...fixtureTabs,
        named: () => hasTab ? [{ ...tab, blocks: held }] : [],
        markOf: () => tab.mark,
        sent: () => isRemoved ? [4, 9].map((blocks) => ({ mark: tab.mark, blocks })) : [],
      },
      ...more,
    },
  );
}

type OwnersOf = (slot: number) => readonly string[];

function mapOf(
  { blocks, stage }: PoolModel,
  { ids, ownersOf, gone }: {
    readonly ids: readonly string[];
    readonly ownersOf: OwnersOf;
    readonly gone: readonly string[];
  },
): BlockMap {
  if (blocks > mapColumnsMax) {
    const slots = Array.from({ length: slotCount }, (_, slot) => slot);
    const ownedBy = (id: string) => slots.filter((slot) => ownersOf(slot).includes(id));
    return {
      kind: "ranges",
      nodes: new Map(ids.map((id) => [id, { owned: countByRange(ownedBy(id)) }])),
    };
  }
  const mapped = Array.from({ length: blocks }, (_, index) => {
    const { cid } = makeBlock(4, index);
    const slot = slotOfCid(cid);
    const owners = ownersOf(slot);
    const isShort = stage === "repairing" && slot % 100 < 75 * leftShare;
    const holders = owners.filter((id, at) => !gone.includes(id) && !(isShort && at === index % 3));
    return { cid, owners, holders };
  });
  return { kind: "blocks", blocks: mapped, silent: [] };
}

function ringOf(nodes: readonly NodeSnapshot[], ownersOf: OwnersOf): ReturnType<Services["ring"]> {
  return {
    epoch: status.roster.epoch,
    slotCount,
    nodes: nodes.map(({ id, name, tokens }) => (
      { id, name, tokens, position: "00", predecessor: null, successor: null }
    )),
    zones: [],
    slots: Array.from({ length: slotCount }, (_, slot) => (
      { from: slot, to: slot, owners: ownersOf(slot) }
    )),
    chord: null,
  };
}
