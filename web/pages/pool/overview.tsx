// The overview: the health of the pool in one sentence, the ring, and the facts behind it. Polls
// keep all of it up to date.

import { describeBacklog } from "../../../shared/upkeep/health/zone_backlog.ts";
import { formWords } from "../../../shared/upkeep/policies/form.ts";
import type { PolicyPlan } from "../../../shared/upkeep/policies/plan.ts";
import type { NamedTab } from "../../../shared/cluster/membership/node_report.ts";
import type { Sign } from "../../charts/glyph.ts";
import { type RingTab, tabStarsMax } from "../../charts/tab_stars.ts";
import { bar } from "../../charts/bar.ts";
import { pips } from "../../charts/pips.ts";
import { ring } from "../../charts/ring.ts";
import type { Flow } from "../../charts/ring_layers.ts";
import { spark } from "../../charts/spark.ts";
import { formatRate, formatSize } from "../../../shared/base/units.ts";
import { IncidentList } from "./incident_list.tsx";
import { Drop } from "../files/drop.tsx";
import { Frame, type FrameView, Live } from "../base/frame.tsx";
import { freshMs, tabsOf, takesChanges, wantedOf } from "./health.ts";
import { centreOf, LastHour, PastRing } from "./last_hour.tsx";
import { answers, nodeHref } from "./node_sign.ts";
import { CodeHint } from "./policies.tsx";
import { Command, Fact, Glyph, Legend, Picture, Section } from "../base/picture.tsx";
import type { CopiesView, PoolView, RingSummary } from "../base/pool_view.ts";
import { agreeing, counted, sinceText, sizeOf, whole } from "../base/words.ts";
import { PoolHeadline } from "./headline.tsx";
import { NextSteps, type NextStepsProps } from "./next_steps.tsx";

/** The pool, and the headline about it. */
interface Overview extends NextStepsProps {
  /** The ring some minutes ago, which stands in the place of the present one. */
  readonly past: { readonly ago: number; readonly ring: RingSummary } | null;
  /** What tabs have told about themselves. Some of them may have gone. */
  readonly namedTabs?: readonly NamedTab[];
  /** The number of visitors of each crowd link that has any. */
  readonly crowds?: readonly number[];
  /** What the pool would gain by an erasure code, if that is much. */
  readonly gain?: Pick<PolicyPlan, "before" | "after"> | undefined;
}

/** The whole page. */
export function OverviewPage({ frame, ...shown }: Overview & { readonly frame: FrameView }) {
  return (
    <Frame view={frame} title="Overview" page="overview">
      <main id="main">
        <Live part="/ui/part/overview" include="#minute">
          <OverviewPart {...shown} />
        </Live>
      </main>
    </Frame>
  );
}

/** What to do with an empty pool. */
function FirstSteps({ view }: Pick<Overview, "view">) {
  const { nodes, status, health: { room } } = view;
  return (
    <Section id="first" title="Upload your first file" look="stack">
      <Drop folder="" nodes={nodes.length} room={room.free} writable={takesChanges(status)} />
      {nodes.length < 3 && (
        <>
          <p>With three nodes, each file has three copies. This starts one more:</p>
          <Command text="deno task node" />
        </>
      )}
    </Section>
  );
}

