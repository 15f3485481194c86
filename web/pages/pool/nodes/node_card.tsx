// One node as a card: its state and the reason, its space, in what it differs from the others, and
// the orders that people need most. Its page has the rest.

import { bar, type BarParts } from "../../../charts/bar.ts";
import { toneOf } from "../../../charts/glyph.ts";
import { keySample } from "../../../charts/key.ts";
import { spark } from "../../../charts/spark.ts";
import { formatRate } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { clusterHref, orderLabel, ordersByState } from "../orders/cluster.tsx";
import { takesChanges } from "../status/health.ts";
import {
  isAwaited,
  isPaused,
  needsStart,
  nodeHref,
  phaseWord,
  processOf,
  signIn,
} from "../status/node_sign.ts";
import { Ago, Glyph, Picture } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { counted, percent, roundTrip, sizeOf, whole } from "../../base/words.ts";
import { withZoneNames } from "../../../../shared/cluster/membership/zone_names.ts";
import { orderHref } from "../orders/order.tsx";
import { startHref } from "./start_help.tsx";

/** A node, and the pool that it belongs to. */
export interface NodeView {
  readonly node: NodeSnapshot;
  readonly view: PoolView;
}

/** The card. */
export function NodeCard({ node, view }: NodeView) {
  const sign = signIn(node, view);
  const differs = differences({ node, view });
  const used = sizeOf(node.used, node.capacity);
  return (
    <article class={`card is-${toneOf[sign]}`} id={node.id} aria-labelledby={`${node.id}-h`}>
      <div class="card-head">
        <Glyph sign={sign} />
        <h2 id={`${node.id}-h`} class="clip" title={node.name}>
          <a href={nodeHref(node, view.nodes)}>{node.name}</a>
        </h2>
        {node.id === view.status.id && <span class="tagline">this node</span>}
      </div>
      <PhaseWords node={node} view={view} />
      <div>
        <div class="split">
          <span>{used}</span>
          <span class="soft">
            {percent(node.capacity > 0 ? node.used / node.capacity : 0)} full
          </span>
        </div>
        <Picture svg={bar(barOf(node), { label: `${used} used, full at 90 %`, mark: 900 })} />
      </div>
      {differs.length > 0 && <p class="caption">{differs.join(" · ")}</p>}
      <OrderLinks node={node} view={view} />
    </article>
  );
}

/** What people would look for in a row of equal cards, such as the next node to upgrade. */
function differences({ node, view: { nodes, status } }: NodeView): string[] {
  const isUsual = nodes.every(({ zone }) => zone === node.zone || zone === "");
  const tabs = node.state === "alive" ? node.tabs?.count ?? 0 : 0;
  const isMeasured = node.state === "alive" && node.id !== status.id && node.roundTripMs !== null;
  return [
    ...(isUsual ? [] : [withZoneNames(`zone ${node.zone}`, nodes)]),
    ...(isMeasured ? [`round trip ${roundTrip(node.roundTripMs)}`] : []),
    ...(node.version === "" ? [] : [`version ${node.version}`]),
    ...(tabs === 0 ? [] : [`${counted(tabs, "tab")} connected`]),
  ];
}

/** An order, and the page that shows what it would do. */
interface OrderLink {
  readonly label: string;
  readonly href: string;
}

/** The orders that people need most, and all others that the node takes now. */
function ordersFor({ node, view }: NodeView): readonly [OrderLink[], OrderLink[]] {
  const [first, rest]: [OrderLink[], OrderLink[]] = [[], []];
  const dialogue = { label: "Stop or remove…", href: `/ui/node?node=${node.id}` };
  const process = processOf(node, view);
  const isGone = node.state === "dead" || node.state === "left";
  const ofProcess = process === undefined ? [] : ordersByState[process.state].map((name) => ({
    name,
    label: orderLabel(name),
    href: clusterHref(name, process.name),
  }));
  first.push(...ofProcess.filter(({ name }) => name === "resume" || name === "start"));
  if (isGone) first.push(dialogue);
  else if (first.length === 0 && node.phase.phase !== "leaving") {
    first.push({ label: "Resize…", href: orderHref(node.id, "resize") });
    first.push({ label: "Restart…", href: `/ui/node/restart?node=${node.id}` });
    first.push(dialogue, { label: "Kill…", href: orderHref(node.id, "kill") });
  }
  if (!isGone) rest.push({ label: "Log", href: `/ui/node/log?node=${node.id}` });
  const offered = ["resume", "start", ...!isGone && first.includes(dialogue) ? ["stop"] : []];
  rest.push(...ofProcess.filter(({ name }) => !offered.includes(name)));
  return [first, rest];
}

