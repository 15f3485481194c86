// The page of wanted blocks. This node lists its own, and asks the others that want any for theirs.

import { asNodeId, type Cid } from "../../../../shared/base/ids.ts";
import { lookRowsMax } from "../../../../shared/upkeep/admin/control_message.ts";
import { repairRetryMs } from "../../../../shared/base/limits.ts";
import { codecOf, isCid } from "../../../../shared/blocks/cid.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import {
  type WantedList,
  WantedPage,
  type WantedPageView,
  WantedPart,
  type WantedRow,
} from "../../../../web/pages/pool/status/wanted.tsx";
import type { App } from "../../app/routes.ts";
import { createSharedAnswers } from "../views/shared_answers.ts";
import { routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { wholeCidOf } from "../../../../shared/blocks/shard_id.ts";

/** Each list costs a message. The other nodes are one click away. */
const listsMax = 6;
const rowsOfManyMax = 10;

type Wanted = Omit<WantedRow, "cid" | "slot" | "from"> & { readonly cid: Cid };

/** Adds the routes. */
export function routeWanted(app: App, ui: Ui): void {
  routeLive(app, ui, {
    path: "wanted",
    read: createReader(ui),
    Page: WantedPage,
    Part: WantedPart,
  });
}

function createReader({ services, views }: Ui): (request: Request) => Promise<WantedPageView> {
  const told = createSharedAnswers<readonly Wanted[] | null>(services.now);
  const held = createSharedAnswers<readonly (readonly string[])[]>(services.now);
  const sampled = createSharedAnswers<Awaited<ReturnType<typeof services.offlineBlocks>>>(
    services.now,
  );
  const listOf = async (node: NodeSnapshot, rowsMax: number): Promise<WantedList> => {
    const all = node.id === services.status().id
      ? ownBlocks(services)
      : await told(node.id, () => blocksOf(node, services));
    if (all === null) return { node, rows: null };
    const shown = all.slice(0, rowsMax);
    const cids = shown.map(({ cid }) => cid);
    const holders = cids.length === 0 ? [] : await held(cids.join(), () => services.holders(cids));
    const members = views.members();
    const rows = shown.map((block, index): WantedRow => ({
      ...block,
      slot: views.ring.lookup(block.cid)?.slot ?? null,
      from: (holders[index] ?? []).filter((id) => id !== node.id)
        .map((id) => members.get(id)?.name ?? "an unknown node"),
    }));
    // The list and the node's last report are from different moments.
    const wanted = Math.max(node.blocks.wanted, all.length);
    return { node: { ...node, blocks: { ...node.blocks, wanted } }, rows };
  };
  return async (request) => {
    const pool = views.pool();
    const asked = new URL(request.url).searchParams.get("node");
    // This node's own list is newer than its last report.
    const wants = ({ id, blocks }: NodeSnapshot) =>
      id === pool.status.id ? services.wanted(undefined, 1).items.length > 0 : blocks.wanted > 0;
    const busy = pool.nodes.filter((node) => node.state === "alive" && wants(node))
      .toSorted((one, other) => other.blocks.wanted - one.blocks.wanted);
    const only = pool.nodes.find(({ id }) => id === asked);
    if (asked !== null && only === undefined) {
      throw new SkyringError("not_found", "Cannot find that node in this pool");
    }
    const shown = busy.filter((node) => node === (only ?? node)).slice(0, listsMax);
    const rowsMax = shown.length === 1 ? lookRowsMax : rowsOfManyMax;
    const lists = await Promise.all(shown.map((node) => listOf(node, rowsMax)));
    const hasOffline = only === undefined && pool.nodes.some(({ state }) => state !== "alive");
    const offline = hasOffline ? await sampled("", services.offlineBlocks) : [];
    const withKind = offline.map((block) => ({ ...block, kind: kindOf(block.cid) }));
    const listed = new Map(lists.map(({ node }) => [node.id, node]));
    const fetching = busy.map((node) => listed.get(node.id) ?? node);
    return { pool, fetching, lists, offline: withKind, only: only?.id ?? null };
  };
}

function ownBlocks({ wanted, now }: Ui["services"]): Wanted[] {
  return wanted(undefined, lookRowsMax).items.map(({ triedAt, ...block }) => ({
    ...block,
    againAt: triedAt === null ? null : Math.max(now(), triedAt + repairRetryMs),
  }));
}

/** @returns null when the node does not tell */
async function blocksOf(
  { id }: NodeSnapshot,
  { nodeActions }: Ui["services"],
): Promise<Wanted[] | null> {
  const look = await unlessRefused(nodeActions.look(asNodeId(id)));
  if (look === undefined) return null;
  return look.wanted.flatMap(({ cid, file }) => {
    if (!isCid(cid)) return [];
    return [{ cid, file, kind: kindOf(cid), replicas: null, lost: true, againAt: null }];
  });
}

function kindOf(id: Cid): WantedRow["kind"] {
  return codecOf(wholeCidOf(id)) === "raw" ? "leaf" : "inner";
}
