// The copies that still have to be made: how many each node wants, and for the first blocks of each
// the reason, the holders, and the time of the next try.

import { bar } from "../../../charts/bar.ts";
import { Head, LivePage, type PageProps } from "../../base/frame.tsx";
import { wantedOf } from "./health.ts";
import { Picture, Section } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { Table } from "../../base/table.tsx";
import { agreeing, counted, listed, sinceText, whole } from "../../base/words.ts";
import type { ProblemCode } from "../../../../shared/upkeep/health/problem_kinds.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { isOwnRecord } from "../../../../shared/names/own_names.ts";
import { Advice } from "./advice.tsx";
import { wordingOf } from "../../../../shared/upkeep/health/problem.ts";

export interface WantedPageView {
  readonly pool: PoolView;
  /** The online nodes that want blocks. Every count on the page comes from these. */
  readonly fetching: readonly NodeSnapshot[];
  /** Those of the nodes that want most. */
  readonly lists: readonly WantedList[];
  /** A sample of the blocks that lack copies because their owners are offline. */
  readonly offline: readonly (Pick<WantedRow, "cid" | "file" | "kind"> & {
    readonly offlineOwners: readonly string[];
  })[];
  /** The id of the node whose list alone was asked for. */
  readonly only: string | null;
}

/** The first blocks that one node wants; null when it does not tell them. */
export interface WantedList {
  readonly node: NodeSnapshot;
  readonly rows: readonly WantedRow[] | null;
}

/** One block that a node should have and lacks. */
export interface WantedRow {
  readonly cid: string;
  readonly file: string | null;
  readonly kind: "leaf" | "inner";
  /** The copies that its files want, and its slot, if they are known here. */
  readonly replicas: number | null;
  readonly slot: number | null;
  /** Names of the answering nodes that have it. */
  readonly from: readonly string[];
  /** No node that was asked has it. */
  readonly lost: boolean;
  /** When the node looks for it again, ms since the epoch. */
  readonly againAt: number | null;
}

/** Problems under which copies may lack, though no node wants one. */
const aboutCopies: readonly ProblemCode[] = [
  "no_quorum",
  "blocks_unavailable",
  "node_expelled",
  "copies_missing",
];

/** The page with the list of one node, or of all. */
export function wantedHref(node: string | null): string {
  return node === null ? "/ui/wanted" : `/ui/wanted?${new URLSearchParams({ node })}`;
}

/** The whole page. */
export function WantedPage({ view, frame }: PageProps<WantedPageView>) {
  return (
    <LivePage
      view={frame}
      title="Wanted"
      page="wanted"
      part={wantedHref(view.only).replace("/ui/", "/ui/part/")}
    >
      <WantedPart view={view} />
    </LivePage>
  );
}

/** The part that a poll replaces. */
export function WantedPart({ view }: { readonly view: WantedPageView }) {
  const { traffic, nodes } = view.pool;
  const only = nodes.find(({ id }) => id === view.only);
  if (only !== undefined && view.lists.length === 0) {
    return (
      <div class="empty">
        <h1>{only.name} {only.state === "alive" ? "wants no blocks" : "is offline"}.</h1>
        <a class="btn" href="/ui/wanted">The lists of all nodes</a>
      </div>
    );
  }
  const wanted = wantedOf(view.fetching);
  if (wanted === 0) return <NothingWanted view={view} />;
  const left = traffic.copiesPerSecond > 0
    ? `At ${counted(Math.max(1, Math.round(traffic.copiesPerSecond)), "copy")} per second, the ` +
      `repair finishes in about ${sinceText(wanted / traffic.copiesPerSecond * 1_000)}.`
    : "The nodes fetch the blocks with the fewest copies first.";
  const moving = view.pool.health.blocksShort === 0
    ? "No file lacks a copy: these blocks only move to their new owners. "
    : "";
  return (
    <>
      <Head
        title={`${counted(wanted, "copy")} still ${agreeing(wanted, "has")} to be made.`}
        says={moving + left}
      />
      <NodeBars nodes={view.fetching} />
      <Files view={view} />
      {view.lists.map((list) => <List {...list} view={view} />)}
      {view.only !== null && <a class="btn" href="/ui/wanted">The lists of all nodes</a>}
    </>
  );
}

function NothingWanted({ view }: { readonly view: WantedPageView }) {
  const { problems } = view.pool.health;
  const problem = problems.find(({ code }) => aboutCopies.includes(code)) ??
    problems.find(({ code }) => code === "counting" || code === "starting");
  if (view.offline.length > 0) {
    return (
      <>
        <Head
          title={problem?.message ?? "Some copies are on offline nodes."}
          says="No node is fetching copies right now."
        />
        {problem && (
          <p>
            <Advice text={wordingOf(problem)} />
          </p>
        )}
        <Files view={view} />
      </>
    );
  }
  if (problem !== undefined) {
    return (
      <div class="empty">
        <h1>{problem.message}</h1>
        <p>
          No node is fetching copies right now. <Advice text={wordingOf(problem)} />
        </p>
      </div>
    );
  }
  return (
    <div class="empty">
      <h1>No copies are missing.</h1>
      <p>Every online node has all the blocks that it should have.</p>
    </div>
  );
}

