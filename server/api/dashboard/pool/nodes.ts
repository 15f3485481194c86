// The pages of nodes: all of them, one of them, and the serving node's peers and workers.

import type { NodeLook } from "../../../../shared/upkeep/admin/control_message.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { clusterOrders } from "../../../../web/pages/pool/orders/cluster.tsx";
import { NodeGone, NodePage, NodePart } from "../../../../web/pages/pool/nodes/node_page.tsx";
import { NodesPage, NodesPart } from "../../../../web/pages/pool/nodes/nodes.tsx";
import {
  PeersAndWorkersPage,
  PeersAndWorkersPart,
} from "../../../../web/pages/pool/status/peers_and_workers.tsx";
import type { PoolView } from "../../../../web/pages/base/pool_view.ts";
import type { App } from "../../app/routes.ts";
import { createSharedAnswers } from "../views/shared_answers.ts";
import { page, part, routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";
import { workerForm } from "../../../../web/pages/pool/status/workers.tsx";
import { serveForm } from "../base/serve_form.ts";

/** Adds the routes. @throws never */
export function routeNodePages(app: App, ui: Ui): void {
  const { services, views } = ui;
  app.get("/ui/nodes", ({ req }) =>
    page(ui, req.raw, (frame) => {
      const view = views.pool(req.raw);
      const told = toldOf(view, new URL(req.url).searchParams);
      return NodesPage({ view, frame, told, former: services.revocations.formerNodes() });
    }));
  app.get("/ui/part/nodes", ({ req }) => {
    const former = services.revocations.formerNodes();
    return part(req.raw, NodesPart({ view: views.pool(req.raw), former }));
  });
  const looks = createSharedAnswers<NodeLook | null>(services.now);
  /** What a node does now. */
  const lookAt = ({ id, state }: NodeSnapshot): Promise<NodeLook | null> =>
    looks(id, async () => {
      if (state !== "alive") return null;
      // Without a response, the page shows only what this node knows.
      return await unlessRefused(services.nodeActions.look(asNodeId(id))) ?? null;
    });
  const settingsOf = ({ id, state }: NodeSnapshot) =>
    state === "alive" ? unlessRefused(services.nodeActions.settings(asNodeId(id))) : null;
  app.get("/ui/nodes/:name", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const view = views.pool(req.raw);
      const node = nodeAt(view, req.param("name"));
      if (node === undefined) {
        throw new SkyringError("not_found", `Cannot find ${req.param("name")} in this pool`);
      }
      const [look, settings = null] = await Promise.all([lookAt(node), settingsOf(node)]);
      return NodePage({ node, view, frame, look, settings });
    }));
  app.get("/ui/part/nodes/:name", async ({ req }) => {
    const view = views.pool(req.raw);
    const name = req.param("name");
    const node = nodeAt(view, name);
    if (node === undefined) return part(req.raw, NodeGone({ name }));
    return part(req.raw, NodePart({ node, view, look: await lookAt(node) }));
  });
  const read = () => ({
    pool: views.pool(),
    peers: services.peers(),
    now: services.now(),
    workers: services.workers.snapshot(),
  });
  routeLive(app, ui, { path: "peers", read, Page: PeersAndWorkersPage, Part: PeersAndWorkersPart });
  serveForm(app, {
    ui,
    spec: workerForm,
    run({ subject: { worker, verb } }) {
      const isKnown = services.workers.setPaused(worker, verb === "pause");
      if (!isKnown) throw new SkyringError("not_found", "Cannot find that worker");
      return Promise.resolve({ next: "#workers" });
    },
  });
}

/** By id first: a name may be another node's id. */
function nodeAt({ nodes }: PoolView, asked: string): NodeSnapshot | undefined {
  return nodes.find(({ id }) => id === asked) ?? nodes.find(({ name }) => name === asked);
}

/** The order that led to this page; undefined when it does not fit the cluster's processes. */
function toldOf({ cluster }: PoolView, query: URLSearchParams) {
  const order = clusterOrders.find((each) => each === query.get("told"));
  const name = query.get("node") ?? "";
  if (cluster === null || order === undefined || !/^[\w.-]{1,64}$/.test(name)) return null;
  const runs = cluster.processes.some((process) => process.name === name);
  return runs === (order !== "remove") ? { order, name } : null;
}
