// Which part of the manual the "Help" link of each page opens.

import type { PageName } from "./menu.ts";

/** The URL of the manual's contents. Each file of the manual is below it, at its source path. */
export const helpPath = "/ui/help";
/** Precedes the ID of each heading, which could otherwise collide with an ID of the frame. */
export const headingPrefix = "help-";

/** The topic of each page of the menu: a file in docs/, and optionally one of its headings. */
export const pageTopics: Readonly<Record<PageName, string>> = {
  overview: "operating.md#check-the-pools-status",
  files: "dashboard.md#files",
  shared: "people.md#share-with-a-colleague",
  recent: "dashboard.md#recent-changes",
  links: "links.md",
  space: "dashboard.md#space",
  buckets: "buckets.md",
  sets: "http.md#file-sets",
  keys: "http.md#key-value-store",
  nodes: "operating.md",
  wanted: "operating.md#when-a-node-fails",
  maintenance: "operating.md#check-and-repair",
  ring: "glossary.md",
  peers: "problems.md#workers",
  people: "people.md",
  computers: "dashboard.md#computers",
  audit: "people.md#audit-log",
  activity: "dashboard.md#activity",
  settings: "operating.md#pool-settings",
  network: "network.md",
  policies: "erasure-coding.md",
  backup: "backup.md",
  tab: "browser-peers.md",
  account: "keys.md",
  devices: "dashboard.md#connect-a-device",
};

/** The pages whose topic differs from that of their menu entry, by URL path. */
export const pathTopics: Readonly<Record<string, string>> = {
  "/api/docs": "http.md",
  "/ui/access": "s3.md",
  "/ui/edge": "gateway.md#edge-nodes",
  "/ui/edit": "dashboard.md#text-audio-and-video",
  "/ui/freeze": "data-sets.md#freeze",
  "/ui/job": "folders.md#background-jobs",
  "/ui/node": "operating.md#remove-stop-or-resize-a-node",
  "/ui/node/add": "several-machines.md#add-a-machine",
  "/ui/node/disk": "disks.md#add-a-disk",
  "/ui/node/log": "monitoring.md#logs",
  "/ui/node/restart": "operating.md#restart-nodes",
  "/ui/node/settings": "settings.md",
  "/ui/past": "undo.md#restore-a-folder-as-it-was",
  "/ui/records": "disasters.md#a-record-is-unreadable",
  "/ui/revocation": "lost-machine.md#afterwards",
  "/ui/revoke": "lost-machine.md",
  "/ui/sharing": "people.md#share-with-a-colleague",
  "/ui/trash": "files.md#trash",
  "/ui/undo": "undo.md",
  "/ui/versions": "buckets.md#keep-every-version",
  "/ui/voters/plan": "several-machines.md#voters",
};

/** The target of "Help" on the page at `here`. A page without a topic gets the contents. */
export function helpHref(here: string, page: PageName | null): string {
  const topic = pathTopics[here.replace(/\?.*/s, "")] ?? (page && pageTopics[page]);
  return topic ? `${helpPath}/docs/${topic.replace("#", `#${headingPrefix}`)}` : helpPath;
}
