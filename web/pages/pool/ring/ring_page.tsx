// The ring: the owners of all slots, the neighbours, the council, and the place of a name or block.

import { formatDuration } from "../../../../shared/base/units.ts";
import { bar } from "../../../charts/bar.ts";
import { ring } from "../../../charts/ring.ts";
import { IncidentList } from "../status/incident_list.tsx";
import { keyHref } from "../../data/key_view.ts";
import { Frame, Live, type PageProps } from "../../base/frame.tsx";
import { nodeHref, signIn } from "../status/node_sign.ts";
import { Fact, Glyph, Picture, Refusal, Section, Term } from "../../base/picture.tsx";
import type { PoolView, RingSummary } from "../../base/pool_view.ts";
import { Table } from "../../base/table.tsx";
import { agreeing, counted, listed, percent, whole } from "../../base/words.ts";
import type { lookupAnswer } from "../../../../shared/api/ring_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { routeNote } from "./route_words.ts";
import { Hidden } from "../../base/fields.tsx";

/** One node of the table, in ring order. */
export interface RingRow {
  readonly id: string;
  readonly name: string;
  /** Its place on the Chord ring, hex. */
  readonly position: string;
  readonly tokens: number;
  readonly firstSlots: number;
  readonly predecessor: string;
  readonly successor: string;
}

/** The place of a name or block on the ring. */
export interface RingAnswer {
  readonly what: "name" | "block";
  readonly slot: number;
  /** Ids, nearest first. */
  readonly owners: readonly string[];
  /** The first owner's arc, and the slot's place in it, 0 to 1. */
  readonly arc: number;
  readonly part: number;
}

export interface RingLookup {
  readonly key: string;
  /** The place of a name's record, or of a block. */
  readonly answer: RingAnswer;
  /** The place of the first block if the file exists. */
  readonly first: RingAnswer | null;
  /** The ids of the nodes that have the block, or the file's first one; null without a block. */
  readonly holders: readonly string[] | null;
  /** Whether no file has this name. */
  readonly missing: boolean;
  /** Whether a key-value entry has it instead. */
  readonly isEntry?: boolean;
}

export interface RingPageView {
  readonly pool: PoolView;
  readonly ring: RingSummary;
  readonly rows: readonly RingRow[];
  readonly lookup: RingLookup | null;
  readonly key: string;
  /** Why the key is neither a name nor a CID. */
  readonly refusal: string | null;
  /** The nodes that the lookup asked, one after the other. */
  readonly path: Shaped<typeof lookupAnswer>["path"];
  /** The selected node and the nodes in its finger table; null if it is not responding. */
  readonly selected: { readonly node: string; readonly fingers: readonly string[] | null } | null;
}

/** The whole page. */
export function RingPage({ view, frame }: PageProps<RingPageView>) {
  return (
    <Frame view={frame} title="Ring" page="ring">
      <main id="main">
        <Live part={`/ui/part/ring?${queryOf(view)}`} seconds={5}>
          <RingPart view={view} />
        </Live>
      </main>
    </Frame>
  );
}

/** The part that a poll replaces. */
export function RingPart({ view }: { readonly view: RingPageView }) {
  const { pool, ring: shape } = view;
  return (
    <>
      <section class="sky">
        <div class="sky-in">
          <div class="health">
            <h1>
              {shape.arcs.length === 1
                ? "One node has the whole ring."
                : `${shape.arcs.length} nodes share the ring.`}
            </h1>
            <p>{shareWords(view)}</p>
          </div>
          <div class="sky-ring">
            <Picture svg={pictureOf(view)} />
          </div>
          <div class="sky-facts facts">
            <Lookup view={view} />
            <Fingers view={view} />
            <Council pool={pool} />
            <Fact title="Learn how a ring works">
              <p>
                In a checkout of Skyring, <code>deno task playground</code>{" "}
                steps through a simulated Chord ring.
              </p>
            </Fact>
            <Fact title="Download the ring">
              <p class="acts">
                <a class="btn" href="/api/ring.svg" download="ring.svg">SVG</a>
                <a class="btn" href="/api/ring.dot?walk=1" download="ring.dot">Graphviz</a>
                <a class="btn" href="/api/ring" download="ring.json">JSON</a>
              </p>
            </Fact>
          </div>
        </div>
      </section>
      <div class="main">
        <div class="cols cols-21">
          <NodeTable view={view} />
          <Section id="rosters" title="Membership history" look="">
            <IncidentList
              {...pool}
              incidents={pool.incidents.filter(({ kind }) => kind !== "files")}
              limit={12}
            />
          </Section>
        </div>
      </div>
    </>
  );
}

