// The selection of an order, and the list to which the order returns.

import { Buffer } from "node:buffer";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import * as v from "valibot";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { httpHeaderBytesMax, MiB } from "../../../../shared/base/limits.ts";
import { folderOf, foldersOf, isFolder } from "../../../../shared/base/paths.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import { parseWildcards } from "../../../../shared/names/search_words.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { listHref } from "../../../../web/pages/files/file_list.tsx";
import { pageRows } from "../../../../web/pages/files/files_view.ts";
import type { ActionResult, Selection } from "../../../../web/pages/files/list_forms.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { entryPages } from "../../../engine/files/pool_reads.ts";
import { queryTime } from "../../http/requests.ts";
import { wordsIn } from "../../rest/files/file_views.ts";
import { pageAddressOf } from "../../app/form_stamps.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";

/** What an order has done. */
export interface OrderDone {
  readonly next?: string | undefined;
  readonly result?: ActionResult;
}

/** A listed file, or a folder, which has no time. */
interface Row {
  readonly name: string;
  readonly modifiedAt?: number;
}

/** The maximum number of selected items, limited because a job stores every selected name. */
const selectedMax = 50_000;
/** A request has its own address and that of the page before it, and its cookies. */
const packedCharactersMax = Math.floor(httpHeaderBytesMax / 3);
const namesShape = v.pipe(v.string(), v.parseJson(), v.array(v.string()));

/** The selected names. @throws {SkyringError} bad_request if there are none; too_large */
export async function picksOf(
  { pick, all, asOf, search, except }: Selection,
  pool: Pool,
): Promise<string[]> {
  const until = asOf ? queryTime(asOf, "asOf") : Infinity;
  const listed = all === undefined
    ? []
    : search
    ? await resultsBelow(all, { search, pool })
    : await rowsBelow(all, pool);
  const picked = new Set(pick);
  for (const row of listed) {
    if (picked.has(row.name) || await existedAt(row, { until, pool })) picked.add(row.name);
  }
  const rows = [...picked];
  const picks = outermost(rows, { except: all === undefined ? [] : except ?? [] });
  if (picks.length > 0 && !picks.includes("") && !picks.includes("/")) return picks;
  throw new SkyringError("bad_request", "No file is selected");
}

/** The parameter by which an address names a selection. @throws {SkyringError} too_large */
export function selectionParameter(selection: Selection): Record<string, string> {
  const { pick, all, asOf, search, except = [] } = selection;
  if (all === undefined) return pick.length === 1 ? { pick: pick[0] ?? "" } : { picks: pack(pick) };
  return {
    all,
    ...pick.length > 0 && { picks: pack(pick) },
    ...asOf && { asOf },
    ...search && { search },
    ...except.length > 0 && { except: pack(except) },
  };
}

function pack(pick: readonly string[]): string {
  const packed = deflateRawSync(JSON.stringify(pick)).toString("base64url");
  if (packed.length <= packedCharactersMax) return packed;
  const text = `Cannot select these ${counted(pick.length, "item")} at once: their names are ` +
    "too long. Select fewer, or use “Select all”";
  throw new SkyringError("too_large", text);
}

/** The selection in an address. @throws {SkyringError} bad_request */
export function selectionIn(query: URLSearchParams): Selection {
  const [picks, except] = [query.get("picks"), query.get("except")];
  return {
    pick: picks === null ? query.getAll("pick") : unpack(picks),
    all: query.get("all") ?? undefined,
    asOf: query.get("asOf") ?? undefined,
    search: query.get("search") ?? undefined,
    except: except === null ? [] : unpack(except),
  };
}

function unpack(packed: string): string[] {
  try {
    const json = inflateRawSync(Buffer.from(packed, "base64url"), { maxOutputLength: MiB });
    return v.parse(namesShape, json.toString());
  } catch (cause) {
    const text = "Cannot read the selection: its address is incomplete";
    throw new SkyringError("bad_request", text, { cause });
  }
}

/** The query of the list from which the user has come to a page, or else that of `folder`. */
export function listQueryOf(page: URL, folder: string): string {
  if (page.pathname === "/ui/files") {
    return pageAddressOf(page).slice("/ui/files?".length) || "prefix=";
  }
  return page.searchParams.get("list") || `prefix=${urlComponent(folder)}`;
}

/** The list that follows an order: the one that the user came from, or else that of `folder`. */
export function listAfter(page: URL, folder: string): string {
  return listHref({ list: listQueryOf(page, folder), folder });
}

async function rowsBelow(prefix: string, pool: Pool): Promise<Row[]> {
  const rows: Row[] = [];
  for await (const items of entryPages(pool, { prefix, delimiter: "/" })) {
    const page = items.map((item) => item.kind === "file" ? item.info : { name: item.prefix });
    // Skip the listing's entry for the folder itself, so that only its contents are selected.
    assertSelectable(rows.push(...page.filter(({ name }) => name !== folderOf(prefix))));
  }
  return rows;
}

/** Whether a file, or anything in a folder, was already there. Saving a file does not hide that. */
async function existedAt(
  { name, modifiedAt }: Row,
  { until, pool }: { readonly until: number; readonly pool: Pool },
): Promise<boolean> {
  if ((modifiedAt ?? Infinity) <= until) return true;
  if (modifiedAt !== undefined) {
    const versions = await undefinedIf("not_found", pool.versions(name));
    return versions?.items.some((one) => one.writtenAt <= until && one.replacedAt > until) === true;
  }
  const read = (after: string | undefined) =>
    pool.list({ prefix: name, after, limit: after === undefined ? 1 : 1_000, counted: false });
  for await (const { items } of allPages(read)) {
    for (const file of items) if (await existedAt(file, { until, pool })) return true;
  }
  return false;
}

/** The rows that the pages of a search list. */
async function resultsBelow(
  prefix: string,
  { search, pool }: { readonly search: string; readonly pool: Pool },
): Promise<Row[]> {
  const words = wordsIn(search).map(parseWildcards);
  const folders = await pool.findFolders([prefix], { words, limit: pageRows });
  const rows: Row[] = folders.items.map((folder) => ({ name: folder.prefix }));
  const read = (after: string | undefined) =>
    pool.list({ prefix, words, after, limit: 1_000, counted: false });
  for await (const { items } of allPages(read)) {
    assertSelectable(rows.push(...items.filter(({ name }) => !isFolder(name))));
  }
  return rows;
}

/**
 * Search results may be inside each other. A folder covers the rows in it, so it cannot stay
 * selected if one of those was unticked. An unticked folder spares them all, on every page.
 */
function outermost(rows: readonly string[], { except }: { except: readonly string[] }): string[] {
  const [spared, aboveSpared] = [new Set(except), new Set(except.flatMap(foldersOf))];
  const left = rows.filter((row) =>
    !aboveSpared.has(row) && ![row, ...foldersOf(row)].some((one) => spared.has(one))
  );
  const picked = new Set(left);
  return left.filter((row) => !foldersOf(row).some((one) => one !== row && picked.has(one)));
}

function assertSelectable(count: number): void {
  if (count <= selectedMax) return;
  const text = `Cannot select more than ${counted(selectedMax, "item")}: select their folder`;
  throw new SkyringError("too_large", text);
}
