// Lists of all versions below a prefix, from this node's catalog and from the pages that it names.

import { allPages } from "../../../shared/base/paging.ts";
import { requireWhole } from "./pool_reads.ts";
import { decodeEntry, historyOf } from "../../../shared/files/file_entry.ts";
import { idOf } from "../../../shared/files/file_history.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { isOwnName, ownFolder } from "../../../shared/names/own_names.ts";
import { afterPrefix } from "../../../shared/names/prefix_bounds.ts";
import { freshPage } from "../names/fresh_page.ts";
import { type FilePorts, Histories } from "./history_changes.ts";
import type { Viewer } from "./read_results.ts";
import type { KeptVersions, VersionInfo, VersionList, VersionQuery } from "./version_queries.ts";
import { versionInfoOf } from "./version_changes.ts";
import { seesHistory, seesKept } from "../../../shared/files/kept_sight.ts";

type Item = VersionList["items"][number];

const namesAtOnce = 64;
const versionsAtOnce = 1_000;

/** The lists of versions. */
export function createVersionLists(ports: FilePorts): Pick<KeptVersions, "list"> {
  return {
    async list(query) {
      await ports.assertReadable();
      const { prefix, after, fresh = false, limit } = query;
      const scope = { kind: "file", prefix, after: after?.name, fresh } as const;
      const { items, cursor, stale } = await freshPage(ports, scope, async () => {
        const items: Item[] = [];
        for await (const item of limit === 0 ? [] : itemsOf(ports, query)) {
          if (items.push(item) > limit) break;
        }
        const last = items.length > limit ? items[limit - 1] : undefined;
        const cursor = last?.kind === "version"
          ? { name: last.version.name, versionId: last.version.versionId }
          : last && { name: last.prefix };
        return { items: items.slice(0, limit), cursor, next: cursor?.name ?? null };
      });
      return { items, next: cursor ?? null, stale };
    },
  };
}

/** All versions below a prefix, page by page. @throws {SkyringError} no_quorum, as list() */
export async function* versionPages(
  kept: Pick<KeptVersions, "list">,
  { fresh = false, after, ...query }: Pick<VersionQuery, "prefix" | "fresh" | "isExact" | "after">,
): AsyncGenerator<readonly VersionInfo[]> {
  const read = (after: VersionQuery["after"]) =>
    kept.list({ ...query, after, limit: versionsAtOnce, fresh: fresh && !after });
  for await (const page of allPages(read, { after })) {
    requireWhole(page);
    yield page.items.flatMap((item) => item.kind === "version" ? [item.version] : []);
  }
}

async function* itemsOf(
  { catalog, histories }: FilePorts,
  { prefix, delimiter = "", after: cursor, isExact = false, mayRead }: VersionQuery,
): AsyncGenerator<Item> {
  const commonOf = (name: string) => {
    const at = delimiter === "" ? -1 : name.indexOf(delimiter, prefix.length);
    return at < 0 || !name.startsWith(prefix) ? undefined : name.slice(0, at + delimiter.length);
  };
  const endOf = (name: string) => {
    const common = commonOf(name);
    return common === undefined ? name : afterPrefix(common);
  };
  const isInside = cursor?.versionId !== undefined && cursor.name.startsWith(prefix) &&
    commonOf(cursor.name) === undefined;
  const begun = isInside ? catalog.getAny({ kind: "file", name: cursor.name }) : undefined;
  if (begun !== undefined) {
    yield* versionsOf(begun, { histories, mayRead, after: cursor?.versionId });
  }
  let after = cursor && endOf(cursor.name);
  for (let [isMore, limit] = [true, namesAtOnce]; isMore;) {
    const entries = await catalog.whenCached(() =>
      catalog.withVersions("file", { prefix, after, limit, hidden: ownFolder })
    );
    isMore = entries.length === limit;
    // A subfolder is listed as a single row, so reading more than one of its files is wasted work.
    // If this batch ended inside a subfolder, restart with a batch size of one.
    const endsInSubfolder = commonOf(entries.at(-1)?.key.name ?? "") !== undefined;
    limit = endsInSubfolder ? 1 : Math.min(namesAtOnce, 2 * limit);
    for (const entry of entries) {
      const { name } = entry.key;
      if (isExact && name !== prefix) return;
      if (after === endOf(name)) continue;
      // A hidden file must not reveal its folder.
      const isHidden = mayRead && !seesHistory({ name, entry: decodeEntry(entry.value), mayRead });
      after = isHidden ? name : endOf(name);
      if (isHidden) continue;
      const common = commonOf(name);
      if (common === undefined) yield* versionsOf(entry, { histories, mayRead, after: undefined });
      else if (!isOwnName(common)) yield { kind: "prefix", prefix: common };
    }
  }
}

/** The versions of one name after an id. If that one is gone, all of them: none may be missed. */
async function* versionsOf(
  entry: CatalogEntry,
  { histories, after, mayRead }: Viewer & {
    readonly histories: Histories;
    readonly after: string | undefined;
  },
): AsyncGenerator<Item> {
  const { key: { name }, value } = entry;
  if (isOwnName(name)) return;
  // After two pools have met, a version may be both in the record and in a page.
  const seen = new Set<string>();
  let replacedAt: number | undefined;
  const sight = { name, entry: decodeEntry(value), mayRead };
  for (const item of historyOf(sight.entry)) {
    for (const version of item.kind === "page" ? await histories.versionsOf(item) : [item]) {
      if (seen.has(idOf(version))) continue;
      const isDue = after === undefined || seen.has(after);
      if (isDue && seesKept(version, { ...sight, nextAt: replacedAt })) {
        const info = versionInfoOf(name, { version, isLatest: seen.size === 0 });
        yield { kind: "version", version: { ...info, replacedAt } };
      }
      seen.add(idOf(version));
      replacedAt = version.writtenAt;
    }
  }
  if (after !== undefined && !seen.has(after)) {
    yield* versionsOf(entry, { histories, mayRead, after: undefined });
  }
}
