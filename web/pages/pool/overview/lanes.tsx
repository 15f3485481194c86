// The overview's lanes: one for each node and seeding tab, with its held and wanted blocks and its
// commands. Their number is limited, so a large pool shows the nodes that need attention.
//
// Every row and control has an ID, so that it keeps the focus when a poll adds or reorders lanes.

import type { Child } from "hono/jsx";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { BlockMap } from "../../../../shared/upkeep/replication/block_map.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { lane } from "../../../charts/lane.ts";
import { Glyph, Picture } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { counted, sinceText, whole } from "../../base/words.ts";
import { clusterHref, orderLabel, ordersByState } from "../orders/cluster.tsx";
import { tabsOf } from "../status/health.ts";
import { nodeMarks, tabMarks } from "./lane_marks.ts";
import {
  answers,
  needsStart,
  nodeHref,
  phaseWord,
  processOf,
  signIn,
} from "../status/node_sign.ts";
import { orderHref } from "../orders/order.tsx";
import { startHref } from "../nodes/start_help.tsx";

/** A connected tab that has reported its name and blocks. */
export interface SeedingTab {
  readonly mark: number;
  readonly name: string;
  readonly blocks: number;
  /** The blocks that all nodes together have received from it. */
  readonly sent: number;
  /** Whether it runs in the visitor's browser. */
  readonly isOwn: boolean;
  /** Which of the map's blocks it has, if it was asked. */
  readonly held?: readonly boolean[] | undefined;
}

/** What the lanes show besides the pool. */
export interface LanesView {
  readonly map: BlockMap | undefined;
  /** The largest first. */
  readonly tabs: readonly SeedingTab[];
  readonly canSeed: boolean;
}

interface LanesProps extends LanesView {
  readonly view: PoolView;
}

const nodeLanesMax = 6;
const tabLanesMax = 2;

/** The lanes of nodes, then those of tabs. */
export function Lanes(props: LanesProps) {
  const { view, tabs, canSeed } = props;
  const nodes = shownNodes(view);
  const shownTabs = tabs.toSorted((one, other) => Number(other.isOwn) - Number(one.isOwn))
    .slice(0, tabLanesMax);
  const moreTabs = tabsOf(view.nodes) - shownTabs.length;
  return (
    <ul class="lanes">
      {nodes.map((node) => <NodeLane {...props} node={node} />)}
      {nodes.length < view.nodes.length && <MoreNodes view={view} shown={nodes} />}
      {shownTabs.map((tab) => <TabLane {...props} tab={tab} />)}
      {moreTabs > 0 && (
        <li class="lane-more" id="lane-tabs">
          {counted(moreTabs, shownTabs.length > 0 ? "more tab" : "tab", "seeds")}.
        </li>
      )}
      {canSeed && !tabs.some(({ isOwn }) => isOwn) && <IdleTabLane />}
    </ul>
  );
}

/** All nodes by name if they fit. Otherwise the offline ones first, then the busy ones. */
function shownNodes(view: PoolView): readonly NodeSnapshot[] {
  if (view.nodes.length <= nodeLanesMax) return view.nodes;
  return view.nodes.toSorted((one, other) => urgencyOf(other, view) - urgencyOf(one, view))
    .slice(0, nodeLanesMax - 1);
}

/** It ignores the size of a backlog, or the lanes would change places with every poll. */
function urgencyOf(node: NodeSnapshot, view: PoolView): number {
  if (!answers(node, view)) return 3;
  const sign = signIn(node, view);
  if (sign === "full" || sign === "readonly") return 2;
  return Number(sign !== "seeding" || node.blocks.wanted > 0);
}

function MoreNodes(
  { view, shown }: { readonly view: PoolView; readonly shown: readonly NodeSnapshot[] },
) {
  const others = view.nodes.filter((node) => !shown.includes(node));
  const online = others.filter((node) => answers(node, view));
  const sum = (kind: "held" | "wanted") =>
    online.reduce((total, { blocks }) => total + blocks[kind], 0);
  const offline = others.length - online.length;
  return (
    <li class="lane-more" id="lane-nodes">
      <a id="lane-nodes-link" href="/ui/nodes">{counted(others.length, "more node")}</a>:{" "}
      {offline > 0 && `${whole(offline)} offline; `}
      {blockCount(sum("held"))} held{sum("wanted") > 0 && `, ${blockCount(sum("wanted"))} wanted`}
    </li>
  );
}

function Lane({ id, sign, tone, name, href, svg, figures, children, look }: {
  readonly id: string;
  readonly sign: Sign;
  readonly tone?: Tone;
  readonly name: string;
  readonly href?: string | undefined;
  readonly svg: string;
  readonly figures: Child;
  readonly children?: Child;
  readonly look?: string;
}) {
  return (
    <li id={id} class={look}>
      <span class="lane-name" title={name}>
        <Glyph sign={sign} {...tone && { tone }} />
        {href === undefined
          ? <b class="clip">{name}</b>
          : <a class="clip" id={`${id}-name`} href={href}>{name}</a>}
      </span>
      <Picture svg={svg} />
      <span class="lane-figures">{figures}</span>
      <span class="lane-acts">{children}</span>
    </li>
  );
}