/** The part that a poll replaces. */
export function OverviewPart(
  {
    view,
    headline,
    past,
    gain,
    namedTabs = [],
    crowds = [],
    ...standing
  }: Overview,
) {
  const stars = [
    ...crowds.map((visitors) => ({ name: "Crowd", visitors })),
    ...ringTabs(view, namedTabs),
  ];
  return (
    <>
      <section class="sky">
        <div class="sky-in">
          <PoolHeadline view={view} headline={headline} />
          <div class="sky-ring">
            {past !== null
              ? <PastRing ring={past.ring} ago={past.ago} />
              : view.ring === null
              ? <EmptyRing />
              : <RingPicture view={view} ring={view.ring} tabs={stars} />}
            <LastHour view={view} ago={past?.ago ?? 0} />
          </div>
          <div class="sky-facts facts">
            <CapacityFact view={view} gain={gain} />
            {view.ring !== null && <CopiesFact view={view} copies={view.ring.copies} />}
            <RepairFact view={view} />
          </div>
        </div>
      </section>
      <div class="main">
        {view.files === 0 && <FirstSteps view={view} />}
        <NextSteps view={view} headline={headline} {...standing} />
        <div class="cols cols-21">
          <Section id="events" title="Events" look="">
            <IncidentList {...view} limit={12} />
          </Section>
          <ReadingTheRing
            ring={past?.ring ?? view.ring}
            hasTabs={past === null && stars.length > 0}
          />
        </div>
      </div>
    </>
  );
}

function RingPicture(
  { view, ring: shape, tabs }: {
    readonly view: PoolView;
    readonly ring: RingSummary;
    readonly tabs: readonly RingTab[];
  },
) {
  const here = shape.arcs.findIndex(({ id }) => id === view.status.id);
  const busy = shape.arcs.filter(({ sign }) => sign !== "seeding")
    .map(({ name, sign }) => `${name} ${sign}`);
  const visitors = tabs.reduce((sum, { visitors = 0 }) => sum + visitors, 0);
  const title = `The ring: ${counted(shape.arcs.length, "node")}` +
    (busy.length === 0 ? ", all seeding" : `; ${busy.slice(0, 12).join(", ")}`) +
    (tabsOf(view.nodes) === 0 ? "" : `; ${counted(tabsOf(view.nodes), "tab")}`) +
    (visitors === 0 ? "" : `; ${counted(visitors, "visitor")} in crowds`);
  return (
    <Picture
      svg={ring(shape.arcs, {
        title,
        here,
        tabs,
        flows: flowsOf(view, shape, here),
        // Blocks of which no owner answers are not counted.
        centre: shape.uncovered > 0
          ? ["0 or more", "of the weakest block"]
          : centreOf(shape.copies, { isCoded: view.health.room.need !== undefined }),
        hrefOf: (arc) => nodeHref(arc, view.nodes),
      })}
    />
  );
}

/** The connected tabs, the largest first. One that has told nothing is only "Browser". */
function ringTabs({ nodes }: PoolView, named: readonly NamedTab[]): readonly RingTab[] {
  const sketches = nodes.filter(({ state }) => state === "alive").flatMap(({ tabs }) => tabs ?? []);
  // A node with many tabs does not list them all.
  const isThere = ({ mark }: NamedTab) =>
    sketches.some(({ count, marks }) => marks.includes(mark) || count > marks.length);
  const known = [...new Map(named.filter(isThere).map((tab) => [tab.mark, tab])).values()]
    .sort((one, other) => other.blocks - one.blocks || one.mark - other.mark);
  const length = Math.min(tabStarsMax, tabsOf(nodes));
  return Array.from({ length }, (_, index) => known[index] ?? { name: "Browser" });
}

/** Traffic between this node and others. It does not know the traffic among the others. */
function flowsOf(view: PoolView, shape: RingSummary, here: number): Flow[] {
  const floor = 64 * 1024;
  return shape.arcs.flatMap(({ id }, index) => {
    const rates = view.traffic.peers.get(id);
    if (rates === undefined || here < 0) return [];
    return [
      { from: index, to: here, rate: rates.taken },
      { from: here, to: index, rate: rates.given },
    ].filter(({ rate }) => rate >= floor);
  });
}

function EmptyRing() {
  return (
    <div class="empty">
      <h2>No ring yet.</h2>
      <p>This node is not in a pool yet. It joins or creates one within seconds.</p>
    </div>
  );
}