/** Links to orders. Each leads to a page that first shows what would happen. */
export function OrderLinks({ node, view, all = false }: NodeView & { readonly all?: boolean }) {
  const [first, rest] = ordersFor({ node, view });
  const start = needsStart(node, view) ? [{ label: "Start…", href: startHref(node.id) }] : [];
  const shown = [...start, ...first, ...all ? rest : []];
  if (shown.length === 0) return null;
  return (
    <div class={`acts${all ? "" : " acts-tight"}`}>
      {shown.map(({ label, href }) => (
        <a class={`btn${all ? "" : " btn-bare"}`} href={href} aria-label={`${label} ${node.name}`}>
          {label}
        </a>
      ))}
    </div>
  );
}

/** Its state, for how long, and why. */
export function PhaseWords({ node, view }: NodeView) {
  const { now } = view;
  const paused = isPaused(node, view);
  const silent = node.state !== "alive";
  const since = silent ? node.lastSeenAt : paused ? 0 : node.phase.since;
  const because = paused
    ? `its process is paused${
      takesChanges(view.status) ? "; if it stays paused for too long, the pool removes it" : ""
    }`
    : isAwaited(node, view)
    ? "this node has just started and has not heard from it yet"
    : node.refused !== undefined
    ? `it is running, but is incompatible with this node. Upgrade ${node.refused.mustUpgrade}`
    : node.state === "left"
    ? "it remains a member, and resumes when you start it"
    : silent
    ? "no online node can reach it"
    : node.phase.because.replace(/\d{4,}/g, (digits) => whole(Number(digits)));
  return (
    <p class="phase">
      <b>{phaseWord(node, view)}</b>
      {since > 0 && (
        <>
          {" "}for <Ago at={since} now={now} suffix="" />
        </>
      )}
      : {because}.
    </p>
  );
}

/** Its capacity as parts of a bar. Wanted blocks count with their mean size. */
export function barOf(node: NodeSnapshot): BarParts {
  if (node.capacity <= 0) return {};
  const share = (bytes: number) => bytes / node.capacity * 1_000;
  const { held, wanted, surplus } = node.blocks;
  const mean = held > 0 ? node.used / held : 256 * 1024;
  const beyond = Math.min(node.used, surplus * mean);
  if (node.state !== "alive") {
    return node.state === "dead" ? { dead: share(node.used) } : { away: share(node.used) };
  }
  return {
    held: share(node.used - beyond),
    surplus: surplus > 0 ? Math.max(6, share(beyond)) : 0,
    wanted: wanted > 0 ? Math.max(6, share(wanted * mean)) : 0,
  };
}

/** How many blocks it holds, lacks, and holds without need. */
export function Figures({ node: { blocks } }: { readonly node: NodeSnapshot }) {
  return (
    <dl class="trio">
      {(["held", "wanted", "surplus"] as const).map((kind) => (
        <div>
          <dt>
            <Picture svg={keySample(kind)} />
            {kind}
          </dt>
          <dd>{whole(blocks[kind])}</dd>
        </div>
      ))}
    </dl>
  );
}

/** The traffic of this node, or between it and another one. */
export function Moves({ node, view }: NodeView) {
  if (node.id === view.status.id) {
    const { taken, given } = view.traffic;
    const now = [taken.at(-1) ?? 0, given.at(-1) ?? 0] as const;
    return (
      <div class="io">
        <Picture
          svg={spark([taken, given], {
            label: `Download ${formatRate(now[0])}, upload ${formatRate(now[1])}`,
          })}
        />
        <ul>
          <li>download {formatRate(now[0])}</li>
          <li>upload {formatRate(now[1])}</li>
        </ul>
      </div>
    );
  }
  const rates = view.traffic.peers.get(node.id);
  const { name } = view.status;
  return (
    <p>
      {rates === undefined
        ? `${name} is not connected to ${node.name}.`
        : `${name} sends ${formatRate(rates.given)} to ${node.name} and receives ` +
          `${formatRate(rates.taken)} from it.`}
    </p>
  );
}
