// How people choose their own password: by an invitation from an admin, or with their old one.

import { expiryWithin, makerOf } from "../../../../shared/access/people/rights.ts";
import { tidyDisplayName } from "../../../../shared/access/people/account_forms.ts";
import { isSame } from "../auth/signing.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { StoredUser } from "./account_records.ts";
import { withAudit } from "./pending_commands.ts";
import { hashOf, nameIn, randomId } from "../auth/credentials.ts";
import {
  accountNameOf,
  assertAdmin,
  editUser,
  editUserAndKeys,
  type PeoplePorts,
  requireUser,
  withoutSsoLink,
} from "./user_changes.ts";
import { newPassword } from "./new_password.ts";
import { isOpenInvitation } from "./users.ts";
import type { PasswordReset } from "../../../../shared/api/login_answers.ts";
import { isLockedOut, isRefused, type NamedUser } from "./directory.ts";
import { changeOwnLogin, type Confirmation, confirmIdentity } from "./second_factor.ts";

const invitationMs = 7 * 24 * 3_600_000;

interface Reset extends PasswordReset {
  /** Revokes the links that a user has created. @returns how many there were */
  readonly revokeLinks: (userId: string) => Promise<number>;
}

/**
 * Creates an invitation, replacing the last one. Without `revokeSessions`, the current password
 * works until the invitation is used. Both options together mean that the password was stolen. The
 * user's links and single sign-on account may then be the thief's, so they are revoked too.
 * @returns its path, and when it expires in ms @throws {SkyringError} not_found, forbidden
 */
export async function inviteUser(
  ports: PeoplePorts,
  name: string,
  { revokeSessions, revokeKeys, revokeLinks }: Reset | Partial<Record<keyof Reset, never>> = {},
): Promise<{ readonly path: string; readonly expires: number; readonly revokedLinks?: number }> {
  assertAdmin(ports.caller);
  const directory = await ports.accounts.directory();
  if (directory.sso?.passwords === false) {
    const text =
      `Cannot invite ${name}: passwords are disabled. Link them to the single sign-on provider ` +
      "instead";
    throw new SkyringError("conflict", text);
  }
  const code = `${name}~${randomId()}`;
  const expiresAt = expiryWithin(ports.caller, ports.now() + invitationMs);
  const invitation = { hash: hashOf(code), expiresAt };
  // Revoking a key also revokes the invitations created with it. So do not tie this invitation to
  // the caller's key if the caller is revoking their own keys.
  const isOwnKeyRevoked = revokeKeys && ports.caller.name === name;
  const creator = isOwnKeyRevoked ? { ...ports.caller, keyId: undefined } : ports.caller;
  const inviter = { hash: invitation.hash, maker: makerOf(creator, ports.now()) };
  const revoked = revokeSessions && { password: undefined, sessionKey: randomId() };
  const isStolen = revokeSessions && revokeKeys;
  const unlinked = (user: StoredUser): StoredUser => ({
    ...withoutSsoLink(user, { directory, now: ports.now() }),
    // Unlinking must not readmit a user whom the provider refuses.
    ...isRefused(user, directory) && { suspendedAt: user.suspendedAt ?? ports.now() },
  });
  const edit = (user: StoredUser) => (
    { ...isStolen ? unlinked(user) : user, ...revoked, invitation, inviter }
  );
  const detail = [
    revokeSessions && "password and sessions revoked",
    revokeKeys && "keys revoked",
    isStolen && "links and single sign-on revoked",
  ].filter(Boolean).join(", ");
  const deed = { action: "user.invite", subject: name, detail };
  const result = await withAudit(ports, deed, async () => {
    // The links come last, since the thief can create more until their sessions are revoked.
    const { id } = await editUserAndKeys(ports.own, { name, edit, revokeKeys });
    return isStolen ? { revokedLinks: await revokeLinks(id) } : {};
  });
  return { path: `/invitation/${code}`, expires: invitation.expiresAt, ...result };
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
): Promise<NamedUser> {
  const ended = new SkyringError(
    "not_found",
    "Cannot use this invitation: it has been used or has expired",
  );
  const name = await invitedBy(ports, code);
  if (name === undefined) throw ended;
  await ports.accounts.assertPasswordsOn();
  const directory = await ports.accounts.directory();
  const formerName = directory.users.get(name)?.stored.displayName;
  const fields = await newPassword(ports, { password, name, displayName, formerName });
  const deed = { action: "user.password", subject: name, detail: "by invitation" };
  const stored = await withAudit({ ...ports, caller: { name } }, deed, () =>
    editUser(ports.own, {
      name,
      edit(user) {
        if (!isInvited(user, { code, now: ports.now() })) throw ended;
        if (isLockedOut(user, directory)) {
          throw new SkyringError(
            "forbidden",
            "Cannot use this invitation: the account is suspended",
          );
        }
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
  { old, password, revokeKeys, ...given }: Confirmation & {
    readonly old: string;
    readonly revokeKeys?: boolean | undefined;
  },
): Promise<NamedUser> {
  // Validate the new password first, so that an invalid one does not waste a second-factor code.
  const name = accountNameOf(ports.caller);
  const { displayName } = await requireUser(ports.own, name);
  const fields = await newPassword(ports, { password, name, displayName });
  const user = await confirmIdentity(ports, { ...given, password: old });
  const change = { user, action: "user.password", revokeKeys, edit: () => fields };
  return await changeOwnLogin(ports.accounts, change);
}

function isInvited(
  { invitation }: StoredUser,
  { code, now }: { readonly code: string; readonly now: number },
): boolean {
  return invitation !== undefined && now < invitation.expiresAt &&
    isSame(hashOf(code), invitation.hash);
}