function CapacityFact({ view, gain }: Pick<Overview, "view" | "gain">) {
  const { nodes, status, health: { room } } = view;
  const limit = room.limitedBy === null ? "" : ` ${room.limitedBy} is the limiting node.`;
  const total = nodes.reduce((sum, { capacity }) => sum + capacity, 0);
  const used = nodes.reduce((sum, node) => sum + node.used, 0);
  const silent = nodes.filter(({ state }) => state !== "alive");
  const away = silent.reduce((sum, node) => sum + node.used, 0);
  const share = (bytes: number) => total === 0 ? 0 : bytes / total * 1_000;
  return (
    <Fact title="Capacity" value={sizeOf(used, total)}>
      <Picture
        svg={bar(
          { held: share(used - away), away: share(away) },
          { label: `${sizeOf(used, total)} used`, mark: 900 },
        )}
      />
      <p>
        {view.files === null ? "" : `${counted(view.files, "file")} stored. `}
        {takesChanges(status)
          ? `${formatSize(room.free)} free, with ${
            formWords({ need: room.need, replicas: room.copies })
          }.${limit}`
          : "Nothing can be stored now."} <a href="/ui/space">What takes the space?</a>
      </p>
      {gain !== undefined && <CodeHint gain={gain} />}
    </Fact>
  );
}

/** How many blocks have 3, 2, 1 and no copies, as the nodes have counted them. */
function CopiesFact({ view, copies }: {
  readonly view: PoolView;
  readonly copies: CopiesView | null;
}) {
  if (copies === null) {
    return (
      <Fact title="Copies" value="counting…">
        <Tabs count={tabsOf(view.nodes)} />
      </Fact>
    );
  }
  const all = copies.blocks.reduce((sum, blocks) => sum + blocks, 0);
  const due = Math.min(3, view.nodes.length);
  const isFew = view.health.problems.some(({ code }) => code === "few_copies");
  return (
    <Fact title="Copies" value={`${counted(all, "block")}${ageOf(copies, view)}`}>
      <dl class="tally">
        {([3, 2, 1, 0] as const).map((row) => {
          const blocks = copies.blocks[row];
          const enough = isFew ? "wanted" : "held";
          const kind = copies.short === 0 || row >= due ? enough : row > 1 ? "wanted" : "risk";
          const words = row === 0 ? "none" : row === 3 ? "3 copies" : counted(row, "copy");
          return (
            <div>
              <dt class="label">
                <Picture svg={pips(row, 3)} />
                {words}
              </dt>
              <dd>
                <Picture
                  svg={bar({ [kind]: blocks > 0 ? Math.max(4, blocks / all * 1_000) : 0 }, {
                    label: `${words}: ${counted(blocks, "block")}`,
                    thin: true,
                  })}
                />
              </dd>
              <dd class={blocks > 0 && kind === "risk" ? "is-risk tone" : ""}>{whole(blocks)}</dd>
            </div>
          );
        })}
      </dl>
      {view.health.room.need !== undefined && (
        <p>
          {counted(view.health.room.need, "shard")}{" "}
          count as one copy, and each further one as another.
        </p>
      )}
      <Tabs count={tabsOf(view.nodes)} />
    </Fact>
  );
}

function Tabs({ count }: { readonly count: number }) {
  if (count === 0) return null;
  return (
    <p>
      <Glyph sign="tab" tone="tab" /> {counted(count, "tab", "seeds")}: {agreeing(count, "its")}
      {" "}
      copies are extra and are not counted.
    </p>
  );
}

/** Says how old a count is while the nodes count again. */
function ageOf({ at }: CopiesView, { now }: PoolView): string {
  return now - at < freshMs ? "" : `, ${sinceText(now - at)} ago`;
}

