// Only the readers of old data and the migrations may name a release before the previous one. All
// other code sees one shape of each record, and serves at most the previous release's nodes.

import type { Source, Violation } from "./source_tree.ts";

/** The files that convert tables or data folders in place, and so stay beside their subjects. */
export const migrations: ReadonlySet<string> = new Set([
  "server/apps/launch/image_ports.ts",
  "server/engine/blocks/store/block_index.ts",
  "server/engine/blocks/store/old_sums.ts",
  "server/engine/cluster/consensus/tombstone_task.ts",
  "server/engine/names/index/index_tables.ts",
  "server/engine/upkeep/replication/references/root_prefixes.ts",
  "server/sync/state_migrations.ts",
]);

/** It omits IP addresses, and versions that follow a package's name with an `@`. */
const releaseNumber = /(?<![\w.@])0\.[1-9]\d*\.\d+(?!\.?\d)/g;

/** Mentions of releases before `previous`, and listed migrations that mention none. */
export function oldReleases(
  sources: readonly Source[],
  { previous, allowed }: { readonly previous: string; readonly allowed: ReadonlySet<string> },
): Violation[] {
  const isOld = (release: string) => release.localeCompare(previous, "en", { numeric: true }) < 0;
  const mentions = sources.filter(({ path }) => !/^(tests|shared\/formats)\//.test(path))
    .flatMap(({ path, text }) =>
      text.split("\n").flatMap((words, index) =>
        (words.match(releaseNumber) ?? []).filter(isOld).map((release) => ({
          path,
          line: index + 1,
          message: `names release ${release}: convert its data in shared/formats/`,
        }))
      )
    );
  const stale = [...allowed.difference(new Set(mentions.map(({ path }) => path)))];
  return [
    ...mentions.filter(({ path }) => !allowed.has(path)),
    ...stale.map((path) => ({ path, line: 1, message: "is listed as a migration, but is none" })),
  ];
}
