// Orders to nodes from the dashboard. Each order shows its plan first (a dry run). The user
// confirms it with a form, and it runs as a job.

import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { asNodeId, idEnding } from "../../../../shared/base/ids.ts";
import { replicasDefault } from "../../../../shared/base/limits.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import { isOnlyRelay } from "../../../../shared/upkeep/health/link_problems.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { clusterHref } from "../../../../web/pages/pool/orders/cluster.tsx";
import { processOf } from "../../../../web/pages/pool/status/node_sign.ts";
import type { PoolView } from "../../../../web/pages/base/pool_view.ts";
import type { SharesAfter } from "../../../../web/pages/pool/orders/order_plan.tsx";
import {
  MachinePage,
  orderHref,
  OrderPage,
  type OrderView,
} from "../../../../web/pages/pool/orders/order.tsx";
import type { NodeActions } from "../../../engine/upkeep/admin/node_actions.ts";
import { assertPlan } from "../../../engine/upkeep/admin/move_plan.ts";
import { assertFits } from "../../../engine/upkeep/admin/resize.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { App } from "../../app/routes.ts";
import { page, refusalText, type Ui } from "../base/page_routes.ts";
import { bytesOf, placementOf, possibleSizes, type SizedPool } from "./sizes.ts";
import { netmapRow } from "../../../../shared/cluster/membership/netmap.ts";
import { startForm, StartPage, startPath } from "../../../../web/pages/pool/nodes/start_help.tsx";
import {
  orderForm,
  type OrderKind,
  orderKinds,
  resizePlanForm,
} from "../../../../web/pages/pool/orders/order_forms.tsx";
import { acceptForm } from "../../../../web/pages/pool/nodes/remedies.tsx";
import { atField } from "../base/form_values.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { takesChanges } from "../../../../web/pages/pool/status/health.ts";
import { reachOf } from "../../../../shared/access/address/reach.ts";

/** How long a page waits for the job of `forget` before it shows the job's progress instead. */
const forgetWaitMs = { preview: 2_000, order: 10_000 } as const;

/** By this time after a kill, a node with a downtime listens for a request to start. */
const drillStartMs = 10_000;

/** Adds the routes. @throws never */
export function routeOrders(app: App, ui: Ui): void {
  const { nodeActions: actions } = ui.services;
  app.get("/ui/node", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const query = new URL(req.url).searchParams;
      const kind = orderKinds.find((each) => each === query.get("order"));
      if (kind === undefined && query.has("order")) {
        throw new SkyringError("bad_setting", "Cannot show that action");
      }
      const size = String(frame.forms.refused?.typed["size"] ?? query.get("size") ?? "");
      const node = nodeOf(ui, query.get("node") ?? "");
      const stopHref = stopHrefOf(node, ui.views.pool(req.raw));
      if (kind === undefined) return MachinePage({ view: { node, stopHref }, frame });
      // A request for the plan alone keeps the slider, or the running check.
      const isPlanOnly = req.header("hx-target")?.endsWith("plan") === true;
      const asked = { actions, kind, node, size, stopHref, isPlanOnly };
      const standIn = standInFor(node, ui.services.nodes());
      return OrderPage({ view: { ...await preview(ui, asked), standIn }, frame });
    }));
  for (const kind of orderKinds) {
    serveForm(app, {
      ui,
      spec: orderForm(kind),
      run: async (input) => ({ next: await carryOut(ui, { kind, ...input }) }),
    });
  }
  serveForm(app, {
    ui,
    spec: resizePlanForm,
    run: ({ values: { size } }) => Promise.resolve({ query: { size } }),
  });
  app.get(startPath, ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const node = nodeOf(ui, req.query("node") ?? "");
      const ways = node.state === "alive" ? undefined : await actions.waysToStart(node.id);
      const lost = ui.services.health.outage()?.nodes.find(({ id }) => id === node.id);
      const isJustKilled = lost?.killedBy !== undefined && lost.state === "offline" &&
        ui.services.now() - (lost.since ?? 0) < drillStartMs;
      return StartPage({ frame, view: { node, ...ways, isJustKilled } });
    }));
  serveForm(app, {
    ui,
    spec: startForm,
    async run({ subject }) {
      await actions.start(nodeOf(ui, subject.node).id);
      return { told: "The node is starting, and will rejoin the pool." };
    },
  });
  serveForm(app, {
    ui,
    spec: acceptForm,
    run: ({ values: { accepts, code } }) =>
      ui.services.health.accept(accepts, code || undefined).then(() => ({})),
  });
}

