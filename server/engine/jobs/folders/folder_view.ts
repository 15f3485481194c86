// What a caller may know about a folder: its size, its attachments, and where it was moved.

import type { FolderView } from "../../../../shared/api/folder_answers.ts";
import { assert } from "../../../../shared/base/assert.ts";
import { isSkyringError, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { folderOf, topOf } from "../../../../shared/base/paths.ts";
import {
  attachedWithin,
  type Attachment,
  isKnownTo,
  mayEnd,
  opensFolder,
} from "../../../../shared/jobs/folders/attachment.ts";
import { settingAttachments } from "../../../../shared/jobs/folders/folder_settings.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { may, sees } from "../../../../shared/access/people/rights.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { JobRecords } from "../bulk/job_records.ts";
import { sign } from "../../access/auth/signing.ts";
import { linkLists, linkNamesMax } from "../../access/links/link_records.ts";
import { readLinkList } from "../../access/links/open_link.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { type AccessEntry, type AccessPorts, listAccess, withAccessStates } from "./access_list.ts";
import { attachmentsOf, type FolderPorts } from "./attachments.ts";
import { otherNamesOf, presentName } from "./rename_records.ts";
import type { FolderLinks } from "./folder_links.ts";
import { isPausedByDeletion } from "../../../../shared/access/people/pause_reasons.ts";
import { mayShareAgain } from "../../../../shared/jobs/folders/access_pause.ts";
import { describeFrozen } from "../../files/frozen_folders.ts";

/** Here, `attached` has the whole list. The API moves what a deletion has paused to `paused`. */
interface KnownAccess extends Pick<FolderView, "attached" | "hasHidden" | "hiddenAccess"> {
  readonly mayEndSome: boolean;
  /** What a deletion has paused on exactly this folder. */
  readonly paused: {
    readonly items: FolderView["attached"];
    readonly mayResume: boolean;
    readonly mayRevoke: boolean;
  };
}

/** A list of files must appear even if the nodes that store the lists of links are offline. */
const listsMsMax = 2_000;
const listsAtOnce = 8;

/** What the API and the pages show of listAccess(), and what the caller may do with it. */
export async function knownAttachments(
  ports: AccessPorts,
  folder: string,
  options: { readonly linksMax?: number } = {},
): Promise<KnownAccess> {
  const { caller } = ports;
  const { membersShare } = await ports.accounts.directory();
  const { entries, hidden: all } = await listAccess(ports, folder, options);
  // A caller who can rename or delete the folder must learn that other people have access.
  const hidden = may(caller, "write", folder) ? all : [];
  const lasting = attachedWithin(entries, folder).filter((item) => !isPausedByDeletion(item));
  const pausedHere = entries.filter((item) => isPausedByDeletion(item) && item.folder === folder);
  return {
    attached: entries.map(attachmentRow),
    hasHidden: hidden.length > 0,
    ...hidden.length > 0 && { hiddenAccess: digestOfAccess(ports, hidden) },
    mayEndSome: may(caller, "write", folder) &&
      [...lasting, ...hidden].some((item) => item.kind !== "file-link" && mayEnd(caller, item)),
    paused: {
      items: pausedHere.map(attachmentRow),
      mayResume: pausedHere.some((item) => mayShareAgain(caller, { item, membersShare })),
      mayRevoke: pausedHere.some((item) => mayEnd(caller, item)),
    },
  };
}

/** Hashes who can open a folder. The key keeps callers from confirming a guessed user name. */
function digestOfAccess(ports: FolderPorts, items: readonly Attachment[]): string {
  const [poolKey] = ports.accessKeys();
  assert(poolKey !== undefined, "a pool has a signing key");
  const access = items.filter(opensFolder).map(({ kind, id, folder }) => [kind, id, folder]).sort();
  return sign(`skyring hidden access\n${JSON.stringify(access)}`, poolKey);
}

/** The access that the caller may know, for a list with these subfolders and files. */
export async function attachmentsOfRows(
  ports: AccessPorts,
  { folder, folders, files }: {
    readonly folder: string;
    readonly folders: readonly string[];
    readonly files: readonly string[];
  },
): Promise<AccessEntry[]> {
  const isShown = (link: Attachment): boolean =>
    link.folder.startsWith(folder) && isKnownTo(ports.caller, link);
  function* selectLinks(links: FolderLinks): Generator<Attachment> {
    for (const name of [folder, ...folders, ...files]) yield* links.to(name);
    // One link per subfolder is enough: the listing only shows whether a subfolder has any links.
    for (const name of folders) yield* links.into(name).filter(isShown).take(1);
    const parents = files.map(folderOf);
    for (const parent of new Set([folder, ...parents])) yield* links.truncated(parent);
  }
  const all = await attachmentsOf(ports, { folder, isSure: false, subtrees: folders, selectLinks });
  // Each top-level folder is a bucket with its own settings. Concurrent reads share one round trip
  // to the database thread.
  const settingsOf = async (bucket: string) => {
    const record = await ports.own.peek(bucketRecords, bucket, { tolerate: true });
    return settingAttachments(record?.value ?? {}, bucket);
  };
  if (folder === "") all.push(...(await Promise.all(folders.map(topOf).map(settingsOf))).flat());
  // A link that follows a deleted file does not share a new file of the same name.
  const isOfOtherFile = await Promise.all(
    all.map(async ({ fileId, picks: [name = ""] = [] }) =>
      fileId !== undefined && files.includes(name) && may(ports.caller, "read", name) &&
      (await ports.pool.peek(name))?.id !== fileId
    ),
  );
  const shown = all.filter((item, at) => isKnownTo(ports.caller, item) && !isOfOtherFile[at]);
  const known = await withAccessStates(ports, shown);
  const partial = known.filter(({ picks = [], folder: base }) =>
    picks.length >= linkNamesMax && (base === folder || files.some((name) => name.startsWith(base)))
  );
  const linked = await readLinkedNames(ports, partial);
  return known.map((item) => {
    const names = linked.get(item);
    return names ? { ...item, picks: [...item.picks ?? [], ...names] } : item;
  });
}

/** The names of all files of some links. A list that cannot be read in time is left out. */
async function readLinkedNames(
  { own }: FolderPorts,
  links: readonly Attachment[],
): Promise<Map<Attachment, string[]>> {
  const linked = new Map<Attachment, string[]>();
  const stop = new AbortController();
  const reading = forEachConcurrent(links, listsAtOnce, async (link) => {
    if (stop.signal.aborted) return;
    const list = own.files.open(linkLists.folder + link.id, { stale: true }).then((file) =>
      readLinkList(file, stop.signal)
    );
    const files = await undefinedIf(isSkyringError, list);
    if (files !== undefined) linked.set(link, files.map(({ name }) => link.folder + name));
  });
  await within(reading, listsMsMax).finally(() => stop.abort());
  return linked;
}

/** An attachment as the API shows it: without the members of its group. */
export function attachmentRow(
  { kind, folder, id, text, access, isShared, isKept, pausedBy, users: [user] = [] }: AccessEntry,
): FolderView["attached"][number] {
  const holder = (kind !== "group-right" || isKept) && user !== undefined && { user };
  return {
    kind,
    folder,
    id,
    text,
    ...holder,
    ...access && { access },
    ...isShared && { isShared },
    ...pausedBy && { pausedBy },
  };
}

/**
 * A folder with its attachments. A name without files is a folder while something is attached.
 * @throws {SkyringError} forbidden, not_found
 */
export async function viewFolder(ports: AccessPorts, folder: string): Promise<FolderView> {
  const { pool, caller } = ports;
  if (!sees(caller, folder)) assertMay(caller, "read", folder);
  // This list also brings the records of attachments up to date.
  const { items } = await pool.entries({ prefix: folder, limit: 1, fresh: true });
  const { attached: entries, mayEndSome: _mayEndSome, paused: _paused, ...known } =
    await knownAttachments(ports, folder);
  const paused = entries.filter(isPausedByDeletion);
  const attachedCount = attachedWithin(entries, folder).length;
  if (items.length + attachedCount === 0 && !known.hasHidden) {
    const text = `Cannot find folder ${folder}: it has no files`;
    throw new SkyringError("not_found", text, { data: { name: folder } });
  }
  const { files, bytes, isPartial } = await pool.totals(folder);
  const unfinishedRename = await findUnfinishedRename(ports, folder);
  const frozen = await describeFrozen(pool, folder);
  const size = { files, bytes, isWhole: !isPartial };
  return {
    name: folder,
    ...size,
    ...frozen && { frozen },
    ...known,
    attached: entries.filter((item) => !isPausedByDeletion(item)),
    ...paused.length > 0 && { paused },
    ...unfinishedRename && { unfinishedRename },
  };
}

/** The other name is private, so the caller learns of the rename only if they may read it. */
async function findUnfinishedRename(
  ports: FolderPorts,
  folder: string,
): Promise<FolderView["unfinishedRename"]> {
  const names = await undefinedIf("no_quorum", otherNamesOf(ports, folder));
  const other = names?.find((name) => may(ports.caller, "read", name.folder));
  if (other === undefined) return undefined;
  const [from, to] = other.isNew ? [folder, other.folder] : [other.folder, folder];
  const job = other.job === null
    ? undefined
    : await undefinedIf("no_quorum", new JobRecords(ports.own).get(other.job));
  return { from, to, ...job !== undefined && job.ended === undefined && { hasJob: true } };
}

/**
 * Whether the folder that had a name at a time was moved since. The caller must be able to read one
 * of the two names. @throws {SkyringError} forbidden
 */
export async function findMove(
  { own, caller }: FolderPorts,
  { folder, at }: { readonly folder: string; readonly at: number },
): Promise<{ readonly isMoved: boolean; readonly to: string | null }> {
  const to = await presentName(own, { folder, at });
  if (to !== folder && may(caller, "read", to)) return { isMoved: true, to };
  assertMay(caller, "read", folder);
  return { isMoved: to !== folder, to: null };
}
