// One node: what it does and why, what it holds and lacks, what happened to it, and all orders for
// it. Every node shows this page for every other one, also for those that are silent.

import { bar } from "../../../charts/bar.ts";
import { toneOf } from "../../../charts/glyph.ts";
import type { NodeLook, NodeSetting } from "../../../../shared/upkeep/admin/control_message.ts";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { Crumbs, type FrameView, Live, Page } from "../../base/frame.tsx";
import { doingWords } from "../status/health.ts";
import { IncidentList } from "../status/incident_list.tsx";
import { Job } from "../status/jobs.tsx";
import { barOf, Figures, Moves, type NodeView, OrderLinks, PhaseWords } from "./node_card.tsx";
import { answers, isPaused, nodeHref, signIn } from "../status/node_sign.ts";
import { Ago, Details, Fact, Glyph, Picture, Section, Term } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { NodeSettings } from "./node_settings.tsx";
import { wantedHref } from "../status/wanted.tsx";
import {
  counted,
  dashboardOf,
  fileHref,
  listed,
  percent,
  roundTrip,
  sizeOf,
  whole,
  withTimes,
} from "../../base/words.ts";
import { withZoneNames } from "../../../../shared/cluster/membership/zone_names.ts";

/** What the node itself has told. */
interface LookedAt extends NodeView {
  /** Null when it does not answer. */
  readonly look: NodeLook | null;
}

/** The whole page. */
export function NodePage(
  { frame, settings, ...looked }: LookedAt & {
    readonly frame: FrameView;
    readonly settings: readonly NodeSetting[] | null;
  },
) {
  const { node, view } = looked;
  return (
    <Page view={frame} title={node.name} page="nodes">
      <Live part={nodeHref(node, view.nodes).replace("/ui/", "/ui/part/")}>
        <NodePart {...looked} />
      </Live>
      <NodeSettings id={node.id} settings={settings} />
    </Page>
  );
}

/** The part that a poll replaces. */
export function NodePart({ node, view, look }: LookedAt) {
  const incidents = view.incidents.filter((each) =>
    each.kind !== "files" && each.name === node.name
  );
  const jobs = view.jobs.filter((job) => job.node === node.id && !jobEnded(job));
  return (
    <>
      <div class="head">
        <div>
          <Crumbs href="/ui/nodes" group="Nodes" />
          <h1>{nodeSentence({ node, view })}</h1>
          <div class={`is-${toneOf[signIn(node, view)]}`}>
            <PhaseWords node={node} view={view} />
          </div>
        </div>
        <OrderLinks node={node} view={view} all />
      </div>
      {jobs.length > 0 && (
        <ul class="jobs">{jobs.map((job) => <Job job={job} now={view.now} />)}</ul>
      )}
      <div class="cols cols-2">
        <div class="facts">
          <Disk node={node} />
          <Blocks node={node} view={view} />
          <Fact title="Traffic">
            <Moves node={node} view={view} />
          </Fact>
        </div>
        <About node={node} view={view} />
      </div>
      <Section id="incidents" title="Events">
        <IncidentList {...view} incidents={incidents} limit={12} />
      </Section>
      {look !== null && <Inside look={look} view={view} />}
    </>
  );
}

/** What it fetches, with whom it speaks, and its background work. */
function Inside({ look, view }: { readonly look: NodeLook; readonly view: PoolView }) {
  const { wanted, connections, workers } = look;
  const troubled = workers.filter(({ state }) => state === "failed" || state === "paused");
  const files = [...new Set(wanted.flatMap(({ file }) => file ?? []))];
  const nameOf = (id: string) => view.nodes.find((node) => node.id === id)?.name;
  const members = [...new Set(connections.flatMap(({ id }) => nameOf(id) ?? []))].sort();
  const others = ["tab", "stranger"].flatMap((role) => {
    const count = new Set(
      connections.filter((each) => each.role === role).map(({ id }) => id),
    ).size;
    return count === 0 ? [] : counted(count, role === "tab" ? "tab" : "other peer");
  });
  const all = [...(members.length > 8 ? [counted(members.length, "node")] : members), ...others];
  return (
    <>
      {files.length > 0 && (
        <Section id="lacks" title="Next blocks to fetch">
          <ul>
            {files.slice(0, 8).map((file) => (
              <li class="clip">
                <a href={fileHref(file)} title={file}>{file}</a>
              </li>
            ))}
          </ul>
        </Section>
      )}
      <Section
        id="work"
        title="Background work"
        small={`connected to ${all.length === 0 ? "no other node" : listed(all)}`}
      >
        {troubled.length > 0 && <Workers workers={troubled} />}
        <Details summary={`Show ${counted(workers.length, "worker")}`}>
          <Workers workers={workers} />
        </Details>
      </Section>
    </>
  );
}

