// Deletes folders, and deals with what is attached to their names. A deletion can be undone from
// the trash, and programs delete a folder to fill it anew. So attachments stay unless they are
// ended on purpose, and whoever deletes is told of them.

import { SkyringError } from "../../../shared/base/errors.ts";
import {
  attachedWithin,
  type Attachment,
  isKnownTo,
  mayEnd,
  opensFolder,
} from "../../../shared/folders/attachment.ts";
import type { UserRemoval } from "../../../shared/api/people_answers.ts";
import { changeSettings } from "../buckets/settings.ts";
import { filePages } from "../files/pool_reads.ts";
import { keepFolder } from "../files/folder_marks.ts";
import { type Order, orRefusal, type Outcome, removeAll } from "../files/moves.ts";
import { audit } from "../people/audit.ts";
import { assertMay } from "../people/guarded_pool.ts";
import { removeAccount } from "../people/users.ts";
import { auditWords, releaseAccess, releaseSettings } from "./attachment_changes.ts";
import { attachmentsOf, type FolderPorts } from "./attachments.ts";

/** What became of a deletion. */
export interface RemovalOutcome extends Outcome {
  /** What is still attached to the deleted folders, as far as the caller may know it. */
  readonly attached: readonly Attachment[];
  /** Whether there is more. */
  readonly hasHidden: boolean;
}

/** Chooses the attachments that end, of those that the caller may end. */
type Choice = (item: Attachment) => boolean;

/**
 * Puts files and folders into the trash. An emptied folder that is still open to somebody stays in
 * sight, so that nobody takes its name unawares. @throws as removeAll()
 */
export async function deleteAll(
  ports: FolderPorts,
  { ends = () => false, ...order }: Order & {
    readonly names: readonly string[];
    readonly ends?: Choice;
    /** As in removeAll(). */
    readonly startedAt?: number;
  },
): Promise<RemovalOutcome> {
  const outcome = await removeAll(ports.pool, order);
  const left: Attachment[] = [];
  const isComplete = outcome.isDone && outcome.stayed.length === 0;
  for (const name of isComplete ? order.names.filter((one) => one.endsWith("/")) : []) {
    const folder = name.normalize("NFC");
    const { stay } = await endChosen(ports, { folder, ends });
    for (const open of new Set(stay.filter(opensFolder).map((item) => item.folder))) {
      await keepFolder(open.slice(0, -1), ports.pool, { implied: true });
    }
    left.push(...stay);
  }
  const attached = left.filter((item) => isKnownTo(ports.caller, item));
  return { ...outcome, attached, hasHidden: attached.length < left.length };
}

/**
 * Ends what the caller may end of all that is attached to a folder without files, or below it.
 * @returns what has ended @throws {SkyringError} forbidden; conflict if the folder has files
 */
export async function detachFolder(ports: FolderPorts, folder: string): Promise<Attachment[]> {
  assertMay(ports.caller, "write", folder);
  for await (const page of filePages(ports.pool, { prefix: folder, fresh: true })) {
    if (page.every(({ name }) => name.endsWith("/"))) continue;
    const text = `Cannot end what is attached to ${folder}: it still has files`;
    throw new SkyringError("conflict", text, { data: { name: folder } });
  }
  return (await endChosen(ports, { folder, ends: () => true })).ended;
}

/**
 * Removes a user. If their folder goes to the trash, all that is attached to it ends too.
 * @throws as removeAccount() and removeAll()
 */
export async function removeUser(
  ports: FolderPorts,
  { startedAt, ...removal }: UserRemoval & { readonly name: string; readonly startedAt?: number },
): Promise<void> {
  const names = [`${removal.name}/`];
  await removeAccount(ports, {
    ...removal,
    closeFolder: () => closeUserFolder(ports, removal.name),
    async trashFolder() {
      const since = startedAt === undefined ? {} : { startedAt };
      orRefusal(await deleteAll(ports, { names, caller: {}, ends: () => true, ...since }));
    },
  });
}

/**
 * Revokes everyone else's access to a user's folder, so that an interrupted removal leaves no file
 * shared. Versioning and locks stay, since they protect the files that are still there.
 */
async function closeUserFolder(ports: FolderPorts, name: string): Promise<void> {
  const endsWithAccount = ({ kind, users }: Attachment) =>
    (kind === "link" || kind === "user-key") && users?.[0] === name;
  const { stay } = await endChosen(ports, {
    folder: `${name}/`,
    ends: (item) => opensFolder(item) && item.kind !== "setting" && !endsWithAccount(item),
  });
  if (!stay.some((item) => item.kind === "setting" && opensFolder(item))) return;
  const edit = () => ({ policy: undefined, acl: undefined, website: undefined });
  await changeSettings(ports, { bucket: name, edit });
}

/** Ends the chosen attachments of a folder, as far as the caller may. */
export async function endChosen(
  ports: FolderPorts,
  { folder, ends }: { readonly folder: string; readonly ends: Choice },
): Promise<{ readonly ended: Attachment[]; readonly stay: Attachment[] }> {
  // A link to fixed files opens nothing that takes the name next, and outlives the trash by design.
  const read = async () =>
    attachedWithin(await attachmentsOf(ports, { folder, isSure: true }), folder)
      .filter(({ kind }) => kind !== "file-link");
  const before = await read();
  // A user's quota is a setting of their folder, and lasts as long as they do.
  const isOwn = before.some(({ kind }) => kind === "own-folder");
  const items = before.filter((item) =>
    mayEnd(ports.caller, item) && ends(item) && !(isOwn && item.kind === "setting")
  );
  if (items.length === 0) return { ended: [], stay: before };
  await releaseAccess(ports, { from: folder, items });
  await releaseSettings(ports, { folder, items });
  const stay = await read();
  const ended = items.filter(({ kind, text }) =>
    !stay.some((other) => other.kind === kind && other.text === text)
  );
  const detail = auditWords("ended", ended);
  if (detail !== "") await audit(ports, { action: "folder.detach", subject: folder, detail });
  return { ended, stay };
}
