// A user's syncing computers, and the shares and uploads that are new to them.

import type * as v from "valibot";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import type { RecentChange } from "../../../shared/names/recent_changes.ts";
import { visitorName } from "../../../shared/people/account_forms.ts";
import { type Caller, owns } from "../../../shared/people/rights.ts";
import type { ReceivedSync } from "../../../shared/people/sync_report.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { activityRecords } from "./account_records.ts";

type Activity = v.InferOutput<typeof activityRecords.shape>;

interface ActivityPorts {
  readonly own: OwnRecords;
  readonly caller: Caller;
}

/** With names of the greatest length, these take about half of a record. */
const syncsMax = 40;

/** The caller's record as this node has it. It is empty for a caller who is not a user. */
export async function readActivity({ own, caller: { id } }: ActivityPorts): Promise<Activity> {
  return (id === undefined ? undefined : await own.peek(activityRecords, id))?.value ?? {};
}

async function changeActivity(
  { own, caller: { id } }: ActivityPorts,
  edit: (activity: Activity) => Activity,
): Promise<void> {
  if (id === undefined) return;
  await own.change(activityRecords, { id, edit: (old = {}) => ({ ...old, ...edit(old) }) });
}

/** Replaces the last report of a sync, or removes it. @throws as OwnRecords.change() */
export function setSyncReport(
  ports: ActivityPorts,
  { id, report }: { readonly id: string; readonly report: ReceivedSync | undefined },
): Promise<void> {
  return changeActivity(ports, ({ syncs = [] }) => ({
    syncs: [...report ? [report] : [], ...syncs.filter((one) => one.id !== id)].slice(0, syncsMax),
  }));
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
  const seenShares = sharedFolders(ports.caller).map(shortHash);
  if (seenShares.join() === ((await readActivity(ports)).seenShares ?? []).join()) return;
  await changeActivity(ports, () => ({ seenShares }));
}

/** The uploads through links, among some changes, that the caller has not seen listed yet. */
export async function unseenUploads(
  ports: ActivityPorts,
  changes: readonly RecentChange[],
): Promise<RecentChange[]> {
  const { seenUploadsAt = 0 } = await readActivity(ports);
  return changes.filter(({ by, at }) => by === visitorName && at > seenUploadsAt);
}

/** Records that the caller has seen these changes. @throws as OwnRecords.change() */
export async function markUploadsSeen(
  ports: ActivityPorts,
  changes: readonly RecentChange[],
): Promise<void> {
  const times = (await unseenUploads(ports, changes)).map(({ at }) => at);
  if (times.length > 0) await changeActivity(ports, () => ({ seenUploadsAt: Math.max(...times) }));
}

function shortHash(folder: string): string {
  return toHex(sha256Text(folder)).slice(0, 10);
}