function queryOf({ key, selected }: RingPageView): URLSearchParams {
  return new URLSearchParams({ key, ...(selected === null ? {} : { node: selected.node }) });
}

function shareWords({ ring: shape }: RingPageView): string {
  const shares = shape.arcs.map(({ share }) => share).sort((left, right) => left - right);
  const [least = 0, most = 0] = [shares[0], shares.at(-1)];
  const range = shape.arcs.length < 2
    ? ""
    : percent(least) === percent(most)
    ? ` Each node is the first owner of ${percent(most)} of them.`
    : ` Depending on its capacity, a node is the first owner of ${percent(least)} to ` +
      `${percent(most)} of them.`;
  return `The ring has ${whole(shape.slotCount)} slots, each with ` +
    `${counted(shape.replicas, "owner")}.${range}`;
}

function pictureOf({ pool, ring: shape, key, lookup, path, selected }: RingPageView): string {
  const indexOf = (id: string) => shape.arcs.findIndex((arc) => arc.id === id);
  const asked = path.map(({ node }) => indexOf(node));
  const from = selected === null ? -1 : indexOf(selected.node);
  const shown = lookup?.first ?? lookup?.answer;
  return ring(shape.arcs, {
    title: shown === undefined
      ? `The ring: ${counted(shape.arcs.length, "node")}`
      : `The ring with slot ${shown.slot} marked`,
    here: indexOf(pool.status.id),
    hrefOf: (arc) => `/ui/ring?${new URLSearchParams({ ...key && { key }, node: arc.id })}`,
    hops: asked.slice(1).map((to, index) => ({ from: asked[index] ?? to, to })),
    fingers: selected?.fingers?.map((id) => ({ from, to: indexOf(id) })) ?? [],
    ...(shown === undefined ? { centre: [whole(shape.slotCount), "slots"] } : {
      lookup: { arc: shown.arc, part: shown.part, owners: shown.owners.map(indexOf) },
      centre: [whole(shown.slot), "slot of the", shown.what === "name" ? "name" : "first block"],
    }),
  });
}

function Lookup({ view }: { readonly view: RingPageView }) {
  const { lookup, pool } = view;
  const nameOf = (id: string) =>
    pool.nodes.find((node) => node.id === id)?.name ?? "an unknown node";
  return (
    <section class="fact">
      <search>
        <form action="/ui/ring">
          {view.selected && <Hidden node={view.selected.node} />}
          <h2>
            <label for="key">Find a file or block</label>
          </h2>
          <div class="url">
            <input
              class="input"
              id="key"
              name="key"
              value={view.key}
              maxlength={1024}
              placeholder="A file's name, or a CID"
              autocomplete="off"
            />
            <button type="submit" class="btn btn-main">Look up</button>
          </div>
        </form>
      </search>
      <Refusal text={view.refusal} />
      {lookup !== null && (
        <dl class="kv kv-after" aria-live="polite">
          {lookup.missing && (
            <Term name="Stored">
              {lookup.isEntry
                ? (
                  <>
                    as <a href={keyHref(lookup.key)}>a key-value entry</a>, not as a file
                  </>
                )
                : "no: no file has this name"}
            </Term>
          )}
          {lookup.holders?.length === 0 && <Term name="Stored">no: no online node has it</Term>}
          <Term name={lookup.answer.what === "name" ? "The name" : "The block"}>
            {placeWords(lookup.answer, nameOf)}
          </Term>
          {lookup.first !== null && (
            <Term name="Its first block">{placeWords(lookup.first, nameOf)}</Term>
          )}
          {lookup.holders !== null && lookup.holders.length > 0 && (
            <Term name="Stored on">{listed(lookup.holders.map(nameOf))}</Term>
          )}
          <Path path={view.path} nameOf={nameOf} />
        </dl>
      )}
    </section>
  );
}

