// The files of a page, as a table with their copies or as a grid of pictures. Folders come first.
// Rows can be selected; web/dashboard/files/selection.ts adds keys, and the forms work without it.

import type { Child } from "hono/jsx";
import { pips } from "../../charts/pips.ts";
import {
  type FolderRow,
  type LevelOrder,
  levelOrders,
} from "../../../shared/names/folder_level.ts";
import { baseOf, folderOf, foldersOf } from "../../../shared/base/paths.ts";
import { encodeName } from "../../../shared/base/name.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { versionMarkOf } from "../../../shared/files/thumbnails/thumbnail_rules.ts";
import { type FilesLook, type FilesView, pageRows } from "./files_view.ts";
import { Icon, PhotoGrid, Tile } from "./photo_grid.tsx";
import { ShareMark } from "./share_mark.tsx";
import { holdersFor } from "./file_holders.ts";
import { Picture, When } from "../base/picture.tsx";
import type { FileRow } from "../base/pool_view.ts";
import { type Column, Table } from "../base/table.tsx";
import { authorText, counted, fileHref, whole } from "../base/words.ts";
import { authorName } from "../../../shared/jobs/undo/authors.ts";
import { type FrameView, OfflineFilesButton } from "../base/frame.tsx";
import { shortTrail } from "./trail.ts";

/** The id of the form to which the boxes of all rows belong. */
export const pickForm = "picked";

const orderNames = {
  name: "Name",
  size: "Size",
  changed: "Changed",
} as const satisfies Record<LevelOrder, string>;

/** Where the list is: a folder, an order and a place, or a search. @throws never */
export function filesHref(
  at: Partial<Record<"prefix" | "q" | "cursor" | "order" | "look" | "shown" | "from", string>>,
  path = "/ui/files",
): string {
  const given = Object.entries(at).filter(([key, value]) =>
    value !== "" && !(key === "order" && value === "name") && !(key === "from" && value === "0")
  );
  return given.length === 0 ? path : `${path}?${new URLSearchParams(given)}`;
}

/**
 * The list to which a row's menu or the folder picker returns. `list` is its query, with its page,
 * order, search and view.
 */
export function listHref({ list, folder }: Readonly<Record<"list" | "folder", string>>): string {
  return list === "" ? filesHref({ prefix: folder }) : `/ui/files?${new URLSearchParams(list)}`;
}

/** The selection of the form that was just refused. */
export function refusedPicks({ forms: { refused } }: FrameView): readonly string[] {
  // "Select all" has the folder's own name, which no row has.
  const { pick, all } = refused?.typed ?? {};
  return [pick, all].flat().filter((name) => typeof name === "string");
}

/** The folders above a name, as links. `home` is a member's own folder. */
export function Folders(
  { prefix, home }: { readonly prefix: string; readonly home?: string | undefined },
) {
  const isOwn = home !== undefined && prefix.startsWith(home);
  const folders = shortTrail(foldersOf(prefix));
  return (
    <p class="crumbs">
      {!isOwn && (
        <>
          {home === undefined
            ? <a href="/ui/files" data-folder="">Files</a>
            : <a href="/ui/shared">Shared with me</a>} /{" "}
        </>
      )}
      {folders.map((folder) => (
        <>
          {folder === null ? "…" : (
            <a href={filesHref({ prefix: folder })} data-folder={folder}>
              {folderTitle(folder, home)}
            </a>
          )} /{" "}
        </>
      ))}
    </p>
  );
}

/** What a page calls a folder. */
export function folderTitle(folder: string, home: string | undefined): string {
  return folder === home ? "My files" : baseOf(folder) || "All files";
}

/** A row's label: its name within the open folder, or its whole path among search results. */
function shownName(name: string, { level, prefix, home }: FilesView): string {
  if (level !== null) return name.slice(prefix.lastIndexOf("/") + 1);
  return home !== undefined && name.startsWith(home) ? `My files/${name.slice(home.length)}` : name;
}