/** The sampled blocks by file, with the nodes that should store them. */
function Files({ view: { pool, fetching, lists, offline } }: { readonly view: WantedPageView }) {
  const copies = [
    ...lists.flatMap(({ node, rows }) =>
      (rows ?? []).map((row) => ({ ...row, node, waitsFor: waitWords(node, row) }))
    ),
    ...offline.flatMap((block) =>
      pool.nodes.filter(({ id }) => block.offlineOwners.includes(id))
        .map((node) => ({ ...block, node, waitsFor: `${node.name} to return or be replaced` }))
    ),
  ];
  if (copies.length === 0) return null;
  const files = [...Map.groupBy(copies, ({ file }) => file && isOwnRecord(file) ? null : file)]
    .sort(([, one], [, other]) => other.length - one.length);
  const blocksIn = (some: typeof copies) => new Set(some.map(({ cid }) => cid)).size;
  // A file's own page counts only the blocks of its content.
  const describeBlocks = (some: typeof copies): string => {
    const leaves = blocksIn(some.filter(({ kind }) => kind === "leaf"));
    const amount = `${isSample ? "at least " : ""}${counted(leaves, "block")}`;
    if (leaves === blocksIn(some)) return amount;
    return leaves === 0 ? "its list of blocks" : `${amount} and their list`;
  };
  const isSample = blocksIn(copies) < (pool.health.blocksShort ?? Infinity) ||
    copies.length < wantedOf(fetching);
  return (
    <Section
      id="files"
      title="Files with wanted blocks"
      small={isSample ? `a sample of ${counted(blocksIn(copies), "block")}` : undefined}
    >
      <Table
        label="Wanted blocks by file"
        look="table-stack"
        columns={["File", "Blocks", "Status"]}
      >
        {files.map(([file, own]) => (
          <tr>
            <td class="name clip">
              {file === null ? <span class="quiet">other data</span> : <FileLink name={file} />}
            </td>
            <td class="soft">
              {describeBlocks(own)}, wanted by{" "}
              {listed([...new Set(own.map(({ node }) => node.name))])}
            </td>
            <td class="soft">
              waiting for {listed([...new Set(own.map(({ waitsFor }) => waitsFor))])}
            </td>
          </tr>
        ))}
      </Table>
    </Section>
  );
}

function waitWords(node: NodeSnapshot, { from }: WantedRow): string {
  if (from.length === 0) return "a node that has a copy";
  return node.phase.phase === "full" ? `free space on ${node.name}` : "the repair";
}

function FileLink({ name }: { readonly name: string }) {
  if (isOwnRecord(name)) return <span class="quiet">an internal record</span>;
  return <a href={`/ui/file?${new URLSearchParams({ name })}`} title={name}>{name}</a>;
}

function List({ node, rows, view }: WantedList & { readonly view: WantedPageView }) {
  if (rows?.length === 0) return null;
  const isCut = rows !== null && rows.length < node.blocks.wanted;
  return (
    <Section
      id={`list-${node.id}`}
      title={`Blocks that ${node.name} needs`}
      small={isCut ? `the first ${rows.length} of ${whole(node.blocks.wanted)}` : undefined}
    >
      {rows === null ? <p class="caption">{node.name} did not send its list.</p> : (
        <Table
          label={`Blocks needed by ${node.name}`}
          look="table-stack"
          columns={["Block", "File", "Reason", "Source"]}
        >
          {rows.map((row) => <Row row={row} now={view.pool.now} />)}
        </Table>
      )}
      {isCut && view.lists.length > 1 && (
        <p class="caption">
          <a href={wantedHref(node.id)}>More blocks of {node.name}</a>
        </p>
      )}
    </Section>
  );
}

/** What each node has, and what it still wants. */
function NodeBars({ nodes }: { readonly nodes: readonly NodeSnapshot[] }) {
  const busy = nodes.filter(({ blocks }) => blocks.wanted > 0)
    .toSorted((one, other) => other.blocks.wanted - one.blocks.wanted);
  return (
    <div class="holders">
      {busy.map((node) => {
        const { held, wanted } = node.blocks;
        const all = held + wanted;
        return (
          <>
            <a href={wantedHref(node.id)} class="clip" title={node.name}>{node.name}</a>
            <Picture
              svg={bar(
                { held: held / all * 1_000, wanted: Math.max(4, wanted / all * 1_000) },
                { label: `${node.name} has ${counted(held, "block")} and needs ${whole(wanted)}` },
              )}
            />
            <span>{whole(wanted)} wanted</span>
          </>
        );
      })}
    </div>
  );
}

function Row({ row, now }: { readonly row: WantedRow; readonly now: number }) {
  const { cid, file, kind } = row;
  return (
    <tr>
      <td class="nowrap">
        <code title={cid}>{cid.slice(0, 8)}…{cid.slice(-6)}</code>
      </td>
      <td class="name clip">
        {file === null
          ? <span class="quiet">{kind === "inner" ? "a list of blocks" : "unknown file"}</span>
          : <FileLink name={file} />}
      </td>
      <td class="soft">{whyWords(row)}</td>
      <td class={row.from.length === 0 && row.lost ? "is-risk tone" : "soft"}>
        {fromWords(row, now)}
      </td>
    </tr>
  );
}

/** If more nodes hold a block, the page shows only their number. */
const namesMax = 4;

function whyWords({ kind, slot, replicas }: WantedRow): string {
  if (kind === "inner") return "it lists other blocks, so every node stores it";
  const where = slot === null ? "the block's ring slot" : `ring slot ${whole(slot)}`;
  if (replicas === null) return `the node is an owner of ${where}`;
  return `the node is ${
    replicas === 1 ? "the owner" : `one of the ${replicas} owners`
  } of ${where}`;
}

/** The block comes from the holder that answers first. */
function fromWords({ from, lost, againAt }: WantedRow, now: number): string {
  const again = againAt === null ? "" : `; retrying in ${sinceText(againAt - now)}`;
  if (from.length > namesMax) return `the fastest of ${whole(from.length)} nodes${again}`;
  if (from.length > 0) return `${listed(from, "or")}${again}`;
  return lost ? `no online node has it${again}` : `not found on any node so far${again}`;
}
