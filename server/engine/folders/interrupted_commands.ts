// Finishes the commands whose node crashed between two writes (people/pending_commands.ts).
//
// A revocation is always carried out, on the same user, group, key or login that it named. A new
// user gets their quota and folders, and an heir the folder of the removed user. No other change is
// applied late, because it could override a later one: it only gets an audit entry, which says that
// it was interrupted.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { hasAuditEntry } from "../people/audit.ts";
import { removeGroup, requireGroup } from "../people/groups.ts";
import {
  discardCommand,
  findCommand,
  finishCommand,
  type PendingCommand,
  takeOverCommands,
} from "../people/pending_commands.ts";
import { requireUser } from "../people/user_changes.ts";
import { revokeUserKey } from "../people/user_keys.ts";
import { endLogin } from "../people/user_logins.ts";
import { finishNewUser, removalDetails } from "../people/users.ts";
import { presentName } from "./rename_records.ts";
import { changeRight } from "./sharing.ts";
import { type RemovalPorts, removeUser } from "./user_removal.ts";

type Finisher = (ports: RemovalPorts, pending: PendingCommand) => Promise<unknown>;

/** By action. A finisher throws `not_found`, or does nothing, if its target is gone. */
const finishers: Readonly<Record<string, Finisher>> = {
  async "user.create"(ports, pending) {
    const [, name = "", id] = pending.key;
    const user = await undefinedIf("not_found", requireUser(ports.own, name));
    if (user !== undefined && user.id === id) await finishNewUser(ports, { pending, user });
    else await discardCommand(ports, pending.key);
  },
  async "user.remove"(ports, pending) {
    const { subject: name, detail, at } = pending.entry;
    const user = await undefinedIf("not_found", requireUser(ports.own, name));
    if (user !== undefined && user.id !== pending.cleanup[0]) {
      // The folder belongs to a new user of that name.
      return await finishCommand(ports, pending, removalDetails.keep);
    }
    const folder = detail === removalDetails.trash ? "trash" : "keep";
    // The heir gets the folder before the user is removed, and may have been replaced since.
    const { heir } = pending;
    const found = user && heir && await undefinedIf("not_found", requireUser(ports.own, heir.name));
    const legacy = heir !== undefined && found?.id === heir.id && { heir: heir.name };
    await removeUser(ports, { name, folder, ...legacy, startedAt: at });
  },
  async "group.remove"(ports, { entry: { subject: name }, cleanup: [id] }) {
    if ((await requireGroup(ports.own, name)).id === id) await removeGroup(ports, name);
  },
  "key.revoke": (ports, { key: [, name = "", id = ""] }) => revokeUserKey(ports, { name, id }),
  "login.end": (ports, { key: [, name = "", id = ""] }) => endLogin(ports, { name, id }),
  async "folder.unshare"(ports, { key: [, kind, name = "", asked = ""], entry: { at } }) {
    const holder = kind === "user" ? { user: name } : { group: name };
    const folder = await presentName(ports.own, { folder: asked, at });
    await changeRight(ports, { ...holder, folder, access: "none" });
  },
};

/**
 * Finishes all interrupted commands. `ports` must have the permissions of the admin token.
 * @returns how many were finished @throws {SkyringError} while the pool cannot write
 */
export function finishInterruptedCommands(ports: RemovalPorts): Promise<number> {
  return takeOverCommands(ports, async (pending) => {
    const { key, entry: { action, by, detail } } = pending;
    const finisher = finishers[action];
    if (finisher === undefined) {
      if (await hasAuditEntry(ports.accounts, pending)) return await discardCommand(ports, key);
      const words = [detail, "interrupted, may not have taken effect"].filter(Boolean);
      return await finishCommand(ports, pending, words.join("; "));
    }
    const asRequester = { ...ports, caller: { ...ports.caller, name: by ?? undefined } };
    await undefinedIf("not_found", finisher(asRequester, pending));
    if (await findCommand(ports, key) !== undefined) await finishCommand(ports, pending);
  });
}
