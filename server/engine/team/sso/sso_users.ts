// The users behind the persons of a provider. A person is their issuer and subject. No name or mail
// address ever leads to an existing user, since people can often choose those at the provider.

import { makerOf } from "../../../../shared/access/people/rights.ts";
import { randomId, type SessionOwner } from "../../access/auth/credentials.ts";
import { type StoredUser, userRecords } from "../../access/people/account_records.ts";
import { audit } from "../../access/people/audit.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import type { Directory, KnownUser } from "../../access/people/directory.ts";
import {
  editUser,
  ownGroups,
  type PeoplePorts,
  requireUser,
  withoutSsoLink,
} from "../../access/people/user_changes.ts";
import { roleChange } from "../../access/people/users.ts";
import {
  keysPauseAt,
  namesFor,
  poolGroupsOf,
  type Verdict,
} from "../../../../shared/access/people/sso.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { FolderPorts } from "../../jobs/folders/attachments.ts";
import { addUser } from "../../jobs/folders/reused_names.ts";
import type { Person } from "./provider.ts";
import { loginRefused } from "../../access/auth/login_log.ts";

/** Who made the changes of a login, for the audit log. No user can have a name with a space. */
const auditName = "single sign-on";

type Identity = Pick<Person, "issuer" | "subject">;

/** The user who is linked to a person. */
export function linkedUser({ users }: Directory, person: Identity): KnownUser | undefined {
  return users.values().find(({ stored }) => isLinked(stored, person));
}

function isLinked({ sso }: StoredUser, { issuer, subject }: Identity): boolean {
  return sso?.issuer === issuer && sso.subject === subject;
}

/**
 * The user of a person whom the provider has just vouched for, with the role and the groups that it
 * gave. The first login creates them. @throws {SkyringError} forbidden if they are not admitted
 */
export async function admit(
  services: FolderPorts,
  { person, verdict }: { readonly person: Person; readonly verdict: Verdict },
): Promise<SessionOwner> {
  const ports = { ...services, caller: { ...services.caller, name: auditName } };
  const directory = await ports.accounts.current();
  const { name: known, stored: { sso: { maker } = {} } = {} } = linkedUser(directory, person) ?? {};
  if (known !== undefined && maker !== undefined && !await ports.accounts.callerOf(maker)) {
    const text =
      `Cannot log in as ${known}: the admin who linked you was removed or suspended. Ask an ` +
      "admin to link your account again";
    throw new SkyringError("forbidden", text);
  }
  if (!verdict.isAdmitted) {
    if (known !== undefined) await shutOut(ports, { name: known, verdict });
    throw notAdmitted(person, verdict);
  }
  const name = known ?? await newUser(ports, person);
  const groups = [...poolGroupsOf(verdict, directory.groups).values()].map(({ id }) => id);
  const [{ issuer, subject }, now] = [person, ports.now()];
  const edit = (user: StoredUser): StoredUser => {
    if (!isLinked(user, person)) throw notAdmitted(person, verdict);
    if (user.suspendedAt !== undefined) throw loginRefused("suspended");
    const own = ownGroups(user);
    const given = groups.filter((id) => !own.includes(id));
    return {
      ...user,
      ...roleChange(user, { role: verdict.role, now }),
      groups: [...own, ...given],
      keysPaused: undefined,
      refusedAt: undefined,
      sso: { issuer, subject, seenAt: now, groups: given },
    };
  };
  return { name, stored: await applyLogin(ports, { name, edit, directory }) };
}

/** Edits a user at their login, with an audit entry if that changes their role or groups. */
async function applyLogin(
  ports: PeoplePorts,
  { name, edit, directory }: {
    readonly name: string;
    readonly edit: (user: StoredUser) => StoredUser;
    readonly directory: Directory;
  },
): Promise<StoredUser> {
  let before = await requireUser(ports.own, name);
  const isChanged = ({ role, groups }: StoredUser): boolean =>
    role !== before.role || String(groups) !== String(before.groups);
  const detailOf = ({ role, groups }: StoredUser): string => {
    const names = [...directory.groups].filter(([, { id }]) => groups.includes(id));
    return `by the provider: role ${role}, groups ${names.map(([one]) => one).join(" ") || "none"}`;
  };
  const change = () => editUser(ports.own, { name, edit: (user) => edit(before = user) });
  const [expected, deed] = [edit(before), { action: "user.change", subject: name }];
  if (isChanged(expected)) {
    const entry = { ...deed, detail: detailOf(expected), detailOf, isLogged: isChanged };
    return await withAudit(ports, entry, change);
  }
  const stored = await change();
  // An admin has edited the user since the read above, and the provider overrides that.
  if (isChanged(stored)) await audit(ports, { ...deed, detail: detailOf(stored) });
  return stored;
}

