// What becomes of the history of a name (file_entry.ts) when versions come and go. Order is the
// place in the list, never a time. No change needs new blocks: a page that must change is unfolded
// into the record. So versions can be deleted in a full pool.

import { labelsOfContent } from "./file_labels.ts";
import {
  encodeList,
  type HistoryItem,
  type OpenPage,
  type Version,
  type VersionPage,
} from "./kept_list.ts";

/** The id of the version that has none. */
export const nullVersion = "null";

/** A record is folded when it lists more versions than this, or their fields have more bytes. */
const listedMax = 20;
const listedBytesMax = 16 * 1024;
/** The newest stay in the record, since they are asked for most. */
const listedLeast = 2;
/** An unfolded page must fit a record several times. */
const pageVersionsMax = 100;
const pageBytesMax = 96 * 1024;

/** A version, and a history that lists it outside of pages. */
export interface Found {
  readonly version: Version;
  readonly history: readonly HistoryItem[];
  readonly at: number;
}

/** Items in a row, and the versions of each page that is to replace them. */
export interface Fold {
  readonly items: readonly HistoryItem[];
  readonly pages: readonly (readonly Version[])[];
}

/** The id by which clients know a version. */
export function idOf({ versionId }: Pick<Version, "versionId">): string {
  return versionId ?? nullVersion;
}

/** Finds a version by its id. */
export function findVersion(
  history: readonly HistoryItem[],
  { id, open }: { readonly id: string; readonly open: OpenPage },
): Found | undefined {
  for (const [place, item] of history.entries()) {
    if (item.kind === "page" && id === nullVersion && !item.hasNull) continue;
    const versions = item.kind === "page" ? open(item) : [item];
    const inside = versions.findIndex((version) => idOf(version) === id);
    const version = versions[inside];
    if (version === undefined) continue;
    return { version, history: history.toSpliced(place, 1, ...versions), at: place + inside };
  }
  return undefined;
}

/** What stays below a new version, and the one with the same id that it replaces. */
export function makeRoomFor(
  history: readonly HistoryItem[],
  { id, open, isImported }: {
    readonly id: string;
    readonly open: OpenPage;
    /** Whether an import chose the id. Then it could hide a locked version in a page. */
    readonly isImported?: boolean | undefined;
  },
): { readonly kept: readonly HistoryItem[]; readonly replaced: Found | undefined } {
  // Other ids are new, unless a request was repeated a moment later.
  const mayBeOld = id === nullVersion || isImported === true;
  const found = findVersion(history, { id, open: mayBeOld ? open : () => [] });
  const rest = found?.history.toSpliced(found.at, 1) ?? history;
  const kept = rest.map((item, at) =>
    at === 0 && item.kind === "file" ? { ...item, ...labelsOfContent(item) } : item
  );
  return { kept, replaced: found };
}

/** The history without a version. The next one is the present, if it was the newest. */
export function withoutVersion({ history, at }: Found, open: OpenPage): readonly HistoryItem[] {
  const rest = history.toSpliced(at, 1);
  const [top, ...older] = rest;
  return top?.kind === "page" ? [...open(top), ...older] : rest;
}

/** Which kept versions should go into pages now; none while the record is small. */
export function foldsOf(kept: readonly HistoryItem[], open: OpenPage): readonly Fold[] {
  const listed = kept.filter((item) => item.kind !== "page");
  if (listed.length <= listedMax && encodeList(listed).length <= listedBytesMax) return [];
  const folds: Fold[] = [];
  let run: Version[] = [];
  const end = (next?: VersionPage) => {
    if (run.length === 0) return;
    const hasRoom = next !== undefined && next.count + run.length <= pageVersionsMax &&
      next.list.size + encodeList(run).length <= pageBytesMax;
    folds.push(
      hasRoom
        ? { items: [...run, next], pages: [[...run, ...open(next)]] }
        : { items: run, pages: inPages(run) },
    );
    run = [];
  };
  for (const item of kept.slice(listedLeast)) {
    if (item.kind === "page") end(item);
    else run.push(item);
  }
  end();
  return folds;
}

/** The list with pages in the place of some items; unchanged if one of those has changed since. */
export function folded(
  kept: readonly HistoryItem[],
  { items, pages }: {
    readonly items: readonly HistoryItem[];
    readonly pages: readonly VersionPage[];
  },
): readonly HistoryItem[] {
  const isSame = (one: HistoryItem | undefined, other: HistoryItem | undefined) =>
    one !== undefined && other !== undefined &&
    encodeList([one]).join() === encodeList([other]).join();
  // The first item stays, since it may be the marker that makes the name a deleted one.
  const start = kept.findIndex((item, at) => at > 0 && isSame(item, items[0]));
  const isThere = start > 0 && items.every((item, at) => isSame(item, kept[start + at]));
  return isThere ? kept.toSpliced(start, items.length, ...pages) : kept;
}

function inPages(versions: readonly Version[]): Version[][] {
  const pages: Version[][] = [];
  let bytes = 0;
  for (const version of versions) {
    const [page, size] = [pages.at(-1), encodeList([version]).length];
    const fits = page !== undefined && page.length < pageVersionsMax &&
      bytes + size <= pageBytesMax;
    if (fits) page.push(version);
    else pages.push([version]);
    bytes = fits ? bytes + size : size;
  }
  return pages;
}