function RepairFact({ view }: { readonly view: PoolView }) {
  const wanted = wantedOf(view.nodes);
  const held = view.nodes.reduce((sum, { blocks }) => sum + blocks.held, 0);
  const { taken, given, copiesPerSecond } = view.traffic;
  const isShort = (view.ring?.copies?.short ?? 0) > 0;
  const isWaiting = isShort && !view.nodes.every((node) => answers(node, view));
  const isFull = isShort && view.health.room.free === 0;
  const { zoneBacklog, problems } = view.health;
  const lacksCopies = problems.some(({ code }) =>
    code === "copies_missing" || code === "node_expelled"
  );
  const left = isFull
    ? "no space"
    : wanted > 0 && copiesPerSecond > 0
    ? `about ${sinceText(wanted / copiesPerSecond * 1_000)} left`
    : wanted > 0
    ? "time left unknown"
    : isShort
    ? "not yet"
    : "nothing to do";
  const now = `download ${formatRate(taken.at(-1) ?? 0)}, upload ${formatRate(given.at(-1) ?? 0)}`;
  return (
    <Fact title="Repair" value={left}>
      {wanted > 0 && (
        <Picture
          svg={bar({
            held: held / (held + wanted) * 1_000,
            wanted: Math.max(4, wanted / (held + wanted) * 1_000),
          }, { label: `${counted(held, "copy")} made, ${whole(wanted)} still missing` })}
        />
      )}
      <p>
        {wanted > 0
          ? `${counted(held, "copy")} in place, ${whole(wanted)} still to be made.`
          : !takesChanges(view.status)
          ? "No copy can be made while the pool is read-only."
          : isWaiting
          ? "Copies are missing. If their nodes stay offline, the others make new ones."
          : isShort
          ? "The nodes are looking for missing copies."
          : "Every online node has all its blocks."} This node: {now}.
      </p>
      {(wanted > 0 || isShort || lacksCopies) && (
        <p>
          <a href="/ui/wanted">Wanted blocks, by file</a>
        </p>
      )}
      {zoneBacklog && zoneBacklog.bytes > 0 && <p>{describeBacklog(zoneBacklog)}</p>}
      {taken.length > 1 && (
        <Picture svg={spark([taken, given], { label: `Traffic of this node: ${now}` })} />
      )}
    </Fact>
  );
}

const tickWords = [
  [3, "tick-whole", "all copies"],
  [2, "tick-short", "some missing"],
  [1, "tick-last", "one left"],
  [0, "tick-none", "none"],
] as const;

const signWords: readonly (readonly [Sign, string])[] = [
  ["seeding", "seeding"],
  ["fetching", "fetching blocks"],
  ["full", "full"],
  ["looking", "looking for peers, not seen yet"],
  ["joining", "joining"],
  ["metadata", "fetching metadata"],
  ["picking", "picking blocks"],
  ["readonly", "read-only"],
  ["leaving", "leaving"],
  ["stopped", "stopped"],
  ["paused", "paused"],
  ["suspect", "not answering"],
  ["dead", "dead"],
  ["tab", "a browser tab with extra copies, or the visitors of a crowd link"],
];

/** Explains the signs that the ring has now. */
function ReadingTheRing(
  { ring: shape, hasTabs }: { readonly ring: RingSummary | null; readonly hasTabs: boolean },
) {
  if (shape === null) return null;
  const ticks = tickWords.filter(([state]) => shape.arcs.some((arc) => arc.ticks.get(state)));
  const signs = signWords.filter(([sign]) =>
    sign === "tab" ? hasTabs : shape.arcs.some((arc) => arc.sign === sign)
  );
  return (
    <Section id="reading" title="How to read the ring" look="">
      <p class="caption">
        Each arc is a node. Its length is the node's share of the ring, and its filled part shows
        how full the node is, so the coloured area is the stored data. Each small tick represents
        1/512 of the blocks. It is longer when one of them has too few copies.
      </p>
      <div class="legends">
        {ticks.length > 0 && <Legend items={ticks.map(([, key, words]) => [{ key }, words])} />}
        <Legend items={signs.map(([sign, words]) => [{ sign }, words])} />
      </div>
    </Section>
  );
}