/** The table. */
export function FileTable({ view }: { readonly view: FilesView }) {
  const { items } = view;
  const copies: Column = ["Copies", "copy-cell"];
  return (
    <Table
      label="Files"
      look="table-stack table-files"
      columns={[
        ["Select", "pick sr"],
        sorted("name", view),
        ...view.shares.size > 0 ? ["Shared with"] : [],
        ...view.home === undefined ? [copies] : [],
        sorted("size", view),
        sorted("changed", view),
        ...hasAuthors(view) ? ["By"] : [],
        ["Contents and actions", "sr"],
      ]}
    >
      {view.folders.map((folder) => <Folder folder={folder} view={view} />)}
      {items.map((file) => <Row file={file} view={view} />)}
    </Table>
  );
}

/** Changes by the admin token have no author, so a pool without users has no such column. */
function hasAuthors({ folders, items }: FilesView): boolean {
  return folders.some(({ by }) => by) || items.some(({ by }) => by);
}

/** The grid. */
export function FileGrid({ view }: { readonly view: FilesView }) {
  const { items, order, look } = view;
  return (
    <PhotoGrid>
      {view.folders.map(({ prefix }) => (
        <Tile
          id={`tile-${prefix}`}
          name={shownName(prefix, view)}
          href={filesHref({ prefix, order, look })}
        >
          <label class="pick">
            <Box name={prefix} picked={view.picked} />
          </label>
          <ShareMark name={prefix} view={view} />
        </Tile>
      ))}
      {items.map(({ name, size, cid }) => {
        const [bytes, mark] = [bytesHref(name), versionMarkOf(cid)];
        return (
          <Tile
            id={`tile-${mark}-${name}`}
            name={shownName(name, view)}
            href={fileHref(name)}
            file={{
              size,
              cid,
              bytes: view.stale ? `${bytes}?stale=1` : bytes,
              thumbnail: `${bytes}?view=thumbnail&v=${mark}${staleQuery(view.stale)}`,
              preview: `${bytes}?view=preview&v=${mark}${staleQuery(view.stale)}`,
            }}
          >
            <label class="pick">
              <Box name={name} picked={view.picked} />
            </label>
            <ShareMark name={name} view={view} />
          </Tile>
        );
      })}
    </PhotoGrid>
  );
}

/** Above the files: the box that selects all, their sum and order, and table or grid. */
export function ListTools(
  { view, children }: { readonly view: FilesView; readonly children?: Child },
) {
  const { prefix, query: q, order, look, isGrid, level } = view;
  const mark = (isChosen: boolean) => isChosen ? "true" : undefined;
  // While the index is incomplete, the box stands only for the rows shown, which needs script.
  const isWhole = level?.isWhole ?? !view.isIndexing;
  const isOnePage = view.cursor === null && view.next === null;
  const rows = level?.rows ?? (isOnePage ? view.folders.length + view.items.length : "");
  return (
    <div class="list-tools">
      <label class={`pick check ${isWhole ? "" : "needs-script"}`}>
        <input
          type="checkbox"
          id="pick-all"
          form={pickForm}
          name={isWhole ? "all" : undefined}
          value={prefix}
          checked={isWhole && view.picked?.includes(prefix)}
          data-rows={isWhole ? rows : undefined}
        />
        Select all
      </label>
      <input type="hidden" name="asOf" value={view.asOf} form={pickForm} />
      {children}
      <OfflineFilesButton />
      {level !== null && (
        <nav class={`choice ${isGrid ? "" : "only-s"}`} aria-label="Sort by">
          {levelOrders.map((each) => (
            <a href={filesHref({ prefix, order: each, look })} aria-current={mark(each === order)}>
              {orderNames[each]}
            </a>
          ))}
        </nav>
      )}
      <nav class="choice" aria-label="View">
        <a href={filesHref({ prefix, q, order, look: "list" })} aria-current={mark(!isGrid)}>
          List
        </a>
        <a href={filesHref({ prefix, q, order, look: "grid" })} aria-current={mark(isGrid)}>Grid</a>
      </nav>
    </div>
  );
}

