// Removes a user together with their folder.

import type { UserRemoval } from "../../../../shared/api/people_answers.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import { type Attachment, opensFolder } from "../../../../shared/jobs/folders/attachment.ts";
import { changeSettings } from "../../files/buckets/settings.ts";
import type { PendingCommand } from "../../access/people/pending_commands.ts";
import { assertAdmin, requireUser } from "../../access/people/user_changes.ts";
import { removeAccount } from "../../access/people/users.ts";
import type { FolderPorts } from "../../jobs/folders/attachments.ts";
import { endChosen } from "../../jobs/folders/folder_removal.ts";
import type { Operations } from "../../jobs/folders/operations.ts";
import { settleRevocation } from "./sharing.ts";

/** What the removal of a user needs. */
export interface RemovalPorts extends FolderPorts {
  readonly operations: Pick<Operations, "run">;
}

/**
 * Removes a user. If their folder goes to the trash, all that is attached to it ends too.
 * @throws as removeAccount() and Operations.run()
 */
export async function removeUser(
  ports: RemovalPorts,
  { resumes, ...removal }: UserRemoval & {
    readonly name: string;
    /** The interrupted command that the pool is finishing. */
    readonly resumes?: PendingCommand;
  },
): Promise<void> {
  assertAdmin(ports.caller);
  const [names, startedAt] = [[`${removal.name}/`], resumes?.begunAt];
  if (removal.heir !== undefined) {
    const holder = { kind: "user", name: removal.heir } as const;
    const { users } = await ports.accounts.directory();
    for (const folder of [...names, ...users.get(removal.name)?.caller.inherited ?? []]) {
      await settleRevocation(ports, { holder, folder });
    }
  }
  // A removal revokes all access to the home folder before it deletes the account. If the account
  // is already gone, an admin has granted any remaining access since, and the pool must keep it.
  const wasClosed = resumes !== undefined &&
    await undefinedIf("not_found", requireUser(ports.own, removal.name)) === undefined;
  await removeAccount(ports, {
    ...removal,
    planned: resumes?.bequest,
    closeFolder: () => wasClosed ? Promise.resolve() : closeUserFolder(ports, removal.name),
    async trashFolder() {
      const detaches = wasClosed ? "settings" : "all";
      const deletion = { kind: "delete", names, detaches, startedAt, keepsAccess: true } as const;
      assertNoFailure((await ports.operations.run(ports.caller, deletion)).stayed);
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