/** A cluster has its own stop, which also tells the supervisor not to restart the node. */
function stopHrefOf(node: NodeSnapshot, pool: PoolView): string {
  const process = processOf(node, pool);
  return process === undefined ? orderHref(node.id, "stop") : clusterHref("stop", process.name);
}

/** A loopback address leads to another node only for a visitor on the same machine. */
function standInFor(node: NodeSnapshot, nodes: readonly NodeSnapshot[]): OrderView["standIn"] {
  return nodes.flatMap(({ id, name, state, zone, http }) => {
    const url = URL.parse(http ?? "");
    if (id === node.id || state !== "alive" || !url?.protocol.startsWith("http")) return [];
    return zone === node.zone || reachOf(url.origin) !== "machine" ? { name, url: url.origin } : [];
  })[0];
}

function nodeOf(ui: Ui, asked: string): NodeSnapshot {
  const node = ui.services.nodes().find(({ id }) => id === asked) ?? namedNode(ui, asked);
  if (node === undefined) throw new SkyringError("not_found", "Cannot find that node");
  return node;
}

/**
 * Finds a node as the advice of the health report names it: by its name or the end of its ID. It
 * may be an expelled node, which an operator can still start or forget.
 */
function namedNode(ui: Ui, asked: string): NodeSnapshot | undefined {
  const { problems, expelled } = ui.services.health.report();
  const members = ui.services.nodes();
  const matches = [...members, ...problems.flatMap(({ forget }) => forget), ...expelled]
    .filter(({ id, name }) => id === asked || name === asked || idEnding(id) === asked);
  const [first] = matches;
  // A former member may be known only by the end of its ID.
  if (first === undefined || matches.some(({ id }) => idEnding(id) !== idEnding(first.id))) {
    return undefined;
  }
  return members.find(({ id }) => id === first.id) ?? formerNode(first);
}

function formerNode({ id, name }: Pick<NodeSnapshot, "id" | "name">): NodeSnapshot {
  const member = { id: asNodeId(id), since: 0, capacity: 0, zone: "" };
  const unseen = { tokens: 0, share: 0, roundTripMs: null, lastSeenAt: 0 };
  return netmapRow({ member, profile: undefined, keptName: name, state: "dead", ...unseen });
}

interface Asked {
  readonly actions: NodeActions;
  readonly kind: OrderKind;
  readonly node: NodeSnapshot;
  readonly size: string;
  readonly stopHref: string;
  readonly isPlanOnly?: boolean;
}