/** The size of the selection, and the button that clears it on all pages. */
export function PickedCount() {
  return (
    <>
      <button type="button" class="btn btn-bare needs-script" data-unpick>Clear</button>
      <span class="soft" data-picked aria-live="polite">What is selected:</span>
    </>
  );
}

/** Links to the pages before and after the rows `from` to `to`; nothing if there is one page. */
export function Pager({ from, to, total, hrefOf }:
  & Readonly<Record<"from" | "to" | "total", number>>
  & { readonly hrefOf: (from: number) => string }) {
  if (from === 0 && to >= total) return null;
  const before = hrefOf(Math.max(0, from - pageRows));
  return (
    <>
      {from > 0 && <a class="btn" rel="prev" href={before}>Previous page</a>}
      <span>{whole(from + 1)} to {whole(to)} of {whole(total)}</span>
      {to < total && <a class="btn" rel="next" href={hrefOf(to)}>Next page</a>}
    </>
  );
}

/** A head cell that sorts by its column. */
function sorted(order: LevelOrder, view: FilesView): Column {
  const { prefix, level, order: chosen } = view;
  const [look, way] = order === "name"
    ? ["", "ascending"] as const
    : ["num", "descending"] as const;
  if (level === null) return [orderNames[order], look];
  const link = (
    <a class="sort" href={filesHref({ prefix, order, look: view.look })}>{orderNames[order]}</a>
  );
  return [link, look, chosen === order ? way : undefined];
}

/** The order that an address asks for. @throws never */
export function orderOf(text: string | null): LevelOrder {
  return levelOrders.find((order) => order === text) ?? "name";
}

/** The look that an address asks for. */
export function lookOf(text: string | null): FilesLook {
  return text === "list" || text === "grid" ? text : "";
}

/** The box that selects a row. */
export function Box({ name, value = name, picked }: {
  readonly name: string;
  readonly value?: string;
  readonly picked: readonly string[] | undefined;
}) {
  return (
    <input
      type="checkbox"
      name="pick"
      value={value}
      checked={picked?.includes(value)}
      form={pickForm}
      aria-label={`Select ${name}`}
    />
  );
}

function Pick({ name, view }: { readonly name: string; readonly view: FilesView }) {
  return (
    <td class="pick">
      <Box name={name} picked={view.picked} />
    </td>
  );
}

function Shared({ name, view }: { readonly name: string; readonly view: FilesView }) {
  if (view.shares.size === 0) return null;
  return (
    <td class="clip share-cell">
      <ShareMark name={name} view={view} />
    </td>
  );
}

/** It leads to the row's actions. web/dashboard/files/row_menu.ts shows them as a menu. */
function MenuLink({ name, view }: { readonly name: string; readonly view: FilesView }) {
  const { prefix, query: q, cursor, order, look, from } = view;
  const list = filesHref({ prefix, q, cursor: cursor ?? "", order, look, from: String(from) }, "");
  const query = new URLSearchParams({ name, folder: folderOf(prefix), list: list.slice(1) });
  const href = `/ui/files/menu?${query}`;
  return <a class="row-more" href={href} aria-label={`Actions for ${baseOf(name)}`}>⋯</a>;
}

function Folder({ folder, view }: { readonly folder: FolderRow; readonly view: FilesView }) {
  const { prefix, files, bytes, changedAt, by, isPartial } = folder;
  const least = isPartial ? "≥ " : "";
  const name = shownName(prefix, view).slice(0, -1);
  return (
    <tr id={`row-${prefix}`} draggable="true">
      <Pick name={prefix} view={view} />
      <td class="name clip">
        <Icon name={prefix} />
        <a
          class="folder"
          href={filesHref({ prefix, order: view.order, look: view.look })}
          title={prefix}
        >
          <PathAndName name={name} />
        </a>
      </td>
      <Shared name={prefix} view={view} />
      {view.home === undefined && (
        <td class="copy-cell">
          <span class="copies">{folderCopies(view)}</span>
        </td>
      )}
      <Facts size={least + formatSize(bytes)} at={changedAt} by={by} view={view} />
      <td class="num">
        <span class="hide-s">{least + counted(files, "file")}</span>
        <MenuLink name={prefix} view={view} />
      </td>
    </tr>
  );
}

