// The one list of who has access to a folder, with the state of each entry. The dashboard, the API
// and the command line all show this list. attachments.ts finds the entries, and link_states.ts
// judges links, as it does for the list of links.

import type { PauseState } from "../../../../shared/access/people/pause_reasons.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { movedName } from "../../../../shared/base/paths.ts";
import {
  attachedWithin,
  type Attachment,
  isKnownTo,
} from "../../../../shared/jobs/folders/attachment.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { stateOfKey } from "../../access/auth/access_keys.ts";
import { type LinkPorts, linkRecords } from "../../access/links/link_records.ts";
import { stateOfLink } from "../../access/links/link_states.ts";
import { isSuspended } from "../../access/people/directory.ts";
import { reasonOfPause } from "../../access/people/pause_states.ts";
import { attachmentsOf, type FolderPorts, keyPortsFor, pausedAttachments } from "./attachments.ts";
import type { FolderLinks } from "./folder_links.ts";
import { findSplit } from "./split_folders.ts";

/** What the list needs besides a node's records. */
export interface AccessPorts extends FolderPorts {
  readonly linkPorts: LinkPorts;
}

/** A permission, key, link or setting, with its state. */
export type AccessEntry = Attachment & PauseState;

/** The entries on a folder, below it and above it. */
export interface AccessList {
  /** Those that the caller may know. Those that a deletion has paused come last. */
  readonly entries: readonly AccessEntry[];
  /** The others within the folder, except those that a deletion has paused. */
  readonly hidden: readonly Attachment[];
}

const statesAtOnce = 16;

/** Reads the list from this node's catalog, with at most `linksMax` links inside the folder. */
export async function listAccess(
  ports: AccessPorts,
  folder: string,
  { linksMax = Infinity }: { readonly linksMax?: number } = {},
): Promise<AccessList> {
  const { caller, own } = ports;
  const isKnown = (item: Attachment): boolean => isKnownTo(caller, item);
  function* selectLinks(links: FolderLinks): Generator<Attachment> {
    let known = 0;
    for (const link of links.shownWithin(folder)) {
      if (isKnown(link) && ++known > linksMax) return;
      yield link;
    }
  }
  const all = await attachmentsOf(ports, { folder, isSure: false, selectLinks });
  all.push(...await linksOfOldName(ports, folder));
  const entries = await withAccessStates(ports, all.filter(isKnown));
  const paused = (await pausedAttachments(ports, folder)).filter(isKnown);
  for (const items of Map.groupBy(paused, ({ folder, pause }) => folder + pause.at).values()) {
    const [first] = items;
    if (first === undefined) continue;
    const mayRead = may(caller, "read", first.folder);
    const pausedBy = await reasonOfPause(own, { ...first, mayRead });
    for (const item of items) entries.push({ ...item, pausedBy });
  }
  return { entries, hidden: attachedWithin(all, folder).filter((item) => !isKnown(item)) };
}

/** Adds the states to items that no deletion has paused, and omits links that can never work. */
export async function withAccessStates(
  ports: AccessPorts,
  items: readonly Attachment[],
): Promise<AccessEntry[]> {
  const { own, accounts, linkPorts } = ports;
  const directory = await accounts.directory();
  const revoked = linkPorts.pausedByRevocation();
  const stateOf = async ({ kind, id, users = [] }: Attachment): Promise<PauseState | undefined> => {
    if (kind === "link" || kind === "file-link") {
      const record = await own.peek(linkRecords, id, { tolerate: true });
      const hasPassword = record?.value.password !== undefined;
      return record && await stateOfLink(linkPorts, { ...record.value, id, hasPassword }, revoked);
    }
    if (kind === "derived-key" || kind === "stored-key") {
      return await stateOfKey(keyPortsFor(ports), id);
    }
    if (kind !== "own-folder" && kind !== "user-right" && kind !== "user-key") return {};
    const key = kind === "user-key" ? id : undefined;
    if (isSuspended(directory, { name: users[0] ?? "", key })) return { pausedBy: "suspended" };
    return directory.keys.get(key ?? "")?.key.isPaused ? { pausedBy: "secret-replaced" } : {};
  };
  const states = new Map<Attachment, PauseState | undefined>();
  await forEachConcurrent(items, statesAtOnce, async (item) => {
    states.set(item, await stateOf(item));
  });
  return items.flatMap((item) => states.get(item) ? [{ ...item, ...states.get(item) }] : []);
}

/** The folder links that already open the new name of an unfinished rename, under that name. */
async function linksOfOldName(ports: FolderPorts, folder: string): Promise<Attachment[]> {
  const split = await findSplit(ports.own, folder);
  if (split?.targetHeld !== "nothing" || folder.startsWith(split.from)) return [];
  const selectLinks = (links: FolderLinks) => links.toFoldersWithin(split.other);
  const all = await attachmentsOf(ports, { folder: split.other, isSure: false, selectLinks });
  return attachedWithin(all, split.from).filter(({ kind }) => kind === "link")
    .map((link) => ({ ...link, folder: movedName(link.folder, split) }));
}
