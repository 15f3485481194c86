// Updates the pool's credentials after its keys have changed: with its first secret, or by a
// revocation. The records show what is left to do, so any node can resume or repeat the work.

import { type ChecklistItem, checklistItems } from "../../../../shared/api/revocation_answers.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import {
  backupFolder,
  edgeKeyFolder,
  httpsFolder,
  notifyFolder,
} from "../../../../shared/names/own_names.ts";
import type { CredentialKeys } from "../../../platform/net/admission/group_keys.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { FormerKeys } from "../../cluster/membership/keyring.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import { randomId } from "../auth/credentials.ts";
import { formerKeysOf } from "../auth/former_keys.ts";
import { restoredSecretRecords } from "../auth/restored_secrets.ts";
import { hasMarkOf, markOf, marksIn } from "../auth/stored_keys.ts";
import {
  ssoId,
  ssoRecords,
  type StoredKey,
  type StoredUser,
  userRecords,
} from "../people/account_records.ts";
import { editUser } from "../people/user_changes.ts";
import {
  type CredentialPorts,
  isAdminKey,
  type KeyedCredential,
  listKeyedCredentials,
  sealAgain,
} from "./keyed_credentials.ts";
import { revocationRecords } from "./revocation_records.ts";
import { listEdgeKeys, removeEdgeKey } from "../links/edge_keys.ts";

const writesAtOnce = 8;

type ChangePorts = CredentialPorts & { readonly signal: AbortSignal };

/** A revocation, as far as it concerns credentials. */
interface KeyRevocation {
  readonly id: string;
  /** All retired keys, newest first. */
  readonly retired: readonly CredentialKeys[];
  /** Those that were in use until this revocation. */
  readonly replaced: readonly CredentialKeys[];
  readonly keepsAccess: boolean;
}

/** Carries over everything that depends on the keys that a pool's first secret has replaced. */
export async function adoptFirstSecret(ports: ChangePorts, keys: FormerKeys): Promise<void> {
  requireWhole({ stale: !await ports.own.refresh() });
  await updateSso(ports, keys.all);
  const visited = new Set<string>();
  // A link or key that was being created during the switch may be stored after the first pass.
  for (let count = -1; count < visited.size;) {
    count = visited.size;
    await forEachCredential(ports, async (credential) => {
      const former = formerKeysOf(credential, keys);
      const name = `${credential.row.kind} ${credential.row.id}`;
      if (former === undefined || credential.isPaused || visited.has(name)) return;
      visited.add(name);
      if (credential.marks.length === 0) await credential.setMark?.(markOf(former.access));
      await credential.carryOver(former);
    });
  }
}

/** Notes the key in records that lack it, so that listings notice when it is dropped. */
export function markOldRecords(ports: ChangePorts, poolKey: Uint8Array): Promise<void> {
  return forEachCredential(ports, async ({ marks, setMark }) => {
    if (marks.length === 0) await setMark?.(markOf(poolKey));
  });
}

/** Whether a revocation keeps a credential without asking its owner. */
export function isKept({ isHarmless, row }: KeyedCredential, keepsAccess: boolean): boolean {
  return isHarmless === true || (keepsAccess && row.mayKeep);
}

/** Logs out all users, pauses exposed keys, revokes edge keys, and carries over what is kept. */
export async function applyRevocation(
  ports: ChangePorts,
  revocation: KeyRevocation,
): Promise<void> {
  const { own, signal } = ports;
  const { id, retired } = revocation;
  const progress = (await own.get(revocationRecords, id))?.value;
  if (progress?.isFinished) return;
  const users = await Array.fromAsync(own.all(userRecords, { fresh: true, tolerate: true }));
  if (progress === undefined) {
    await forEachConcurrent(users, writesAtOnce, async ({ id: name, value, isUnreadable }) => {
      signal.throwIfAborted();
      // An unreadable record admits nobody, and its reset replaces or pauses the same secrets.
      if (isUnreadable || value.user === null || value.user.revocation === id) return;
      const edit = (user: StoredUser): StoredUser => revokedUser(ports, { user, revocation });
      await undefinedIf("not_found", editUser(own, { name, edit }));
    });
    const sso = await own.get(ssoRecords, ssoId, { tolerate: true });
    if (!sso?.isUnreadable) await updateSso(ports, retired);
    const edgeKeys = (await listEdgeKeys(own)).map((key) => key.id);
    const open = await checklistOf(own);
    await own.change(revocationRecords, {
      id,
      edit: (known) => known ?? { isFinished: false, open, edgeKeys },
    });
  }
  await forEachCredential(
    ports,
    (credential) => carryOverIfKept(ports, { credential, revocation }),
  );
  const recorded = await own.get(revocationRecords, id);
  for (const keyId of recorded?.value.edgeKeys ?? []) await removeEdgeKey(own, keyId);
  await own.changeIfThere(revocationRecords, {
    id,
    edit: (known) => ({ ...known, isFinished: true }),
  });
}

