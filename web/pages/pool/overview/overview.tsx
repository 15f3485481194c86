// The overview, on one screen: the pool's state in a sentence, the ring, a lane for each node, and
// below them the next steps and recent activity. Polls keep all of it up to date.

import { type RingTab, tabStarsMax } from "../../../charts/tab_stars.ts";
import { ring } from "../../../charts/ring.ts";
import type { Flow } from "../../../charts/ring_layers.ts";
import { IncidentList } from "../status/incident_list.tsx";
import { Drop } from "../../files/drop.tsx";
import { Frame, type FrameView, Live } from "../../base/frame.tsx";
import { isCountCurrent, tabsOf, takesChanges } from "../status/health.ts";
import { Lanes, type LanesView } from "./lanes.tsx";
import { centreOf, LastHour, PastRing } from "./last_hour.tsx";
import { nodeHref } from "../status/node_sign.ts";
import { Picture, Section } from "../../base/picture.tsx";
import type { PoolView, RingSummary } from "../../base/pool_view.ts";
import { counted } from "../../base/words.ts";
import { PoolHeadline } from "./headline.tsx";
import { NextSteps, type NextStepsProps } from "./next_steps.tsx";
import { BlockTotals, type CodeGain, SpaceTotals } from "./pool_totals.tsx";
import { RingLegend } from "./ring_legend.tsx";

/** The pool, and the headline about it. */
interface Overview extends NextStepsProps {
  /** The ring some minutes ago, which stands in the place of the present one. */
  readonly past: { readonly ago: number; readonly ring: RingSummary } | null;
  readonly lanes: LanesView;
  /** The number of visitors of each crowd link that has any. */
  readonly crowds?: readonly number[];
  /** Set if an erasure code would gain much. */
  readonly gain?: CodeGain | undefined;
}

/** More would not fit on the screen. */
const eventsMax = 4;

/** The whole page. */
export function OverviewPage({ frame, ...shown }: Overview & { readonly frame: FrameView }) {
  return (
    <Frame view={{ ...frame, state: shown.headline }} title="Overview" page="overview">
      <main id="main">
        <Live part="/ui/part/overview" include="#minute">
          <OverviewPart {...shown} />
        </Live>
      </main>
    </Frame>
  );
}

/** The part that a poll replaces. */
export function OverviewPart({ past, lanes, gain, crowds = [], ...pool }: Overview) {
  const { view, headline } = pool;
  const stars = [
    ...crowds.map((visitors) => ({ name: "Crowd", visitors })),
    ...ringTabs(view, lanes),
  ];
  return (
    <>
      <section class="sky">
        <div class="sky-in overview">
          <PoolHeadline view={view} headline={headline} />
          <section class="sky-facts" aria-labelledby="blocks">
            <div class="lanes-head">
              <h2 id="blocks">Blocks</h2>
              <SpaceTotals view={view} />
            </div>
            <Lanes view={view} {...lanes} />
            <BlockTotals view={view} map={lanes.map} gain={gain} />
          </section>
          <div class="sky-ring">
            {past !== null
              ? <PastRing ring={past.ring} ago={past.ago} />
              : view.ring === null
              ? <EmptyRing />
              : <RingPicture view={view} ring={view.ring} tabs={stars} />}
            <div class="ring-folds">
              <LastHour view={view} ago={past?.ago ?? 0} />
              <RingLegend
                ring={past?.ring ?? view.ring}
                hasTabs={past === null && stars.length > 0}
              />
            </div>
          </div>
        </div>
      </section>
      <div class="main cols overview-lists">
        <NextSteps {...pool} />
        {view.files === 0 ? <FirstUpload view={view} lanes={lanes} /> : <Activity view={view} />}
      </div>
    </>
  );
}

function FirstUpload(
  { view: { status, health: { room } }, lanes }: Pick<Overview, "view" | "lanes">,
) {
  return (
    <Section id="first" title="Upload your first file" look="">
      <Drop
        lacksScripts={!lanes.canSeed}
        folder=""
        space={{ bytes: room.free }}
        writable={takesChanges(status)}
      />
    </Section>
  );
}

function Activity({ view }: Pick<Overview, "view">) {
  const all = <a id="all-activity" href="/ui/jobs">Show all</a>;
  return (
    <Section id="events" title="Activity" small={all} look="">
      <IncidentList {...view} limit={eventsMax} />
    </Section>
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
    (busy.length === 0 ? ", all online" : `; ${busy.slice(0, 12).join(", ")}`) +
    (tabsOf(view.nodes) === 0 ? "" : `; ${counted(tabsOf(view.nodes), "tab")}`) +
    (visitors === 0 ? "" : `; ${counted(visitors, "visitor")} in crowds`);
  return (
    <Picture
      svg={ring(shape.arcs, {
        title,
        here,
        tabs,
        flows: flowsOf(view, shape, here),
        centre: centreNow(view, shape),
        hrefOf: (arc) => nodeHref(arc, view.nodes),
      })}
    />
  );
}

function centreNow(view: PoolView, shape: RingSummary): string[] {
  const { outage, health } = view;
  // Blocks of which no owner answers are not counted.
  if (shape.uncovered > 0) return ["unknown", "some blocks have no", "owner online"];
  const progress = outage?.stage === "repairing" ? outage.progress : undefined;
  if (progress === undefined) {
    const copies = isCountCurrent(view) ? shape.copies : null;
    return centreOf(copies, { isCoded: health.room.need !== undefined });
  }
  return [`${Math.floor(100 * (progress.total - progress.left) / progress.total)} %`, "repaired"];
}

/** The connected tabs, the largest first. One that has reported nothing is only "Browser". */
function ringTabs({ nodes }: PoolView, { tabs }: LanesView): readonly RingTab[] {
  const length = Math.min(tabStarsMax, tabsOf(nodes));
  return Array.from({ length }, (_, index) => tabs[index] ?? { name: "Browser" });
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
