// The blocks of a file: a chart of their copies with one row for each node that holds some, and a
// list by CID. A large file is shown in parts, so that a view costs the same for any size.

import { dagLevels } from "../../charts/dag.ts";
import { pieces as piecesBar } from "../../charts/pieces.ts";
import { row, type RowCell } from "../../charts/row.ts";
import { formatBinarySize, formatSize } from "../../../shared/base/units.ts";
import { type Holders, holdersFor } from "./file_holders.ts";
import type { FileView } from "../base/file_view.ts";
import { Legend, Picture, Section } from "../base/picture.tsx";
import type { PieceRow } from "../base/pool_view.ts";
import { Table } from "../base/table.tsx";
import { capital, counted, whole } from "../base/words.ts";

const blocksListed = 100;

/** The chart, which a poll replaces. */
export function Blocks({ view }: { readonly view: FileView }) {
  const { file, pieces } = view;
  const holders = holdersFor(file, view.nodes.size);
  const { due, need, wanted, noun, nouns, code } = holders;
  const cells = pieces.map((piece) => ({
    copies: Math.min(due, piece.holders.length),
    coming: comingOf(piece, view),
    extra: piece.holders.length > wanted,
  }));
  const least = Math.min(due, ...cells.map(({ copies }) => copies));
  const rebuild = code === undefined ? "" : `; any ${need} shards can rebuild a block (${code})`;
  const inner =
    dagLevels({ leaves: file.blocks, links: view.links }).reduce((sum, level) => sum + level) -
    file.blocks;
  const listing = inner > 0 ? `, and ${counted(inner, "inner block")}` : "";
  const size = formatBinarySize(file.chunkBytes);
  return (
    <Section
      id="block-chart"
      title="Blocks"
      small={`${counted(file.blocks, "block")} of up to ${size}, in file order${listing}${rebuild}`}
      look=""
    >
      {view.whole !== null && <WholeBar view={view} sections={view.whole} holders={holders} />}
      {cells.length > 0 && (
        <div class="holders">
          <b>{capital(nouns)}</b>
          <Picture
            svg={piecesBar(cells, {
              replicas: due,
              need,
              label: barLabel(cells, holders),
              seams: cells.length > view.links ? view.links : 0,
            })}
          />
          <span>{least} of {due}</span>
          <HolderRows view={view} />
          <span></span>
          <Axis view={view} />
          <span></span>
        </div>
      )}
      <Legend
        items={[
          [{ key: "whole" }, `all ${nouns}`],
          [{ key: "coming" }, `a wanted ${noun}`],
          ...(due > 1
            ? [[{ key: "risk" }, code ? "no shard to spare" : "one copy left"] as const]
            : []),
          [{ key: "lost" }, code ? "too few shards" : "no copy found"],
          [{ key: "extra" }, `a surplus ${noun}`],
        ]}
      />
      <TabNote view={view} />
      <Windows view={view} />
    </Section>
  );
}

/** All blocks of a large file, in sections that are as bad as their worst block. */
function WholeBar({ view, sections, holders }: {
  readonly view: FileView;
  readonly sections: readonly number[];
  readonly holders: Holders;
}) {
  const { file, from, pieces } = view;
  const { due, need, noun, nouns, code } = holders;
  const cells = sections.map((copies) => ({ copies: Math.min(due, holders.of(copies)) }));
  const least = holders.of(Math.min(...sections));
  const none = code ? "too few shards" : "no copy";
  const words = sections.length === 0
    ? `The ${nouns} of the whole file have not been counted.`
    : `The whole file, ${formatSize(file.size)}${file.replicas.estimated ? " (estimated)" : ""}: ` +
      (least >= due
        ? `every block has all its ${nouns}.`
        : `its weakest block has ${least === 0 ? none : `${least} of ${counted(due, noun)}`}. ` +
          "Each section shows the state of its weakest block.");
  return (
    <>
      {cells.length > 0 && (
        <Picture
          svg={piecesBar(cells, { replicas: due, need, label: words })}
        />
      )}
      <p class="caption block-end">{words}</p>
      <h3>Blocks {whole(from + 1)} to {whole(from + pieces.length)}</h3>
    </>
  );
}

/** The blocks by name, as they were when the page was made. */
export function BlockList({ view }: { readonly view: FileView }) {
  return (
    <Section
      id="cids"
      title="Block CIDs"
      small={`starting at block ${whole(view.from)}`}
      look="block-s"
    >
      <BlockTable view={view} />
    </Section>
  );
}

function comingOf(piece: PieceRow, { nodes }: FileView): number {
  return piece.owners.filter((owner) =>
    !piece.holders.includes(owner) && nodes.get(owner)?.answers === true
  ).length;
}

function barLabel(
  cells: readonly { readonly copies: number; readonly extra: boolean }[],
  { due, nouns }: Holders,
): string {
  const counts = new Map<number, number>();
  for (const { copies } of cells) counts.set(copies, (counts.get(copies) ?? 0) + 1);
  const said = [...counts].sort(([left], [right]) => right - left)
    .map(([copies, count]) => `${whole(count)} have ${copies} of ${due} ${nouns}`);
  const extra = cells.filter((cell) => cell.extra).length;
  const more = extra > 0 ? `; ${whole(extra)} have surplus ${nouns}` : "";
  return `${counted(cells.length, "block")}: ${said.join(", ")}${more}`;
}