/** The error for a person who is in no allowed group. Its data is for the node's log. */
export function notAdmitted(person: Person, { groups, hasClaim }: Verdict): SkyringError {
  const why = hasClaim
    ? "your account at the provider is not in any group that this pool allows"
    : "the provider sent no groups for your account. If you belong to an allowed group, ask an " +
      "admin to check the groups claim";
  const [user = ""] = namesFor({ ...person.userInfo, ...person.idToken });
  const data = { user, subject: person.subject, groups: groups.join(", ").slice(0, 1_000) };
  return new SkyringError("forbidden", `Cannot log in: ${why}`, { data });
}

/** Revokes the logins of a user whom the provider refuses, and suspends their other access. */
async function shutOut(
  ports: PeoplePorts,
  { name, verdict: { role } }: { readonly name: string; readonly verdict: Verdict },
): Promise<void> {
  const deed = { action: "user.change", subject: name, detail: "refused by the provider" };
  await withAudit(ports, deed, () =>
    editUser(ports.own, {
      name,
      edit: (user) => ({
        ...user,
        ...roleChange(user, { role, now: ports.now() }),
        sessionKey: randomId(),
        invitation: undefined,
        keysPaused: true,
        // The node that last admitted them may have a faster clock.
        refusedAt: Math.max(ports.now(), user.sso?.seenAt ?? 0),
        groups: ownGroups(user),
        sso: user.sso && { ...user.sso, groups: [] },
      }),
    }));
}

/** Takes the first name that no user has, and that nothing is stored under or attached to. */
async function newUser(ports: FolderPorts, person: Person): Promise<string> {
  const { issuer, subject } = person;
  const sso = { issuer, subject, seenAt: ports.now(), groups: [] };
  const claims = { ...person.userInfo, ...person.idToken };
  const displayName = typeof claims["name"] === "string" ? claims["name"] : undefined;
  for (const name of namesFor(claims)) {
    try {
      return (await addUser(ports, { name, sso, displayName })).name;
    } catch (error) {
      if (!hasCode(error, "conflict")) throw error;
      // A second tab of the same person tries the same names, and may have been quicker.
      const user = (await ports.own.get(userRecords, name))?.value.user;
      if (user && isLinked(user, person)) return name;
    }
  }
  throw new SkyringError(
    "conflict",
    "Cannot create your account: all similar user names are taken",
  );
}

/**
 * Links a user to a person, or with null ends their link. The caller has checked who
 * asks. @throws {SkyringError} not_found; conflict if another user is that person
 */
export async function linkUser(
  ports: PeoplePorts,
  { name, person }: { readonly name: string; readonly person: Identity | null },
): Promise<void> {
  const [directory, { caller }, now] = [await ports.accounts.current(), ports, ports.now()];
  const other = person && linkedUser(directory, person)?.name;
  if (other && other !== name) {
    const text = `Cannot link ${name}: that account at the provider belongs to the user ${other}`;
    throw new SkyringError("conflict", text);
  }
  const [issuer = "", subject = ""] = [person?.issuer, person?.subject];
  const deed = { action: person ? "sso.link" : "sso.unlink", subject: name, detail: subject };
  await withAudit(ports, deed, () =>
    editUser(ports.own, {
      name,
      edit(user) {
        const maker = caller.name === name ? undefined : makerOf(caller, now);
        if (person && user.sso && isLinked(user, person)) {
          return { ...user, sso: { ...user.sso, maker: user.sso.maker && maker } };
        }
        const sso = person ? { issuer, subject, seenAt: now, groups: [], maker } : undefined;
        return { ...withoutSsoLink(user, { directory, now }), sso };
      },
    }));
}

/** Moves all links to another issuer that has the same subjects. It can be repeated. */
export async function moveLinks(
  { accounts, own }: PeoplePorts,
  { from, to }: Readonly<Record<"from" | "to", string>>,
): Promise<void> {
  const directory = await accounts.current();
  for (const { name, stored: { sso } } of directory.users.values()) {
    if (sso?.issuer !== from || linkedUser(directory, { ...sso, issuer: to })) continue;
    const edit = (user: StoredUser) =>
      user.sso && isLinked(user, sso) ? { ...user, sso: { ...user.sso, issuer: to } } : user;
    await editUser(own, { name, edit });
  }
}

/** Call it before the pool leaves its provider, which would otherwise resume all paused keys. */
export async function keepPauses({ accounts, own, now }: PeoplePorts): Promise<void> {
  const { users, sso } = await accounts.current();
  for (const { name, stored } of users.values()) {
    if (stored.keysPaused || now() < (keysPauseAt(stored, sso) ?? Infinity)) continue;
    await editUser(own, { name, edit: (user) => ({ ...user, keysPaused: true }) });
  }
}
