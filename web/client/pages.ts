// Lists of the API come in pages. The cursor of the next one is opaque.

import { SkyringError } from "../../shared/base/errors.ts";
import { allPages } from "../../shared/base/paging.ts";
import type { Ask, Connection } from "./connection.ts";

/** How many items each request asks for. */
export const pageSize = 1_000;

/** One page: its items, not checked yet, and the headers of the answer. */
export interface Page {
  readonly items: readonly unknown[];
  readonly headers: Headers;
  /** In a list of one level. */
  readonly folders?: unknown;
  /** In a list of an earlier time: the names that it cannot tell. */
  readonly unknown?: unknown;
  readonly withheld?: unknown;
}

/** All pages of the list at `path`. @throws {SkyringError} as the connection, or bad_message */
export async function* pagesOf(
  connection: Connection,
  path: string,
  call: Ask,
): AsyncGenerator<Page> {
  const [, route, given] = /^([^?]*)(.*)$/s.exec(path) ?? [];
  const asked = Object.fromEntries(new URLSearchParams(given));
  yield* allPages(async (cursor: string | undefined) => {
    const search = new URLSearchParams({ limit: String(pageSize), ...asked });
    if (cursor !== undefined) search.set("cursor", cursor);
    const { value, headers } = await connection.askJson("GET", `${route}?${search}`, call);
    const { items, next, folders, unknown, withheld } = value;
    if (!Array.isArray(items)) {
      throw new SkyringError("bad_message", "Cannot read the response: it is not a list");
    }
    const following = typeof next === "string" ? next : null;
    return { items, headers, folders, unknown, withheld, next: following };
  });
}
