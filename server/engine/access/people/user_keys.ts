// The keys of users. One key serves S3, WebDAV and the API. It has no rights of its own: at each
// request it gets the present ones of its user, less its limits.

import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";
import { keyRightsText } from "../../../../shared/words/key_words.ts";
import {
  type KeyRow,
  madeByOf,
  type NewKey,
  pausedInOf,
} from "../../../../shared/api/people_answers.ts";
import { type Directory, hasItsMaker } from "./directory.ts";
import {
  allowsChanges,
  checkedGrants,
  grantsOfLimits,
} from "../../../../shared/access/people/key_grants.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { folderOfRight } from "../../../../shared/access/people/account_forms.ts";
import {
  expiryWithin,
  type Grant,
  makerOf,
  may,
  sees,
} from "../../../../shared/access/people/rights.ts";
import type { AccessKey } from "../auth/derived_keys.ts";
import { verifierOf } from "../auth/s3_verifier.ts";
import { sealSecret } from "../auth/stored_keys.ts";
import {
  keyUseRecords,
  type StoredKey,
  type StoredUser,
  userRecords,
  withKeysRevoked,
} from "./account_records.ts";
import { Accounts } from "./accounts.ts";
import { beginCommand, findCommand, finishCommand, withAudit } from "./pending_commands.ts";
import { checkedLabel, hashOf, randomKey } from "../auth/credentials.ts";
import {
  assertSelfOrAdmin,
  editUser,
  makeFolders,
  type PeoplePorts,
  requireUser,
  userToShow,
} from "./user_changes.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { userKeyFormat } from "../../../../shared/formats/records/user_key.ts";

/** All keys of a user must fit into one record. */
const keysMax = 50;
/** A member's keys must leave room in the record for an admin's changes. */
const recordBytesMax = 60 * 1024;

/** The keys of a user, for that user or an admin. @throws {SkyringError} not_found, forbidden */
export async function listUserKeys(ports: PeoplePorts, name: string): Promise<readonly KeyRow[]> {
  assertSelfOrAdmin(ports.caller, name, "read");
  const keys = keptKeys(
    (await userToShow(ports, name)).stored,
    await ports.accounts.directory(),
    ports,
  );
  return await Promise.all(keys.map((key) => userKeyRow(key, ports.accounts)));
}

/** Creates a key. @throws {SkyringError} bad_setting, not_found, forbidden, too_large, conflict */
export async function makeUserKey(
  ports: PeoplePorts,
  { name, isForDevice = false, ...wish }: NewKey & {
    readonly name: string;
    /** Stores only hashes, so that the key survives a revocation. */
    readonly isForDevice?: boolean;
  },
): Promise<KeyRow & { readonly secret: string }> {
  const { accounts, caller, own, now } = ports;
  assertSelfOrAdmin(caller, name);
  const { id, secret } = randomKey();
  const isOwnLogin = caller.name === name && caller.keyId === undefined;
  const [label, limits] = [checkedLabel(wish.label), limitsOf(wish)];
  const key = userKeyFormat.upgrade({
    id,
    label,
    ...limits,
    maker: isOwnLogin ? undefined : makerOf(caller, caller.name === name ? undefined : now()),
    expiresAt: expiryWithin(caller, wish.expires ?? undefined),
    madeAt: now(),
    ...storedSecretOf(ports, { id, secret, isHashed: isForDevice }),
  });
  if ((key.expiresAt ?? Infinity) <= now()) {
    throw new SkyringError("bad_setting", "Cannot set that expiry: expected a time in the future");
  }
  const directory = await accounts.directory();
  const owner = directory.users.get(name)?.caller;
  const grants = grantsOfLimits(key);
  const foreign = grants.find(({ folder, isPattern }) =>
    owner && !isPattern && !sees(owner, folder)
  );
  if (foreign !== undefined) {
    const text = `Cannot create this key: ${name} cannot read ${foreign.folder}`;
    throw new SkyringError("forbidden", text);
  }
  const rights = limits.grants
    ? keyRightsText(grants)
    : `${key.access} on ${limits.folder ?? "all own folders"}`;
  const detail = `${id} "${key.label}", ${rights}`;
  const edit = (user: StoredUser): StoredUser => {
    const keys = keptKeys(user, directory, ports).filter((other) => other.id !== id);
    return withKeyAdded({ ...user, keys }, { name, key, now: own.clock.trusted() });
  };
  const deed = { action: "key.create", subject: name, detail };
  await withAudit(ports, deed, () => editUser(own, { name, edit }));
  const isFolder = ({ folder, isPattern }: Grant) => !isPattern && folder.endsWith("/");
  await makeFolders(
    ports.pool,
    grants.filter((grant) => isFolder(grant) && owner && may(owner, "write", grant.folder)),
  );
  return { ...await userKeyRow(key, accounts), secret };
}

