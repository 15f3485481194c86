// The Nodes page. It shows a card for each node, or a table if the pool has many nodes.

import { bar } from "../../../charts/bar.ts";
import { toneOf } from "../../../charts/glyph.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { NamedNode } from "../../../../shared/upkeep/health/problem.ts";
import { type ClusterOrder, Processes, Told } from "../orders/cluster.tsx";
import { Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import { HealButton } from "../status/maintenance.tsx";
import { barOf, NodeCard, OrderLinks } from "./node_card.tsx";
import { answers, isPaused, nodeHref, phaseName, phaseWord, signIn } from "../status/node_sign.ts";
import { Glyph, Legend, Picture } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import {
  agreeing,
  counted,
  listed,
  percent,
  roundTrip,
  sinceText,
  sizeOf,
  whole,
} from "../../base/words.ts";
import { Table } from "../../base/table.tsx";
import { ProblemNotice } from "./remedies.tsx";

/** With more nodes than this, the page has a table. */
export const cardsMax = 24;

/**
 * The Nodes page. If the user has just sent a command to a `skyring cluster` test pool, `told`
 * describes the command, and the page shows a confirmation.
 */
export function NodesPage(
  { view, frame, told = null, former = [] }: PageProps<PoolView> & {
    readonly former?: readonly NamedNode[];
    readonly told?: { readonly order: ClusterOrder; readonly name: string } | null;
  },
) {
  return (
    <Page view={frame} title="Nodes" page="nodes">
      <div class="asides">
        {view.cluster !== null && <a class="btn" href="/ui/cluster?order=add">Add a node…</a>}
        <a class="btn" href="/ui/node/add">Add a machine…</a>
        {view.cluster === null && <a class="btn" href="/ui/node/disk">Add a disk…</a>}
        <a class="btn" href="/ui/node/restart?node=all">Restart all…</a>
        <Heal />
      </div>
      {told !== null && <Told {...told} />}
      <Live part="/ui/part/nodes">
        <NodesPart view={view} former={former} />
      </Live>
    </Page>
  );
}

/** The part that a poll replaces. */
export function NodesPart(
  { view, former = [] }: { readonly view: PoolView; readonly former?: readonly NamedNode[] },
) {
  const { nodes } = view;
  const expelled = view.health.problems.filter(({ code }) => code === "node_expelled");
  return (
    <>
      <Head title={nodesSentence(view)} says={silentSentence(view)} />
      {expelled.length > 0 && (
        <div class="problems">
          {expelled.map((one) => <ProblemNotice problem={one} view={view} />)}
        </div>
      )}
      {nodes.some(({ blocks }) => blocks.wanted + blocks.surplus > 0) && (
        <div class="tools">
          <Legend
            items={[
              [{ key: "held" }, "held"],
              [{ key: "wanted" }, "wanted"],
              [{ key: "surplus" }, "surplus"],
            ]}
          />
        </div>
      )}
      {nodes.length > cardsMax
        ? <NodeRows view={view} />
        : <div class="cards">{nodes.map((node) => <NodeCard node={node} view={view} />)}</div>}
      <Processes view={view} />
      {former.length > 0 && <FormerNodes nodes={former} />}
    </>
  );
}

function FormerNodes({ nodes }: { readonly nodes: readonly NamedNode[] }) {
  return (
    <details id="former-nodes" class="block-s">
      <summary>{counted(nodes.length, "removed node")}</summary>
      <p class="block-end">
        A node deletes its credentials when it retires. One that was removed while offline keeps its
        access, and so does any earlier copy of a node's disk. If such a disk is lost, revoke that
        access.
      </p>
      <div class="acts">
        {nodes.slice(0, cardsMax).map(({ id, name }) => (
          <a class="btn" href={`/ui/revoke?node=${id}`}>Revoke access for {name}…</a>
        ))}
      </div>
      {nodes.length > cardsMax && <p>To find an earlier one, search for its name.</p>}
    </details>
  );
}

function nodesSentence(view: PoolView): string {
  const { nodes } = view;
  // A killed node counts as alive until it has missed some probes.
  const offline = view.outage?.nodes.filter(({ state }) => state === "offline") ?? [];
  const answering = nodes.filter((node) =>
    answers(node, view) && !offline.some(({ id }) => id === node.id)
  );
  const isHealing = view.outage !== undefined && view.outage.stage !== "healed";
  const busy = answering.filter((node) => !isQuiet(node));
  const all = nodes.length === 1 ? "The only node is" : `All ${nodes.length} nodes are`;
  if (answering.length === nodes.length && busy.length === 0) {
    return `${all} ${isHealing ? "online, but the pool has not healed" : "up to date"}.`;
  }
  const online = answering.length === nodes.length
    ? `${all} online`
    : `${answering.length} of ${counted(nodes.length, "node")} ${
      agreeing(answering.length, "is")
    } online`;
  const doing = [...Map.groupBy(busy, ({ phase }) => phaseName(phase.phase))].map(([phase, some]) =>
    `${some.length === 1 ? some[0]?.name : some.length} ${agreeing(some.length, "is")} ${phase}`
  );
  return doing.length === 0 ? `${online}.` : `${online}; ${listed(doing)}.`;
}

function silentSentence(view: PoolView): string {
  const { nodes, now } = view;
  const silent = nodes.filter((node) => !answers(node, view));
  if (silent.length === 0) {
    return nodes.length === 1
      ? "With three nodes, each file gets three copies."
      : "You can use any node: blocks that a node does not store are fetched from the others.";
  }
  if (!view.settled) return "This node has just started, and is waiting to hear from the others.";
  const said = silent.slice(0, 4).map((node) => {
    const { name, state, lastSeenAt } = node;
    if (isPaused(node, view)) return `${name} (paused)`;
    if (node.refused !== undefined) return `${name} (runs another version)`;
    if (state === "left") return `${name} (stopped)`;
    return lastSeenAt > 0 ? `${name} for ${sinceText(now - lastSeenAt)}` : name;
  });
  const more = silent.length > 4 ? ` and ${counted(silent.length - 4, "more node")}` : "";
  return `No response from ${listed(said)}${more}.`;
}

function NodeRows({ view }: { readonly view: PoolView }) {
  const busyFirst = [...view.nodes].sort((left, right) =>
    Number(left.state === "alive") - Number(right.state === "alive") ||
    Number(isQuiet(left)) - Number(isQuiet(right)) ||
    view.nodes.indexOf(left) - view.nodes.indexOf(right)
  );
  return (
    <Table
      label="Nodes"
      look="table-stack table-nodes"
      columns={[
        "Node",
        "State",
        "Capacity",
        ["Full", "num"],
        ["Held", "num hide-s"],
        ["Wanted", "num hide-s"],
        ["Round trip", "num hide-s"],
        ["Actions", "hide-s sr"],
      ]}
    >
      {busyFirst.map((node) => <NodeRow node={node} view={view} />)}
    </Table>
  );
}

function NodeRow({ node, view }: { readonly node: NodeSnapshot; readonly view: PoolView }) {
  const sign = signIn(node, view);
  // On a phone, a node that is well takes one line. Its own page has the rest.
  const quiet = isQuiet(node) ? " hide-s" : "";
  return (
    <tr id={node.id}>
      <td>
        <span class={`copies is-${toneOf[sign]}`}>
          <Glyph sign={sign} />
          <a href={nodeHref(node, view.nodes)}>{node.name}</a>
        </span>
      </td>
      <td class={`soft${quiet}`}>
        {phaseWord(node, view)}
        {since(node) > 0 && ` for ${sinceText(view.now - since(node))}`}
      </td>
      <td class="bars">
        <Picture svg={bar(barOf(node), { label: sizeOf(node.used, node.capacity) })} />
      </td>
      <td class="num">{percent(node.capacity > 0 ? node.used / node.capacity : 0)}</td>
      <td class="num hide-s">{whole(node.blocks.held)}</td>
      <td class="num hide-s">{whole(node.blocks.wanted)}</td>
      <td class="num hide-s">{roundTrip(node.roundTripMs)}</td>
      <td class={`row-orders${quiet}`}>
        <OrderLinks node={node} view={view} />
      </td>
    </tr>
  );
}

function since(node: NodeSnapshot): number {
  return node.state === "alive" ? node.phase.since : node.lastSeenAt;
}

function isQuiet(node: NodeSnapshot): boolean {
  return node.state === "alive" && node.phase.phase === "seeding";
}

function Heal() {
  return (
    <details class="invite">
      <summary class="btn">Heal…</summary>
      <div class="invite-box">
        <p>
          Fetches missing blocks. To find damaged ones,{" "}
          <a href="/ui/maintenance#heal">read all blocks</a>.
        </p>
        <div class="acts">
          <HealButton />
          <span role="status" data-heal-says></span>
        </div>
      </div>
    </details>
  );
}
