// Tracks which shared folders, and which uploads through links, a user has not seen yet.

import type * as v from "valibot";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import {
  changeKey,
  type RecentChange,
  type RecentQuery,
} from "../../../../shared/names/recent_changes.ts";
import { visitorName } from "../../../../shared/access/people/account_forms.ts";
import { type Caller, owns } from "../../../../shared/access/people/rights.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { activityRecords } from "./account_records.ts";

type Activity = v.InferOutput<typeof activityRecords.shape>;

interface ActivityPorts {
  readonly own: OwnRecords;
  readonly caller: Caller;
}

type RecordPorts = Pick<ActivityPorts, "own"> & { readonly caller: Pick<Caller, "id"> };

/** Selects the uploads through links. Detailed changes keep their keys as more files arrive. */
export const linkUploads: RecentQuery = { by: visitorName, isDetailed: true };

/** The caller's record as this node has it. It is empty for a caller who is not a user. */
export async function readActivity({ own, caller: { id } }: RecordPorts): Promise<Activity> {
  if (id === undefined) return {};
  return (await own.peek(activityRecords, id, { tolerate: true }))?.value ?? {};
}

async function changeActivity(
  { own, caller: { id } }: RecordPorts,
  edit: (activity: Activity) => Activity,
): Promise<void> {
  if (id === undefined) return;
  await own.change(activityRecords, { id, edit: (old = {}) => ({ ...old, ...edit(old) }) });
}

/** The folders that others have shared with the caller. */
export function sharedFolders(caller: Caller): string[] {
  const folders = caller.grants.map(({ folder }) => folder);
  // An inherited folder is not below "My files", so it is listed with these.
  return [...new Set(folders)].filter((folder) => !owns({ name: caller.name }, folder));
}

/** The shared folders that the caller has not seen listed yet. */
export async function unseenShares(ports: ActivityPorts): Promise<string[]> {
  const seen = new Set((await readActivity(ports)).seenShares);
  return sharedFolders(ports.caller).filter((folder) => !seen.has(shortHash(folder)));
}

/** Records that the caller has seen all their shared folders. @throws as OwnRecords.change() */
export async function markSharesSeen(ports: ActivityPorts): Promise<void> {
  // Ignore restricted keys. They see only some shared folders, so saving their list would make the
  // user's other shared folders appear as new again.
  if (ports.caller.isLimited) return;
  const seenShares = sharedFolders(ports.caller).map(shortHash);
  if (seenShares.join() === ((await readActivity(ports)).seenShares ?? []).join()) return;
  await changeActivity(ports, () => ({ seenShares }));
}

/** Counts the uploads through links, among some changes, that the caller has not seen listed. */
export async function countUnseenUploads(
  ports: ActivityPorts,
  changes: readonly RecentChange[],
): Promise<number> {
  const { seenUploadsAt = 0, seenUploads = {} } = await readActivity(ports);
  return changes.filter(isUpload).reduce((sum, change) => {
    const newer = change.latest.filter(({ at }) => at > seenUploadsAt).length;
    if (newer < change.latest.length) return sum + newer;
    // A change names only its last few files.
    const seen = seenUploads[shortHash(changeKey(change))] ?? 0;
    return sum + Math.max(newer, change.files - seen);
  }, 0);
}

/** Records that the caller has seen these changes. @throws as OwnRecords.change() */
export async function markUploadsSeen(
  ports: ActivityPorts,
  changes: readonly RecentChange[],
): Promise<void> {
  if (ports.caller.isLimited || await countUnseenUploads(ports, changes) === 0) return;
  const uploads = changes.filter(isUpload);
  await changeActivity(ports, () => ({
    seenUploadsAt: Math.max(...uploads.map(({ at }) => at)),
    seenUploads: Object.fromEntries(uploads.map((one) => [shortHash(changeKey(one)), one.files])),
  }));
}

function isUpload({ by }: RecentChange): boolean {
  return by === visitorName;
}

function shortHash(text: string): string {
  return toHex(sha256Text(text)).slice(0, 10);
}