/** The nodes that a lookup asked, with the time of each answer. */
function Path({ path, nameOf }: {
  readonly path: RingPageView["path"];
  readonly nameOf: (id: string) => string;
}) {
  if (path.length === 0) return null;
  const time = (hop: RingPageView["path"][number]) =>
    hop.answered ? formatDuration(hop.ms) : "no answer";
  return (
    <Term name="Route">
      <ol class="hops">
        {path.map((hop, index) => (
          <li>
            {nameOf(hop.node)} {index > 0 && <small>{time(hop)}</small>}
          </li>
        ))}
      </ol>
      <small class="soft">{routeNote}</small>
    </Term>
  );
}

function Fingers({ view: { selected, pool } }: { readonly view: RingPageView }) {
  const nameOf = (id: string) => pool.nodes.find((node) => node.id === id)?.name ?? id;
  return (
    <section class="fact" id="fingers" aria-live="polite">
      <h2>Fingers</h2>
      {selected === null
        ? <p>Select a node to see its shortcuts across the ring.</p>
        : selected.fingers === null
        ? <p>{nameOf(selected.node)} is not responding.</p>
        : (
          <p>
            {nameOf(selected.node)} knows {selected.fingers.length === 0
              ? "no other node yet"
              : selected.fingers.map(nameOf).join(", ")}. A lookup on that node first asks the
            finger or successor that most closely precedes the key.
          </p>
        )}
      <p>
        Nodes find fingers by asking each other. Slots, owners and the order come from the member
        list.
      </p>
    </section>
  );
}

function placeWords({ slot, owners }: RingAnswer, nameOf: (id: string) => string): string {
  return `slot ${whole(slot)}, which belongs to ${listed(owners.map(nameOf))}`;
}

function Council({ pool }: { readonly pool: PoolView }) {
  const { council } = pool.status.roster;
  const majority = Math.floor(council.length / 2) + 1;
  const members = council.map((id) => pool.nodes.find((node) => node.id === id));
  const answering = members.filter((node) => node?.state === "alive").length;
  return (
    <Fact
      title="Voting nodes"
      value={`${council.length} of ${pool.nodes.length}, a majority is ${majority}`}
    >
      <ul class="council">
        {members.map((node) => (
          <li>
            <Glyph sign={node === undefined ? "dead" : signIn(node, pool)} />
            {node?.name ?? "an unknown node"}
          </li>
        ))}
      </ul>
      <p>
        {answering} {agreeing(answering, "responds")}, so the pool{" "}
        {answering >= majority ? "accepts changes." : "is read-only."}
      </p>
    </Fact>
  );
}

function NodeTable({ view }: { readonly view: RingPageView }) {
  const { ring: shape, pool } = view;
  const most = Math.max(1, ...view.rows.map(({ firstSlots }) => firstSlots));
  return (
    <Section
      id="order"
      title="Nodes in ring order"
      small="each node is followed by its successor"
      look=""
    >
      <Table
        label="Nodes in ring order"
        columns={[
          "Node",
          ["Identifier", "hide-s"],
          ["First owner of", "bars"],
          ["Slots", "num"],
          ["Tokens", "num hide-s"],
          ["Before", "hide-s"],
          ["After", "hide-s"],
        ]}
      >
        {view.rows.map((entry) => {
          const node = pool.nodes.find(({ id }) => id === entry.id);
          const sign = node === undefined ? "dead" : signIn(node, pool);
          return (
            <tr>
              <td>
                <span class="copies">
                  <Glyph sign={sign} />
                  <a href={nodeHref(entry, pool.nodes)}>{entry.name}</a>
                </span>
              </td>
              <td class="hide-s">
                <code title={entry.position}>
                  {entry.position.slice(0, 4)}…{entry.position.slice(-4)}
                </code>
              </td>
              <td class="bars">
                <Picture
                  svg={bar(
                    { held: entry.firstSlots / most * 1_000 },
                    { label: percent(entry.firstSlots / shape.slotCount), thin: true },
                  )}
                />
              </td>
              <td class="num">{whole(entry.firstSlots)}</td>
              <td class="num hide-s">{whole(entry.tokens)}</td>
              <td class="hide-s">{entry.predecessor}</td>
              <td class="hide-s">{entry.successor}</td>
            </tr>
          );
        })}
      </Table>
    </Section>
  );
}