/** Renders a file's folder separately, so that CSS can truncate it and keep the file name whole. */
function PathAndName({ name }: { readonly name: string }) {
  const path = folderOf(name);
  return <>{path !== "" && <span class="quiet path">{path}</span>}{name.slice(path.length)}</>;
}

/** Copies are not counted by folder, but no block has fewer than the weakest one of the pool. */
function folderCopies({ copies, copiesKnown, nodes }: FilesView) {
  if (!copiesKnown) return "not known yet";
  if (copies === null) return "counting…";
  if (copies.short === 0) {
    const due = Math.min(3, nodes);
    return (
      <>
        <Picture svg={pips(due, due)} />
        all
      </>
    );
  }
  return copies.least > 0 ? `at least ${copies.least}` : "see inside";
}

function Facts({ size, at, by, view }: {
  readonly size: string;
  readonly at: number;
  readonly by: string | undefined;
  readonly view: FilesView;
}) {
  return (
    <>
      <td class="num size-cell">{size}</td>
      <td class="num date-cell">{at > 0 && <When at={at} now={view.now} />}</td>
      {hasAuthors(view) && (
        <td class="clip by-cell" title={by && view.home !== undefined ? authorName(by) : by}>
          {authorText(by, view.people)}
        </td>
      )}
    </>
  );
}

function Row({ file, view }: { readonly file: FileRow; readonly view: FilesView }) {
  const isAway = view.home !== undefined && view.copiesKnown && file.replicas.least === 0;
  return (
    <tr id={`row-${file.name}`} draggable="true">
      <Pick name={file.name} view={view} />
      <td class="name clip">
        <Icon name={file.name} />
        <a href={fileHref(file.name)} title={file.name}>
          <PathAndName name={shownName(file.name, view)} />
        </a>
      </td>
      <Shared name={file.name} view={view} />
      {view.home === undefined && <Copies file={file} view={view} />}
      <Facts
        size={formatSize(file.size)}
        at={file.mtime ?? file.modifiedAt}
        by={file.by}
        view={view}
      />
      <td class="num">
        {isAway ? <span class="is-risk tone">cannot be read now</span> : (
          <a
            class="hide-s"
            href={downloadHref(file.name, view.stale)}
            aria-label={`Download ${file.name}`}
          >
            Download
          </a>
        )}
        <MenuLink name={file.name} view={view} />
      </td>
    </tr>
  );
}

function Copies({ file, view }: { readonly file: FileRow; readonly view: FilesView }) {
  const holders = holdersFor(file, view.nodes);
  const { due, need, code } = holders;
  const least = Math.min(holders.of(file.replicas.least), due);
  const tone = least >= due ? "" : least <= need ? "is-risk tone" : "is-wanted tone";
  return (
    <td class="copy-cell">
      {view.copiesKnown
        ? (
          <span class={`copies ${tone}`} title={code && `Shards of the erasure code ${code}`}>
            <Picture svg={pips(least, due, need)} />
            {file.replicas.estimated && "about "}
            {least === 0 && need > 1 ? `under ${need}` : least} of {due}
          </span>
        )
        : <span class="quiet nowrap">not known yet</span>}
    </td>
  );
}

/** Address of a file's bytes as a download. @throws never */
export function downloadHref(name: string, stale: boolean): string {
  return `${bytesHref(name)}?download=1${staleQuery(stale)}`;
}

/** The end of a query that opts in to a stale read. Use it only on a page that warns of that. */
export function staleQuery(stale: boolean): string {
  return stale ? "&stale=1" : "";
}

/** Address of a file's bytes. @throws never */
export function bytesHref(name: string): string {
  return `/api/files/${encodeName(name)}`;
}
