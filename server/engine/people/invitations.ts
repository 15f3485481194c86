// How people choose their own password: by an invitation from an admin, or with their old one.

import { expiryWithin, makerOf } from "../../../shared/people/rights.ts";
import { tidyDisplayName } from "../../../shared/people/account_forms.ts";
import { isSame } from "../auth/signing.ts";
import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { StoredUser } from "./account_records.ts";
import { withAudit } from "./pending_commands.ts";
import { hashOf, nameIn, randomId, type SessionOwner } from "../auth/credentials.ts";
import {
  assertAdmin,
  assertSelfOrAdmin,
  editUser,
  type PeoplePorts,
  requireUser,
} from "./user_changes.ts";
import { isOpenInvitation, newPassword } from "./users.ts";

const invitationMs = 7 * 24 * 3_600_000;

/**
 * An invitation, in the place of the last one. A password that the user has works until it is used.
 * @returns its path, and when it expires in ms @throws {SkyringError} not_found, forbidden
 */
export async function inviteUser(
  ports: PeoplePorts,
  name: string,
): Promise<{ readonly path: string; readonly expires: number }> {
  assertAdmin(ports.caller);
  if ((await ports.accounts.directory()).sso?.passwords === false) {
    const text =
      `Cannot invite ${name}: passwords are disabled. Link them to the single sign-on provider ` +
      "instead";
    throw new SkyringError("conflict", text);
  }
  const code = `${name}~${randomId()}`;
  const expiresAt = expiryWithin(ports.caller, ports.now() + invitationMs);
  const invitation = { hash: hashOf(code), expiresAt };
  const inviter = { hash: invitation.hash, maker: makerOf(ports.caller, ports.now()) };
  await withAudit(
    ports,
    { action: "user.invite", subject: name },
    () => editUser(ports.own, { name, edit: (user) => ({ ...user, invitation, inviter }) }),
  );
  return { path: `/invitation/${code}`, expires: invitation.expiresAt };
}

/** The name of the user whom a code invites; undefined if it is wrong, used or expired. */
export async function invitedBy(ports: PeoplePorts, code: string): Promise<string | undefined> {
  const name = nameIn(code);
  const user = await undefinedIf("not_found", requireUser(ports.own, name));
  if (user === undefined || !isInvited(user, { code, now: ports.now() })) return undefined;
  return await isOpenInvitation(user, ports) ? name : undefined;
}

/** Sets the password. Anybody may. @throws {SkyringError} not_found, bad_setting */
export async function acceptInvitation(
  ports: PeoplePorts,
  { code, password, displayName = "" }: {
    readonly code: string;
    readonly password: string;
    readonly displayName?: string;
  },
): Promise<SessionOwner> {
  const ended = new SkyringError(
    "not_found",
    "Cannot use this invitation: it has been used or has expired",
  );
  const name = await invitedBy(ports, code);
  if (name === undefined) throw ended;
  await ports.accounts.assertPasswordsOn();
  const fields = await newPassword(password);
  const deed = { action: "user.password", subject: name, detail: "by invitation" };
  const stored = await withAudit({ ...ports, caller: { name } }, deed, () =>
    editUser(ports.own, {
      name,
      edit(user) {
        if (!isInvited(user, { code, now: ports.now() })) throw ended;
        return {
          ...user,
          ...fields,
          displayName: tidyDisplayName(displayName) ?? user.displayName,
        };
      },
    }));
  return { name, stored };
}

/**
 * Changes the caller's password, which ends their sessions.
 * @throws {SkyringError} forbidden, bad_setting, busy
 */
export async function changePassword(
  ports: PeoplePorts,
  { old, password }: { readonly old: string; readonly password: string },
): Promise<SessionOwner> {
  const { accounts, caller, own } = ports;
  const { name } = caller;
  if (name === undefined) {
    throw new SkyringError(
      "bad_request",
      "Cannot change a password: the admin token does not belong to a user",
    );
  }
  assertSelfOrAdmin(caller, name);
  const wrong = new SkyringError("forbidden", "Cannot change the password: the old one is wrong");
  const was = (await requireUser(own, name)).password;
  const attempt = { client: `session of ${name}`, target: name, stored: was };
  if (!await accounts.passwords.check(old, attempt)) throw wrong;
  const fields = await newPassword(password);
  const deed = { action: "user.password", subject: name };
  const stored = await withAudit(ports, deed, () =>
    editUser(own, {
      name,
      edit(user) {
        if (user.password !== was) throw wrong;
        return { ...user, ...fields };
      },
    }));
  return { name, stored };
}

function isInvited(
  { invitation }: StoredUser,
  { code, now }: { readonly code: string; readonly now: number },
): boolean {
  return invitation !== undefined && now < invitation.expiresAt &&
    isSame(hashOf(code), invitation.hash);
}
