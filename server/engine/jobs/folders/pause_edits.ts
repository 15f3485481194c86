// Writes pauses into the records of links, permissions, keys and buckets. Each change can be
// repeated. It edits only items that still exist, so it never revives a revoked one.

import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { withPublicPause } from "../../../../shared/files/buckets/paused_public.ts";
import { topOf } from "../../../../shared/base/paths.ts";
import { type Attachment, isRight } from "../../../../shared/jobs/folders/attachment.ts";
import {
  type Pause,
  type PausedFolder,
  type PauseEdit,
  withPausedFolder,
} from "../../../../shared/access/people/pause_records.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { madeKeys } from "../../access/auth/access_keys.ts";
import { chosenKeys } from "../../access/auth/stored_keys.ts";
import { linkRecords } from "../../access/links/link_records.ts";
import { withKeyChanged } from "../../access/people/account_records.ts";
import { editGrants, editUserIfThere } from "./attachment_changes.ts";
import type { FolderPorts } from "./attachments.ts";

const linksAtOnce = 16;

/** Pauses, marks or resumes items. It does not check the caller's permissions. */
export async function editPauses<Item extends Attachment>(
  ports: FolderPorts,
  items: readonly Item[],
  edit: (item: Item, pause: Pause | undefined) => Pause | undefined,
): Promise<void> {
  const store = (item: Item) => editPause(ports, item, (pause) => edit(item, pause));
  await forEachConcurrent(items.filter(({ kind }) => kind === "link"), linksAtOnce, store);
  // Several of the other items can be in one record.
  for (const item of items.filter(({ kind }) => kind !== "link")) await store(item);
}

async function editPause(ports: FolderPorts, item: Attachment, edit: PauseEdit): Promise<void> {
  const [{ own }, { kind, id, folder }] = [ports, item];
  const marked = <One extends { folder: string; pause?: Pause | undefined }>(one: One): One =>
    one.folder === folder ? { ...one, pause: edit(one.pause) } : one;
  const listed = <Key extends { pausedFolders?: PausedFolder[] | undefined }>(key: Key): Key => (
    { ...key, pausedFolders: withPausedFolder(key, { folder, edit }) }
  );
  if (isRight(item)) await editGrants(ports, item, (grants) => grants.map(marked));
  else if (kind === "link") await own.changeIfThere(linkRecords, { id, edit: marked });
  else if (kind === "derived-key") await own.changeIfThere(madeKeys, { id, edit: listed });
  else if (kind === "stored-key") await own.changeIfThere(chosenKeys, { id, edit: listed });
  else if (kind === "user-key") {
    await editUserIfThere(ports, item.users?.[0] ?? "", (user) => withKeyChanged(user, id, listed));
  } else {
    const bucket = topOf(folder);
    await own.changeIfThere(bucketRecords, {
      id: bucket,
      edit: (settings) => ({ ...settings, ...withPublicPause(settings, { bucket, folder, edit }) }),
    });
  }
}
