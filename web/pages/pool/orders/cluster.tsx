// Orders to the processes of a cluster: add, pause, resume, stop, start, remove. Only pages that
// come through a cluster's gateway have them. Each order first shows what it does to the pool, with
// a plan if the node would be gone.

import type { Sign } from "../../../charts/glyph.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { PageProps } from "../../base/frame.tsx";
import { processOf } from "../status/node_sign.ts";
import { LastNodeNotice } from "./last_node.tsx";
import { NowAndThen, Plan } from "./order_plan.tsx";
import { OrderFrame, type OrderWords } from "./order.tsx";
import { Glyph, Section, TextNotice } from "../../base/picture.tsx";
import type { ClusterProcess, PoolView } from "../../base/pool_view.ts";
import { capital } from "../../base/words.ts";
import { buttonForm } from "../../base/form.tsx";

export const clusterOrders = ["add", "start", "stop", "pause", "resume", "remove"] as const;
export type ClusterOrder = (typeof clusterOrders)[number];

export interface ClusterOrderView {
  readonly order: ClusterOrder;
  /** The process; null for an order to add one. */
  readonly process: ClusterProcess | null;
  /** Its node, while it is a member. */
  readonly node: NodeSnapshot | null;
  /** The copies that other nodes would make if it stayed away. */
  readonly plan: MovePlan | null;
  /** Why the plan is missing, if there should be one. */
  readonly unknown: string | null;
  readonly pool: PoolView;
  readonly replicas: number;
}

/** The possible orders for a process in its state. @throws never */
export const ordersByState: Readonly<Record<ClusterProcess["state"], readonly ClusterOrder[]>> = {
  running: ["pause", "stop", "remove"],
  paused: ["resume", "stop", "remove"],
  waiting: ["stop", "remove"],
  ended: ["start", "remove"],
};

/** The page that shows the order before it runs. @throws never */
export function clusterHref(order: ClusterOrder, name: string): string {
  return `/ui/cluster?${new URLSearchParams({ order, node: name })}`;
}

/** What the link to that page says. @throws never */
export function orderLabel(order: ClusterOrder): string {
  return order === "remove" ? "Remove process…" : `${capital(order)}…`;
}

/** A link to that page. */
function ClusterLink(
  { order, name }: { readonly order: ClusterOrder; readonly name: string },
) {
  const label = orderLabel(order);
  return (
    <a
      class="btn btn-bare"
      href={clusterHref(order, name)}
      aria-label={`${label} ${name}`}
    >
      {label}
    </a>
  );
}

/** Confirms an order that was just given, because its effect shows some seconds later. */
export function Told({ order, name }: { readonly order: ClusterOrder; readonly name: string }) {
  return (
    <div class="notice notice-first" role="status">
      <Glyph sign={toldSigns[order]} tone="off" />
      <p>
        <b>{name} {toldWords[order][0]}.</b> {toldWords[order][1]}
      </p>
    </div>
  );
}

const toldSigns: Readonly<Record<ClusterOrder, Sign>> = {
  add: "joining",
  start: "joining",
  resume: "joining",
  pause: "paused",
  stop: "stopped",
  remove: "leaving",
};

const toldWords: Readonly<Record<ClusterOrder, readonly [string, string]>> = {
  add: ["was added", "It will join within seconds."],
  start: ["was started", "It will respond within seconds."],
  resume: ["was resumed", "It will respond within seconds."],
  pause: [
    "was paused",
    "The other nodes will notice within seconds. If it stays paused too long, they remove it " +
    "from the pool.",
  ],
  stop: ["was stopped", "It stays a member, and starts again only when you start it."],
  remove: ["was removed", "Its data folder is kept."],
};

/** Processes that are not members, or are not running. No node's card shows them. */
export function Processes({ view }: { readonly view: PoolView }) {
  const { cluster, nodes } = view;
  const seen = new Set(nodes.map((node) => processOf(node, view)));
  const rest = (cluster?.processes ?? []).filter((process) => !seen.has(process));
  if (rest.length === 0) return null;
  return (
    <Section
      id="processes"
      title="Outside the pool"
      small="processes of this cluster that are not members"
    >
      <ul class="processes">
        {rest.map((process) => (
          <li>
            <Glyph sign={process.state === "running" ? "looking" : "leaving"} tone="off" />
            <b>{process.name}</b>
            <span class="soft">{stateWords(process)}</span>
            <span class="acts acts-tight">
              {ordersByState[process.state].map((order) => (
                <ClusterLink order={order} name={process.name} />
              ))}
            </span>
          </li>
        ))}
      </ul>
    </Section>
  );
}