/** The checklist items that apply to this pool. It needs no quorum. */
export async function checklistOf(own: OwnRecords): Promise<ChecklistItem[]> {
  const hasRecords = async (prefix: string): Promise<boolean> =>
    (await own.files.entries({ prefix, limit: 1 })).items.length > 0;
  const applies: Record<ChecklistItem, boolean> = {
    review: true,
    logins: own.localIndex(userRecords).all().some(({ value }) => value.user?.keys.length),
    admins: own.localIndex(userRecords).all().some(({ value }) => value.user?.role === "admin"),
    flags: true,
    gateways: true,
    edge: await hasRecords(edgeKeyFolder),
    backups: await hasRecords(backupFolder),
    https: await hasRecords(httpsFolder),
    sso: Boolean((await own.peek(ssoRecords, ssoId, { tolerate: true }))?.value.sso),
    webhook: await hasRecords(notifyFolder),
  };
  return checklistItems.filter((item) => applies[item]);
}

/** Pauses a user's key that only a retired pool key decrypts. A hashed one only loses S3 access. */
export function pausedIfExposed<Key extends Pick<StoredKey, "sealed" | "isHashed">>(
  key: Key,
  poolKeys: readonly Uint8Array[],
): Key {
  if (key.sealed.length === 0 || hasMarkOf(marksIn(key.sealed), poolKeys)) return key;
  return key.isHashed ? { ...key, sealed: [] } : { ...key, isPaused: true };
}

function revokedUser(
  ports: CredentialPorts,
  { user, revocation }: { readonly user: StoredUser; readonly revocation: KeyRevocation },
): StoredUser {
  if (user.revocation === revocation.id) return user;
  const keys = user.keys.map((key): StoredKey => {
    const sealed = revocation.keepsAccess && !key.isPaused && !isAdminKey(user, key)
      ? sealAgain(ports, { ...key, former: revocation.replaced })
      : key.sealed;
    return pausedIfExposed({ ...key, sealed }, ports.poolKeys());
  });
  return { ...user, keys, sessionKey: randomId(), revocation: revocation.id };
}

async function carryOverIfKept(
  { own, poolKeys }: CredentialPorts,
  { credential, revocation: { retired, replaced, keepsAccess } }: {
    readonly credential: KeyedCredential;
    readonly revocation: KeyRevocation;
  },
): Promise<void> {
  const { marks, row, worksWithAnyKey } = credential;
  const [newest] = replaced;
  if (newest === undefined || row.kind === "user-key" || hasMarkOf(marks, poolKeys())) return;
  let former = retired.find(({ access }) => hasMarkOf(marks, [access]));
  // A link whose key was dropped earlier has been listed with the URL of the newest key since then.
  if (former === undefined && (marks.length === 0 || worksWithAnyKey)) {
    former = newest;
    await credential.setMark?.(markOf(newest.access));
    const test = ({ sealed }: { sealed: string[] }): boolean =>
      !hasMarkOf(marksIn(sealed), poolKeys());
    await own.removeIf(restoredSecretRecords, { id: row.id, test });
  }
  // A credential that an earlier revocation paused stays paused, even if this one keeps access.
  if (former && isKept(credential, keepsAccess && replaced.includes(former))) {
    await credential.carryOver(former);
  }
}

async function updateSso(ports: CredentialPorts, former: readonly CredentialKeys[]): Promise<void> {
  await ports.own.changeIfThere(ssoRecords, {
    id: ssoId,
    edit: ({ sso }) => ({
      sso: sso &&
        { ...sso, stateKey: randomId(), sealed: sealAgain(ports, { ...sso, id: ssoId, former }) },
    }),
  });
}

function forEachCredential(
  ports: ChangePorts,
  visit: (credential: KeyedCredential) => Promise<void>,
): Promise<void> {
  return forEachConcurrent(listKeyedCredentials(ports), writesAtOnce, async (credential) => {
    ports.signal.throwIfAborted();
    await visit(credential);
  });
}