function Workers({ workers }: Pick<NodeLook, "workers">) {
  return (
    <dl class="kv">
      {workers.map(({ name, state, progress, lastError }) => (
        <Term name={name} class={state === "failed" ? "is-risk tone" : ""}>
          {state === "idle" ? "" : `${state}: `}
          {lastError !== null && state === "failed" ? lastError : withTimes(progress)}
        </Term>
      ))}
    </dl>
  );
}

/** The same part after the node left the pool. */
export function NodeGone({ name }: { readonly name: string }) {
  return (
    <div class="empty">
      <h1>{name} is no longer in this pool.</h1>
      <p>
        It has left, or the pool has removed it. The overview shows whether all blocks have their
        copies.
      </p>
      <a class="btn" href="/ui/nodes">All nodes</a>
    </div>
  );
}

function nodeSentence({ node, view }: NodeView): string {
  const { name, blocks: { held, wanted }, phase: { phase } } = node;
  if (isPaused(node, view)) return `${name} is paused.`;
  if (node.refused !== undefined) {
    return `${name} runs a version that is incompatible with this node.`;
  }
  if (node.state === "left") return `${name} is stopped.`;
  if (!answers(node, view)) {
    return view.settled ? `${name} is not responding.` : `${name} has not been seen yet.`;
  }
  if (phase === "leaving") return `${name} is moving its copies to other nodes.`;
  const doing = doingWords[phase];
  if (doing !== undefined) return `${name} ${doing}.`;
  if (wanted > 0) {
    return `${name} still wants ${whole(wanted)} of its ${counted(held + wanted, "block")}.`;
  }
  if (held === 0) return `${name} is ready, and stores no blocks yet.`;
  return `${name} has ${held === 1 ? "its only block" : `all ${whole(held)} of its blocks`}.`;
}

function Disk({ node }: { readonly node: NodeSnapshot }) {
  const used = sizeOf(node.used, node.capacity);
  return (
    <Fact title="Space" value={used}>
      <Picture svg={bar(barOf(node), { label: `${used} used, full at 90 %`, mark: 900 })} />
      <p>
        It accepts new blocks until 90 % of this space is used. Its database uses another{" "}
        {formatSize(node.metadata)}.
      </p>
    </Fact>
  );
}

function Blocks({ node, view }: NodeView) {
  return (
    <Fact title="Blocks">
      <Figures node={node} />
      {answers(node, view) && node.blocks.wanted > 0 && (
        <p>
          <a href={wantedHref(node.id)}>Blocks that it still needs</a>
        </p>
      )}
    </Fact>
  );
}

function About({ node, view }: NodeView) {
  const isHere = node.id === view.status.id;
  const dashboard = isHere ? undefined : dashboardOf(node.http);
  const isKnown = node.lastSeenAt > 0;
  return (
    <Fact title="About">
      <dl class="kv">
        <Term name="Zone">{withZoneNames(node.zone, view.nodes)}</Term>
        <Term name="Version">{node.version === "" ? "unknown" : node.version}</Term>
        <Term name="Ring">
          {percent(node.share)} of all copies are assigned to it (<a
            href={`/ui/ring?${new URLSearchParams({ node: node.id })}`}
          >
            ring position
          </a>)
        </Term>
        {!isHere && (
          <Term name="Answers">
            {node.state === "alive"
              ? node.roundTripMs === null ? "yes" : `in ${roundTrip(node.roundTripMs)}`
              : isKnown
              ? (
                <>
                  last seen <Ago at={node.lastSeenAt} now={view.now} />
                </>
              )
              : "never seen"}
          </Term>
        )}
        {node.state === "alive" && node.tabs !== undefined && node.tabs.count > 0 && (
          <Term name="Browsers">
            <Glyph sign="tab" tone="tab" /> {counted(node.tabs.count, "tab")} connected
          </Term>
        )}
        <Term name="Address">
          {isHere
            ? "it serves this page"
            : dashboard === undefined
            ? "unknown"
            : <a href={dashboard}>{dashboard}</a>}
        </Term>
      </dl>
      <Details>
        <dl class="kv">
          <Term name="Node ID">
            <code>{node.id}</code>
          </Term>
          <Term name="Zone ID">{node.zone}</Term>
        </dl>
      </Details>
      {isHere && (
        <p>
          <a href="/ui/peers">Its peers and workers</a>
        </p>
      )}
    </Fact>
  );
}