function Axis({ view }: { readonly view: FileView }) {
  const { file, from, pieces } = view;
  const start = from * file.chunkBytes;
  const end = Math.min(file.size, start + pieces.length * file.chunkBytes);
  const marks = pieces.length < 4 ? [0, 1] : [0, .25, .5, .75, 1];
  return (
    <div class="axis" aria-hidden="true">
      {marks.map((part) => <span>{formatSize(start + (end - start) * part)}</span>)}
    </div>
  );
}

function Windows({ view }: { readonly view: FileView }) {
  const { file, from, windowBlocks } = view;
  if (from === 0 && file.blocks <= windowBlocks) return null;
  const href = (start: number) =>
    `/ui/file?${new URLSearchParams({ name: file.name, from: String(start) })}`;
  return (
    <nav class="tools block-s" aria-label="Blocks">
      {from > 0 && <a class="btn" href={href(Math.max(0, from - windowBlocks))}>Previous blocks</a>}
      {from + windowBlocks < file.blocks && (
        <a class="btn" href={href(from + windowBlocks)}>Next blocks</a>
      )}
    </nav>
  );
}

function HolderRows({ view }: { readonly view: FileView }) {
  const { pieces, nodes } = view;
  const sides = sidesOf(pieces);
  const rows = [...nodes].filter(([id]) => sides.has(id))
    .sort(([, left], [, right]) => left.name < right.name ? -1 : 1);
  return (
    <>
      {rows.map(([id, { name, answers }]) => {
        const { cells, held, wanted } = sides.get(id) ?? { cells: [], held: 0, wanted: 0 };
        return (
          <>
            <a href={`/ui/nodes/${id}`} class="clip" title={name}>{name}</a>
            <Picture
              svg={row(cells, {
                label: `${name} stores ${counted(held, "block")}, and wants ${wanted}`,
              })}
            />
            <span class={wanted > 0 || !answers ? "is-wanted tone" : ""}>
              {answers ? whole(held) : "offline"}
              {wanted > 0 && answers ? ` + ${whole(wanted)}` : ""}
            </span>
          </>
        );
      })}
      {view.tabs?.asked.filter(({ held }) => held.includes(true)).map(({ name, held }) => {
        const blocks = held.filter(Boolean).length;
        const label = `The tab ${name} stores ${counted(blocks, "extra copy")}`;
        return (
          <>
            <span class="clip is-tab tone" title={name}>{name} (tab)</span>
            <Picture svg={row(held.map((has) => has ? "tab" : "off"), { label })} />
            <span>{whole(blocks)} extra</span>
          </>
        );
      })}
    </>
  );
}

function TabNote({ view: { tabs } }: { readonly view: FileView }) {
  if (!tabs?.unasked) return null;
  return (
    <p class="caption">
      {counted(tabs.unasked, "seeding tab")}{" "}
      may store extra copies. Only an admin's tab that is connected directly is listed.
    </p>
  );
}

interface Side {
  readonly cells: RowCell[];
  held: number;
  wanted: number;
}

/** The blocks of this part on each node. It walks by block, because few nodes have each block. */
function sidesOf(pieces: readonly PieceRow[]): ReadonlyMap<string, Side> {
  const sides = new Map<string, Side>();
  const sideOf = (id: string): Side => {
    const known = sides.get(id);
    if (known !== undefined) return known;
    const side: Side = { cells: new Array(pieces.length).fill("off"), held: 0, wanted: 0 };
    sides.set(id, side);
    return side;
  };
  pieces.forEach(({ owners, holders }, index) => {
    for (const id of holders) {
      const side = sideOf(id);
      side.cells[index] = owners.includes(id) ? "held" : "surplus";
      side.held++;
    }
    for (const id of owners) {
      if (holders.includes(id)) continue;
      const side = sideOf(id);
      side.cells[index] = "wanted";
      side.wanted++;
    }
  });
  return sides;
}

function BlockTable({ view }: { readonly view: FileView }) {
  const nameOf = (id: string) => view.nodes.get(id)?.name ?? "an unknown node";
  return (
    <Table
      label="Blocks"
      columns={[["Index", "num"], "Block", ["Size", "num"], "Owners", "Holders"]}
    >
      {view.pieces.slice(0, blocksListed).map((piece) => (
        <tr>
          <td class="num">{whole(piece.index)}</td>
          <td>
            <code>
              <a href={`/api/blocks/${piece.cid}`} title={piece.cid}>
                {piece.cid.slice(0, 8)}…{piece.cid.slice(-6)}
              </a>
            </code>
          </td>
          <td class="num">{formatSize(piece.size)}</td>
          <td>{piece.owners.map(nameOf).join(", ")}</td>
          <td>{piece.holders.map(nameOf).join(", ")}</td>
        </tr>
      ))}
    </Table>
  );
}