/** Drops expired keys only at a limit. Until then, users can see why such a key fails. */
function withKeyAdded(
  user: StoredUser,
  { name, key, now }: { readonly name: string; readonly key: StoredKey; readonly now: TrustedTime },
): StoredUser {
  const working = user.keys.filter(({ expiresAt = Infinity }) => expiresAt > now);
  for (const others of [user.keys, working]) {
    const next = { ...user, keys: [...others, key] };
    const fits = utf8Of(JSON.stringify(userRecords.shape.toStored({ user: next }).user)).length <=
      recordBytesMax;
    if (fits && others.length < keysMax) return next;
  }
  if (working.length >= keysMax) {
    const text = `Cannot create a key: ${name} already has ${keysMax} keys. Revoke one first`;
    throw new SkyringError("too_large", text, { data: { limit: keysMax } });
  }
  const text = `Cannot create a key: the keys and permissions of ${name} would exceed ` +
    `${formatSize(recordBytesMax)}. Revoke a key first, or use fewer or shorter grants`;
  throw new SkyringError("too_large", text, { data: { limit: recordBytesMax } });
}

function limitsOf(
  { access = "write", folder, grants }: NewKey,
): Pick<ReturnType<typeof userKeyFormat.toStored>, "access" | "folder" | "grants"> {
  if (grants === undefined) return { access, folder: folderOfRight(folder ?? "") || undefined };
  if (!folder && (access === "write" || !allowsChanges(grants))) {
    return { access: allowsChanges(grants) ? "write" : "read", grants: checkedGrants(grants) };
  }
  const text =
    "Cannot use grants together with folder or access: each grant has its own folder and access";
  throw new SkyringError("bad_setting", text);
}

/** Leaves out the keys that have ended with their maker. Expired ones stay in the list. */
function keptKeys(
  stored: StoredUser,
  directory: Directory,
  { now }: Pick<PeoplePorts, "now">,
): StoredKey[] {
  // This node's directory may lack a key that was made a moment ago, and with it that key's maker.
  return stored.keys.filter((key) =>
    !directory.keys.has(key.id) || hasItsMaker(directory, { key, now: now() })
  );
}

/** Ends a key at all nodes. @throws {SkyringError} not_found, forbidden */
export async function revokeUserKey(
  ports: PeoplePorts,
  { name, id }: { readonly name: string; readonly id: string },
): Promise<void> {
  assertSelfOrAdmin(ports.caller, name);
  const key = (await requireUser(ports.own, name)).keys.find((one) => one.id === id);
  const command = ["key.revoke", name, id];
  const deed = { action: "key.revoke", subject: name, detail: `${id} "${key?.label}"` };
  const pending = key === undefined
    ? await findCommand(ports, command)
    : await beginCommand(ports, { key: command, deed });
  if (!pending) throw new SkyringError("not_found", `Cannot find key ${id} of ${name}`);
  await editUser(ports.own, {
    name,
    edit: (user) => withKeysRevoked(user, id),
  });
  await ports.own.remove(keyUseRecords, id);
  await finishCommand(ports, pending);
}

/** The fields of a key's record with which nodes check its secret. */
export function storedSecretOf(
  { accessKeys }: Pick<PeoplePorts, "accessKeys">,
  { id, secret, isHashed }: AccessKey & { readonly isHashed: boolean },
): Pick<StoredKey, "hash" | "sealed" | "isHashed"> {
  const sealed = sealSecret({ id, secret: isHashed ? verifierOf(secret) : secret }, accessKeys());
  return { hash: hashOf(secret), sealed, ...isHashed && { isHashed } };
}

/** A key without its secret. */
export async function userKeyRow(key: StoredKey, accounts: Accounts): Promise<KeyRow> {
  const { id, label, access, expiresAt: expires = null, madeAt } = key;
  const { folder = null, grants } = userKeyFormat.toStored(key);
  const usedAt = await accounts.usedAt(id) ?? null;
  const more = {
    ...grants && { grants },
    ...pausedInOf(key),
    ...madeByOf(key.maker),
    ...key.isPaused && { state: key.hash === "" ? "disabled" : "paused" } as const,
  };
  return { id, label, access, folder, expires, madeAt, usedAt, ...more };
}
