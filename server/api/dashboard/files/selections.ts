// The selection of an order, and the list to which the order returns.

import { Buffer } from "node:buffer";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { httpHeaderBytesMax, MiB } from "../../../../shared/base/limits.ts";
import { folderOf } from "../../../../shared/base/name.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { listHref } from "../../../../web/pages/files/file_list.tsx";
import type { ActionResult } from "../../../../web/pages/files/list_forms.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { entryPages } from "../../../engine/files/pool_reads.ts";
import { pageAddressOf } from "../../app/form_stamps.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";

/** The fields of a selection. `all` stands for everything directly below a prefix. */
export interface Selection {
  readonly pick: readonly string[];
  readonly all?: string | undefined;
}

/** What an order has done. */
export interface OrderDone {
  readonly next?: string | undefined;
  readonly result?: ActionResult;
}

/** The maximum number of selected items, limited because a job stores every selected name. */
const selectedMax = 50_000;
/** A request has its own address and that of the page before it, and its cookies. */
const packedCharactersMax = Math.floor(httpHeaderBytesMax / 3);
const namesShape = v.pipe(v.string(), v.parseJson(), v.array(v.string()));

/** The selected names. @throws {SkyringError} bad_request if there are none; too_large */
export async function picksOf({ pick, all }: Selection, pool: Pool): Promise<string[]> {
  const picks = all === undefined ? [...new Set(pick)] : await namesBelow(all, pool);
  if (picks.length > 0 && !picks.includes("") && !picks.includes("/")) return picks;
  throw new SkyringError("bad_request", "No file is selected");
}

/** The parameter by which an address names a selection. @throws {SkyringError} too_large */
export function selectionParameter({ pick, all }: Selection): Record<string, string> {
  if (all !== undefined) return { all };
  if (pick.length === 1) return { pick: pick[0] ?? "" };
  const picks = deflateRawSync(JSON.stringify(pick)).toString("base64url");
  if (picks.length <= packedCharactersMax) return { picks };
  const text = `Cannot select these ${counted(pick.length, "item")} at once: their names are ` +
    "too long. Select fewer, or use “Select all”";
  throw new SkyringError("too_large", text);
}

/** The selection in an address. @throws {SkyringError} bad_request */
export function selectionIn(query: URLSearchParams): Selection {
  const packed = query.get("picks");
  if (packed === null) return { pick: query.getAll("pick"), all: query.get("all") ?? undefined };
  try {
    const json = inflateRawSync(Buffer.from(packed, "base64url"), { maxOutputLength: MiB });
    return { pick: v.parse(namesShape, json.toString()) };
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

async function namesBelow(prefix: string, pool: Pool): Promise<string[]> {
  const picks: string[] = [];
  for await (const items of entryPages(pool, { prefix, delimiter: "/" })) {
    const names = items.map((item) => item.kind === "file" ? item.info.name : item.prefix);
    // Skip the listing's entry for the folder itself, so that only its contents are selected.
    if (picks.push(...names.filter((name) => name !== folderOf(prefix))) > selectedMax) {
      const text = `Cannot select more than ${counted(selectedMax, "item")}: select their folder`;
      throw new SkyringError("too_large", text);
    }
  }
  return picks;
}