function NodeLane({ node, view, map }: LanesProps & { readonly node: NodeSnapshot }) {
  const id = `lane-${node.id}`;
  const isOnline = answers(node, view);
  return (
    <Lane
      id={id}
      sign={signIn(node, view)}
      name={node.name}
      href={nodeHref(node, view.nodes)}
      svg={lane(nodeMarks(node, { map, isOnline }), isOnline ? "held" : "away")}
      figures={isOnline ? <NodeFigures node={node} view={view} /> : absenceOf(node, view)}
    >
      {commandsOf(node, view).map(([label, href]) => (
        <a
          id={`${id}-${label.replace(/\W/g, "")}`}
          href={href}
          aria-label={`${label} ${node.name}`}
        >
          {label}
        </a>
      ))}
    </Lane>
  );
}

function NodeFigures({ node, view }: { readonly node: NodeSnapshot; readonly view: PoolView }) {
  const { held, wanted, surplus, unused = 0 } = node.blocks;
  const sign = signIn(node, view);
  const state = sign === "picking" ? "scanning" : phaseWord(node, view).toLowerCase();
  return (
    <>
      {blockCount(held)} held
      {sign === "seeding" && wanted + surplus === 0 && unused > 0 &&
        ` (${blockCount(unused)} unused)`}
      {wanted > 0 && (
        <>
          ,{" "}
          <a class="is-wanted tone" id={`lane-${node.id}-wanted`} href="/ui/wanted">
            {blockCount(wanted)} wanted
          </a>
        </>
      )}
      {sign === "seeding" && wanted === 0 && surplus > 0 && `, ${whole(surplus)} surplus`}
      {sign !== "seeding" && sign !== "fetching" && `, ${state}`}
    </>
  );
}

/** Millions are rounded, to leave room for the marks. */
function blockCount(blocks: number): string {
  return blocks < 1e6 ? whole(blocks) : `${(blocks / 1e6).toFixed(blocks < 1e7 ? 2 : 1)}M`;
}

function absenceOf(node: NodeSnapshot, view: PoolView): string {
  const word = phaseWord(node, view).toLowerCase();
  const isTimed = node.state !== "alive" && node.lastSeenAt > 0 && view.settled;
  return isTimed ? `${word} for ${sinceText(view.now - node.lastSeenAt)}` : word;
}

/** Each leads to a page that first shows what would happen. */
function commandsOf(node: NodeSnapshot, view: PoolView): (readonly [string, string])[] {
  if (answers(node, view)) {
    if (node.phase.phase === "leaving") return [];
    const resize = ["Resize…", orderHref(node.id, "resize")] as const;
    // A failure drill needs another node to watch it from.
    return view.nodes.length > 1 ? [resize, ["Kill…", orderHref(node.id, "kill")]] : [resize];
  }
  if (needsStart(node, view)) return [["Start…", startHref(node.id)]];
  const process = processOf(node, view);
  if (process === undefined) return [];
  return ordersByState[process.state].filter((name) => name === "start" || name === "resume")
    .map((name) => [orderLabel(name), clusterHref(name, process.name)]);
}

function TabLane({ tab, view, map }: LanesProps & { readonly tab: SeedingTab }) {
  const poolBlocks = map?.kind === "blocks"
    ? map.blocks.length
    : view.ring?.copies?.blocks.reduce((sum, blocks) => sum + blocks) ?? Infinity;
  return (
    <Lane
      id={tab.isOwn ? "lane-own" : `lane-tab-${tab.mark}`}
      sign="tab"
      name={tab.isOwn ? "This tab" : tab.name}
      href={tab.isOwn ? "/ui/tab" : undefined}
      svg={lane(tabMarks(tab, { map, poolBlocks }), "tab")}
      figures={
        <>
          {whole(tab.blocks)} extra
          {tab.sent > 0 && (
            <>
              , <b class="is-tab tone">{whole(tab.sent)} sent</b>
            </>
          )}
        </>
      }
    >
      {tab.isOwn && <TabButton order="pause" label="Pause" />}
    </Lane>
  );
}

/** The browser may be connecting without this node knowing yet. Then the style sheet says so. */
function IdleTabLane() {
  return (
    <Lane
      id="lane-own"
      look="lane-idle"
      sign="tab"
      tone="off"
      name="This tab"
      href="/ui/tab"
      svg={lane([], "tab")}
      figures={
        <>
          <span>not seeding</span>
          <span>connecting…</span>
        </>
      }
    >
      <TabButton order="start" label="Seed" />
    </Lane>
  );
}

function TabButton(
  { order, label }: { readonly order: "start" | "pause"; readonly label: string },
) {
  const name = order === "start" ? "Seed from this tab" : "Pause seeding";
  return (
    <button type="button" id="lane-own-order" data-tab-order={order} aria-label={name}>
      {label}
    </button>
  );
}
