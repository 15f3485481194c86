// /ui/cluster: shows what an order to a process of a cluster would do. Only a cluster's gateway can
// run such orders (cluster_routes.ts), so only its visitors see this page.

import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import {
  ClusterOrderPage,
  clusterOrders,
  type ClusterOrderView,
} from "../../../../web/pages/pool/orders/cluster.tsx";
import { processOf } from "../../../../web/pages/pool/status/node_sign.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { orderHref } from "../../../../web/pages/pool/orders/order.tsx";
import { seeOther } from "../../app/page_answer.ts";

/** Orders after which the node does not answer. */
const parting: ReadonlySet<string> = new Set(["stop", "pause", "remove"]);

/** Adds the route. @throws never */
export function routeCluster(app: App, ui: Ui): void {
  app.get("/ui/cluster", ({ req }) => {
    const query = new URL(req.url).searchParams;
    if (query.get("order") === "kill") {
      const node = ui.services.nodes().find(({ name }) => name === query.get("node"));
      return seeOther(orderHref(node?.id ?? "", "kill"));
    }
    return page(
      ui,
      req.raw,
      async (frame) => ClusterOrderPage({ view: await viewOf(ui, req.raw, query), frame }),
    );
  });
}

async function viewOf(ui: Ui, request: Request, query: URLSearchParams): Promise<ClusterOrderView> {
  const pool = ui.views.pool(request);
  if (pool.cluster === null) {
    const message = "Cannot show this page: open it through the cluster's gateway";
    throw new SkyringError("not_found", message);
  }
  const order = clusterOrders.find((each) => each === query.get("order"));
  if (order === undefined) throw new SkyringError("bad_setting", "Cannot show that action");
  const name = query.get("node") ?? "";
  const process = pool.cluster.processes.find((each) => each.name === name) ?? null;
  if (process === null && order !== "add") {
    throw new SkyringError("not_found", "Cannot find that process in the cluster");
  }
  const node = pool.nodes.find((each) => processOf(each, pool) === process) ?? null;
  return {
    order,
    process: order === "add" ? null : process,
    node,
    pool,
    ...(parting.has(order) ? await planOf(ui.services, node) : { plan: null, unknown: null }),
    replicas: ui.services.poolSettings.get("replicas"),
  };
}

type Told = Pick<ClusterOrderView, "plan" | "unknown">;

/** The plan of a stop: which copies would be made again; or why that is not known. */
async function planOf({ nodeActions }: Services, node: NodeSnapshot | null): Promise<Told> {
  if (node === null) return untold("the node is not a member of the pool");
  if (node.state !== "alive") return untold("the node is not responding");
  try {
    const ordered = await nodeActions.stop(node.id, { dryRun: true, force: false });
    return ordered.kind === "plan"
      ? { plan: ordered.plan, unknown: null }
      : untold("the node sent no plan");
  } catch (error) {
    // The node may be stopped because it cannot answer, so the page appears without a plan.
    if (!isRefusal(error)) throw error;
    return untold(error.message);
  }
}

const untold = (unknown: string): Told => ({ plan: null, unknown });
