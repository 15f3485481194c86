// Describes the pool-wide settings, for the command line and the dashboard.

import type { PoolSetting } from "../api/setting_answers.ts";

/** What each setting controls. */
export const settingHelp: Readonly<Record<string, string>> = {
  "keep-versions": "How long overwritten and deleted files are kept",
  "versions-share": "The most space that earlier versions and the trash may use",
  replicas: "Copies of new files that have no storage policy",
  grace: "Time until a failed node is removed and its copies are recreated",
  away: "Time until a cleanly stopped node is removed",
};

const sources = {
  pool: "set for the pool",
  node: "this node's own setting or default",
  merge: "from a merged pool or a backup",
} as const;

/** Says where a value comes from, and which nodes use another one. */
export function describeSource({ source, differing }: PoolSetting): string {
  return [sources[source], ...differing.map(({ node, value }) => `${node} uses ${value}`)].join(
    "; ",
  );
}
