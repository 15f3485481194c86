// Reads a list page by page, and guarantees that the reading ends.

import { SkyringError } from "./errors.ts";

/** A page of a list. Its cursor is null or absent on the last page. */
export interface CursorPage<Cursor> {
  readonly next?: Cursor | null | undefined;
}

/** Where to begin, and when to give up. */
export interface Paging<Cursor> {
  readonly after?: Cursor | undefined;
  /** Ends the reading between two pages, such as when the client has left. */
  readonly signal?: { throwIfAborted(): void } | undefined;
}

/**
 * All pages of a list. Cursors are compared by their JSON. A cycle of any length is found without
 * remembering all cursors. Source: Brent, BIT 20 (1980), section 2
 * @throws the signal's reason; {SkyringError} bad_message if the list returns to an earlier cursor
 */
export async function* allPages<Cursor, Page extends CursorPage<Cursor>>(
  read: (after: Cursor | undefined) => Promise<Page>,
  { after, signal }: Paging<Cursor> = {},
): AsyncGenerator<Page> {
  let landmark = JSON.stringify(after);
  for (let count = 1;; count++) {
    signal?.throwIfAborted();
    const page = await read(after);
    const next = page.next ?? undefined;
    const cursor = JSON.stringify(next);
    if (next !== undefined && (cursor === landmark || cursor === JSON.stringify(after))) {
      throw new SkyringError("bad_message", "Cannot finish a list: its pages repeat");
    }
    yield page;
    if (next === undefined) return;
    if (Number.isInteger(Math.log2(count))) landmark = cursor;
    after = next;
  }
}