/** The plan of an order, or the reason why it cannot be planned. */
async function preview(ui: Ui, asked: Asked): Promise<OrderView> {
  const { actions, kind, node, size, stopHref, isPlanOnly = false } = asked;
  const base: OrderView = {
    kind,
    node,
    ring: ui.views.pool().ring,
    replicas: ui.services.poolSettings.get("replicas"),
    stopHref,
    cutsOthers: (kind === "stop" || kind === "leave") &&
      isOnlyRelay(ui.services.health.report(), node.id),
    after: null,
    plan: null,
    mayBeLost: null,
    size,
    bytes: null,
    steps: [],
    refusal: null,
    canForce: true,
  };
  const dry = { dryRun: true, force: false };
  const features = ui.services.status().roster?.features ?? [];
  const pool = { nodes: ui.services.nodes(), features };
  let view = base;
  try {
    if (kind === "forget") {
      const check = actions.forget(node.id, { ...dry, isPoll: isPlanOnly });
      const result = await within(check, forgetWaitMs.preview);
      if (result !== undefined) {
        return { ...base, mayBeLost: result.mayBeLost, endsBackups: result.endsBackups };
      }
      const job = actions.jobs().findLast((job) => job.kind === kind && job.state === "running");
      return { ...base, checking: job?.note ?? "starting" };
    }
    if (kind === "resize" && !isPlanOnly) {
      view = { ...base, steps: await possibleSizes(node, { ...pool, actions }) };
    }
    const bytes = kind === "resize" && size !== "" ? bytesOf(size, node) : node.capacity;
    if (kind === "resize" && bytes === node.capacity) return view;
    // A node that nothing would restart refuses even the plan of a kill with a downtime.
    const timed = kind === "kill"
      ? await undefinedIf("conflict", actions.kill(node.id, { ...dry, downtimeMs: 60_000 }))
      : undefined;
    const ordered = kind === "resize"
      ? await actions.resize(node.id, bytes, dry)
      : timed ?? await actions[kind](node.id, dry);
    if (ordered.kind !== "plan") return view;
    const { plan } = ordered;
    if (kind === "kill") {
      const refusal = plan.refusal ? `${plan.refusal}.` : null;
      return { ...view, plan, refusal, canRestart: timed !== undefined };
    }
    const after = sharesAfter(pool, { kind, id: node.id, bytes });
    return {
      ...view,
      plan,
      after,
      bytes,
      endsBackups: plan.endsBackups,
      ...kind === "stop" ? {} : verdictOn(plan, bytes),
    };
  } catch (error) {
    const isOutage = isRefusal(error) && error.retriable || !takesChanges(ui.services.status());
    return { ...view, refusal: refusalText(error), isOutage };
  }
}

/** What the node would answer to the order, by the checks that it runs itself. */
function verdictOn(plan: MovePlan, bytes: number): Pick<OrderView, "refusal" | "canForce"> {
  let canForce = false;
  try {
    if (plan.action === "capacity") assertFits(plan, bytes);
    assertPlan(plan, { force: true });
    canForce = true;
    assertPlan(plan, { force: false });
    return { refusal: null, canForce };
  } catch (error) {
    return { refusal: refusalText(error), canForce };
  }
}

/** How many slots each node would own after the order. */
function sharesAfter(
  { nodes, features }: SizedPool,
  { kind, id, bytes }: { readonly kind: OrderKind; readonly id: string; readonly bytes: number },
): SharesAfter | null {
  const rest = kind === "leave" ? nodes.filter((node) => node.id !== id) : nodes;
  if (kind === "stop" || rest.length === 0) return null;
  const placed = placementOf({ nodes: rest, features }, { id, bytes });
  const before = new Map(nodes.map(({ id, share }) => [id, share]));
  // The netmap calculates `before` with the default too, whatever the pool's setting is.
  return { before, all: placed.shares(replicasDefault) };
}

/** Runs the order. @returns the next page */
async function carryOut(
  ui: Ui,
  { kind, subject: { node: id }, values, force: yes }: FormInput<ReturnType<typeof orderForm>> & {
    readonly kind: OrderKind;
  },
): Promise<string> {
  const { nodeActions: actions } = ui.services;
  const { size, planned, erase, downtime } = values;
  // The user has accepted the risk of the planned size only. A kill's one warning is its risk.
  const force = values.force && size === planned || kind === "kill" && yes;
  const given = { dryRun: false, force, yes, erase, ...downtime && { downtimeMs: downtime } };
  if (kind === "forget") {
    return await within(actions.forget(id, given), forgetWaitMs.order) ? "/ui/nodes" : "/ui/jobs";
  }
  const resize = async () => await actions.resize(id, bytesOf(size, nodeOf(ui, id)), given);
  const ordered = await (kind === "resize" ? atField("size", resize()) : actions[kind](id, given));
  if (kind === "kill") return "/"; // The overview shows the repair.
  return ordered.kind === "job" ? "/ui/jobs" : "/ui/nodes";
}
