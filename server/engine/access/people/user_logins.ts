// The logins of a user, which that user and admins can see and end.

import type { LoginRow } from "../../../../shared/api/people_answers.ts";
import { expiryOfSession, randomId } from "../auth/credentials.ts";
import { beginCommand, findCommand, finishCommand, withAudit } from "./pending_commands.ts";
import {
  assertAdmin,
  assertSelfOrAdmin,
  editUser,
  type PeoplePorts,
  requireUser,
  userToShow,
} from "./user_changes.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";

/** The newest first. @throws {SkyringError} not_found, forbidden */
export async function listLogins(ports: PeoplePorts, name: string): Promise<LoginRow[]> {
  assertSelfOrAdmin(ports.caller, name, "read");
  const logins = await ports.accounts.logins.of(await userToShow(ports, name));
  return logins.map(({ id, madeAt, address, browser }) => (
    { id, madeAt, expires: expiryOfSession(id), address, browser }
  ));
}

/** Ends a login at all nodes. @throws {SkyringError} not_found, forbidden */
export async function endLogin(
  ports: PeoplePorts,
  { name, id }: { readonly name: string; readonly id: string },
): Promise<void> {
  assertSelfOrAdmin(ports.caller, name);
  const login = (await listLogins(ports, name)).find((one) => one.id === id);
  const key = ["login.end", name, id];
  const detail = `${login?.browser} at ${login?.address}`.trim();
  const pending = login === undefined
    ? await findCommand(ports, key)
    : await beginCommand(ports, { key, deed: { action: "login.end", subject: name, detail } });
  if (pending === undefined) {
    throw new SkyringError("not_found", `Cannot find login ${id} of ${name}`);
  }
  await ports.accounts.logins.end((await requireUser(ports.own, name)).id, [id]);
  await finishCommand(ports, pending);
}

/**
 * Revokes all of a user's sessions, even any missing from the session list.
 * @throws as endLogin()
 */
export async function endAllLogins(ports: PeoplePorts, name: string): Promise<void> {
  assertSelfOrAdmin(ports.caller, name);
  await withAudit(
    ports,
    { action: "user.logout", subject: name },
    () => editUser(ports.own, { name, edit: (user) => ({ ...user, sessionKey: randomId() }) }),
  );
}

/** Revokes the sessions of all users. @throws {SkyringError} forbidden */
export async function logOutEveryone(ports: PeoplePorts): Promise<void> {
  assertAdmin(ports.caller);
  const users = [...(await ports.accounts.current()).users.values()];
  // An unreadable user ends this loop with an error, so all readable users are handled first.
  users.sort((one, other) => Number(one.isUnreadable) - Number(other.isUnreadable));
  for (const { name } of users) {
    await undefinedIf("not_found", endAllLogins(ports, name));
  }
}
