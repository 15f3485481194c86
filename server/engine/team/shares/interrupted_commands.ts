// Finishes the commands whose node crashed between two writes (people/pending_commands.ts).
//
// A removal or revocation is carried out on the same user, group, member, share, key, link or
// login that it named. A new user gets their quota and folders, and an heir the folders of the
// removed user. No other change is applied late, because it could override a later one: it only
// gets an audit entry, which says that it was interrupted.

import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { finishLinkRevocation } from "../../access/links/link_list.ts";
import { revokeAccessKey } from "../../access/people/access_key_audit.ts";
import { hasAuditEntry } from "../../access/people/audit.ts";
import { finishLeaving, removeGroup, requireGroup } from "../../access/people/groups.ts";
import { bequeath } from "../../access/people/heirs.ts";
import {
  discardCommand,
  findCommand,
  finishCommand,
  type PendingCommand,
  takeOverCommands,
} from "../../access/people/pending_commands.ts";
import { requireUser } from "../../access/people/user_changes.ts";
import { revokeUserKey } from "../../access/people/user_keys.ts";
import { endLogin } from "../../access/people/user_logins.ts";
import { finishNewUser, removalDetails } from "../../access/people/users.ts";
import { finishRevocation } from "./sharing.ts";
import { type RemovalPorts, removeUser } from "./user_removal.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";

type Finisher = (ports: RemovalPorts, pending: PendingCommand) => Promise<unknown>;

const everyMs = 15_000;

/** By action. A finisher throws `not_found`, or does nothing, if its target is gone. */
const finishers: Readonly<Record<string, Finisher>> = {
  async "user.create"(ports, pending) {
    const [, name = "", id] = pending.key;
    const user = await undefinedIf("not_found", requireUser(ports.own, name));
    if (user !== undefined && user.id === id) await finishNewUser(ports, { pending, user });
    else await discardCommand(ports, pending.key);
  },
  async "user.remove"(ports, pending) {
    const { entry: { subject: name }, folderFate: folder = "keep" } = pending;
    const user = await undefinedIf("not_found", requireUser(ports.own, name));
    if (user !== undefined && user.id !== pending.cleanup[0]) {
      // The folder belongs to a new user of that name, so an heir gets only the others.
      const { bequest } = pending;
      const folders = bequest?.folders.filter((folder) => folder !== `${name}/`) ?? [];
      if (bequest !== undefined && folders.length > 0) {
        await bequeath(ports, { ...pending, bequest: { ...bequest, folders } });
      }
      return await finishCommand(ports, pending, removalDetails.keep);
    }
    await removeUser(ports, { name, folder, resumes: pending });
  },
  async "group.change"(ports, pending) {
    if (!await finishLeaving(ports, pending)) await logAsInterrupted(ports, pending);
  },
  async "group.remove"(ports, { entry: { subject: name }, cleanup: [id] }) {
    if ((await requireGroup(ports.own, name)).id === id) await removeGroup(ports, name);
  },
  "key.revoke": (ports, { key: [, name = "", id = ""] }) => revokeUserKey(ports, { name, id }),
  "login.end": (ports, { key: [, name = "", id = ""] }) => endLogin(ports, { name, id }),
  "link.end": (ports, { cleanup: [id = ""] }) => finishLinkRevocation(ports, id),
  "access.revoke": (ports, { entry }) => revokeAccessKey(ports, entry.subject),
  "folder.unshare": finishRevocation,
};

/**
 * Finishes all interrupted commands. `ports` must have the permissions of the admin token.
 * @returns how many were finished @throws {SkyringError} while the pool cannot write
 */
export function finishInterruptedCommands(ports: RemovalPorts): Promise<number> {
  return takeOverCommands(ports, async (pending) => {
    const { key, entry: { action, by } } = pending;
    const finisher = finishers[action];
    if (finisher === undefined) return await logAsInterrupted(ports, pending);
    const asRequester = { ...ports, caller: { ...ports.caller, name: by ?? undefined } };
    await undefinedIf("not_found", finisher(asRequester, pending));
    if (await findCommand(ports, key) !== undefined) await finishCommand(ports, pending);
  });
}

async function logAsInterrupted(ports: RemovalPorts, pending: PendingCommand): Promise<void> {
  if (await hasAuditEntry(ports.accounts, pending)) return await discardCommand(ports, pending.key);
  const words = [pending.entry.detail, "interrupted, may not have taken effect"].filter(Boolean);
  await finishCommand(ports, pending, words.join("; "));
}

/** Creates the worker that finishes interrupted commands. */
export function createCommandSweep(ports: RemovalPorts): WorkerOptions {
  const step = async () => {
    try {
      const finished = await finishInterruptedCommands(ports);
      return { more: false, progress: `interrupted operations finished: ${finished}` };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { more: false, progress: error.message }; // The next step tries again.
    }
  };
  return { name: "commands", needs: ["isWritable"], everyMs, step };
}