function stateWords({ state, port }: ClusterProcess): string {
  return {
    running: `runs on port ${port} and has not joined yet`,
    paused: "is paused and was removed from the pool; it joins again when you resume it",
    waiting: "exited, and will restart shortly",
    ended: "is stopped; its data is kept",
  }[state];
}

/** The whole page of one order. */
export function ClusterOrderPage({ view, frame }: PageProps<ClusterOrderView>) {
  const { order, process, pool, plan, node } = view;
  const name = process?.name ?? "";
  const said = words[order](name);
  return (
    <OrderFrame
      form={buttonForm(clusterForm(order), { node: name })}
      frame={frame}
      words={said}
      about={order === "add" ? "the cluster" : name}
      refusal={pool.cluster?.refusal ?? null}
      question={order === "stop" && node !== null
        ? { node, stopHref: clusterHref(order, name), chosen: order }
        : null}
    >
      {order === "add" && <OneMore pool={pool} />}
      {said.risky && node !== null && <LastNodeNotice node={node} ring={pool.ring} />}
      {view.unknown !== null && (
        <TextNotice sign="fetching" tone="wanted">
          <b>The plan is unavailable:</b> {view.unknown}. <a href="">Retry</a>
        </TextNotice>
      )}
      {plan !== null && node !== null && (
        <Plan
          view={{ kind: "stop", node, ring: pool.ring, after: null, replicas: view.replicas }}
          plan={plan}
        />
      )}
      <div class="sheet-foot">
        <a class="btn" href="/ui/nodes">Cancel</a>
        <button type="submit" class={`btn ${said.risky ? "btn-risk" : "btn-main"}`}>
          {said.deed}
        </button>
      </div>
    </OrderFrame>
  );
}

/** The form of an order. The cluster's gateway serves it, since no node can start a process. */
export function clusterForm(order: ClusterOrder) {
  return { action: `/ui/forms/cluster/${order}`, subject: ["node"], fields: {} } as const;
}

interface Words extends OrderWords {
  readonly risky: boolean;
}

const words: Readonly<Record<ClusterOrder, (name: string) => Words>> = {
  add: () => ({
    title: "Add a node?",
    says: "This starts one more process on this machine, with free ports and its own data " +
      "folder. It joins within seconds and takes a share of the other nodes' copies.",
    deed: "Add it",
    risky: false,
  }),
  start: (name) => ({
    title: `Start ${name}?`,
    says: `${name} starts with its ports and data, and fetches the blocks that it missed.`,
    deed: "Start it",
    risky: false,
  }),
  resume: (name) => ({
    title: `Resume ${name}?`,
    says: `${name} resumes running. If the pool has removed it, it joins again ` +
      "with its data.",
    deed: "Resume it",
    risky: false,
  }),
  pause: (name) => ({
    title: `Pause ${name}?`,
    says: `${name} is suspended (SIGSTOP), but keeps its memory, ports and data. It stops ` +
      "responding. If it is paused for too long, the pool removes it and recreates its copies.",
    deed: "Pause it",
    risky: true,
  }),
  stop: (name) => ({
    title: `Stop ${name}?`,
    says: `${name} stops immediately, and the cluster does not restart it. It remains a member. ` +
      "The other nodes recreate its copies after several days (--away), or when you forget it.",
    deed: "Stop it",
    risky: true,
  }),
  remove: (name) => ({
    title: `Remove ${name}?`,
    says: `${name} stops immediately and is removed from the cluster; its data folder is kept. ` +
      "Its blocks are not copied to other nodes, so let the node leave the pool first, or " +
      "forget it afterwards.",
    deed: "Remove it",
    risky: true,
  }),
};

/** The ring with one more node of mean size. */
function OneMore({ pool }: { readonly pool: PoolView }) {
  if (pool.ring === null) return null;
  const { arcs } = pool.ring;
  const mean = arcs.reduce((sum, { share }) => sum + share, 0) / Math.max(1, arcs.length);
  const fresh = {
    id: "new",
    name: "new",
    share: mean,
    full: 0,
    wanted: .2,
    sign: "joining" as const,
    note: "",
    ticks: new Map([[3, 1]]),
  };
  return <NowAndThen now={{ arcs }} after={{ arcs: [...arcs, fresh] }} />;
}
