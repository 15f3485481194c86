// Creates, finds, lists and revokes access keys. A key is a record with a list of grants and an
// encrypted secret (stored_keys.ts). findKey() describes two other sources in the same way:
//
//   derived  created by an earlier release. It works by its ID alone (derived_keys.ts), unless a
//            record says that it is revoked
//   root     from this node's settings, with all permissions
//
// A key that a user has made ends when they cease to be an admin, and with the key with which they
// asked for it.

import * as v from "valibot";
import type { FormerKeys } from "../../cluster/membership/keyring.ts";
import { checkedLabel, randomKey } from "./credentials.ts";
import { formerKeysOf, type KeysInUse, marksOf, openingKeys } from "./former_keys.ts";
import {
  activeGrants,
  asGrant,
  bucketGrants,
  checkedGrants,
  folderOfGrant,
  type KeyGrant,
} from "../../../../shared/access/people/key_grants.ts";
import {
  type Caller,
  expiryWithin,
  type Maker,
  makerOf,
} from "../../../../shared/access/people/rights.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import {
  chosenIdRule,
  chosenSecretRule,
  isChosenId,
  isChosenSecret,
} from "../../../../shared/files/buckets/key_forms.ts";
import { isBucketName } from "../../../../shared/names/bucket_name.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { OwnPage, OwnRecords } from "../../files/own/own_records.ts";
import { type AccessKey, secretOf } from "./derived_keys.ts";
import { chosenKeys, hasMarkOf, openSecret, sealSecret } from "./stored_keys.ts";
import { restoredSecrets } from "./restored_secrets.ts";
import { type OwnRecord, type RecordIndex, sortedById } from "../../files/own/record_index.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import type { KeyFacts } from "../../../../shared/formats/records/access_key.ts";
import {
  derivedKeyFormat,
  type DerivedKeyRecord,
  isDerivedId,
  unrecordedKey,
  upgradeDerivedKey,
} from "../../../../shared/formats/v0_11/derived_key.ts";
import type { PauseState } from "../../../../shared/access/people/pause_reasons.ts";

/** A key in a list. Times in ms since the epoch. */
export interface MadeKey extends KeyFacts {
  readonly id: string;
  readonly madeAt: number;
  readonly isPaused?: boolean;
}

/** A key that works now. During a change of the group's secret, a derived key has two secrets. */
export interface LiveKey {
  readonly caller: Caller;
  readonly secrets: readonly string[];
  /** True if the secret that its owner got is not among them, as after a revocation. */
  readonly isOutdated?: boolean | undefined;
}

/** A request for a key. Without `chosen`, its ID and secret are generated. */
export interface KeyWish extends Pick<KeyFacts, "isAdmin" | "expiresAt" | "label"> {
  /** undefined: all buckets. */
  readonly buckets: readonly string[] | undefined;
  readonly mayWrite: boolean;
  /** They replace `buckets` and `mayWrite`. */
  readonly grants?: readonly KeyGrant[] | undefined;
  readonly chosen?: AccessKey | undefined;
}

/** The records of derived keys, by key ID. */
export const madeKeys = {
  folder: ownFolders.access,
  shape: derivedKeyFormat,
  isUrgent: true,
  keysOf: (record: DerivedKeyRecord, id: string): string[] =>
    searchKeysOf(upgradeDerivedKey(id, record)),
};
const indexedChosenKeys = { ...chosenKeys, keysOf: searchKeysOf };
/** A record here revokes the derived key with its ID, whatever its value is. */
export const revokedKeys = {
  folder: ownFolders.revoked,
  shape: v.object({}),
  isUrgent: true,
  safeValue: () => ({}),
};
const rootFacts: KeyFacts = { grants: bucketGrants(undefined, "write"), isAdmin: true };

export interface KeyPorts {
  readonly own: OwnRecords;
  readonly accounts: {
    findMaker(maker: Maker): Promise<{ readonly isSuspended: boolean } | undefined>;
  };
  /** The pool's keys for access keys, the newest first. */
  readonly poolKeys: () => readonly Uint8Array[];
  readonly formerKeys: () => FormerKeys | undefined;
  readonly now: () => number;
  readonly rootKey?: AccessKey | undefined;
  /** Gives the IDs of the keys that a revocation has paused, so that key lists can show them. */
  readonly pausedByRevocation?: () => ReadonlySet<string>;
  /** Runs the write that creates or revokes a key, and records it in the audit log. */
  readonly audited?: (
    key: { readonly verb: "create" | "revoke"; readonly id: string },
    change: () => Promise<void>,
  ) => Promise<void>;
}

/**
 * Makes a key. A chosen one takes the place of one with that id.
 * @throws {SkyringError} bad_setting; conflict; as Pool.push()
 */
export async function makeKey(
  ports: KeyPorts,
  { wish, caller }: { readonly wish: KeyWish; readonly caller: Caller },
): Promise<AccessKey & KeyFacts> {
  checkWish(wish, ports.now());
  const { buckets, mayWrite, grants, isAdmin, label, chosen: key = randomAccessKey() } = wish;
  const facts: KeyFacts = {
    grants: grants
      ? checkedGrants(grants).map(asGrant)
      : bucketGrants(buckets, mayWrite ? "write" : "read"),
    isAdmin,
    label: label === undefined ? undefined : checkedLabel(label),
    expiresAt: expiryWithin(caller, wish.expiresAt),
    maker: makerOf(caller, ports.now()),
  };
  const store = () => storeKey(ports, { key, facts });
  await (ports.audited?.({ verb: "create", id: key.id }, store) ?? store());
  return { ...key, ...facts };
}

/** S3 looks for an id with `SKY` among the keys of users, so this one begins otherwise. */
function randomAccessKey(): AccessKey {
  return { id: randomKey().id.replace(/^SKY/, "KEY"), secret: randomBytes(20).toString("hex") };
}

async function storeKey(
  ports: KeyPorts,
  { key: { id, secret }, facts }: { readonly key: AccessKey; readonly facts: KeyFacts },
): Promise<void> {
  if (!isChosenId(id)) {
    throw new SkyringError("bad_setting", `Cannot use id: expected ${chosenIdRule}`);
  }
  if (!isChosenSecret(secret)) {
    throw new SkyringError("bad_setting", `Cannot use secret: expected ${chosenSecretRule}`);
  }
  if (id === ports.rootKey?.id) throw inSettings("store", id);
  const value = { ...facts, sealed: sealSecret({ id, secret }, ports.poolKeys()) };
  await ports.own.change(chosenKeys, { id, edit: () => value });
}

function checkWish({ buckets, expiresAt, grants }: KeyWish, now: number): void {
  if (expiresAt !== undefined && expiresAt <= now) {
    throw new SkyringError("bad_setting", "Cannot set that expiry: expected a time in the future");
  }
  if (grants !== undefined && buckets !== undefined) {
    throw new SkyringError(
      "bad_setting",
      "Cannot use both buckets and grants: each grant specifies its own bucket",
    );
  }
  if (buckets !== undefined && (buckets.length === 0 || !buckets.every(isBucketName))) {
    throw new SkyringError(
      "bad_setting",
      "Cannot use bucket: expected 3 to 255 characters from A-Z a-z 0-9 . _ -",
    );
  }
}

/**
 * The derived keys that work now or are paused by a revocation, then the stored ones.
 * @throws as Pool.entries()
 */
export async function listKeys(
  ports: KeyPorts,
  { after, limit }: { readonly after: string | undefined; readonly limit: number },
): Promise<Omit<OwnPage<never>, "items"> & { readonly items: readonly MadeKey[] }> {
  // The folder of the derived keys comes first, so one cursor serves both.
  const made = await ports.own.list(madeKeys, { after, limit, tolerate: true });
  const room = limit - made.items.length;
  const chosen = made.next === null
    ? await ports.own.list(chosenKeys, { after, limit: Math.max(1, room), tolerate: true })
    : undefined;
  const isFull = room === 0 && chosen?.items.length !== 0;
  const items = await workingKeys(ports, [...made.items, ...isFull ? [] : chosen?.items ?? []]);
  const next = made.next ??
    (isFull ? madeKeys.folder + made.items.at(-1)?.id : chosen?.next ?? null);
  return { items, next, stale: made.stale || chosen?.stale === true };
}

/**
 * Finds the access keys with a permission on `folder`, on one of its ancestors, or anywhere in
 * `subtrees`. With `isPaused`, only paused permissions count. It includes the keys that a change of
 * the pool secret has outdated, because an admin can resume them.
 * @throws as Pool.entries()
 */
export function keysNear(
  ports: KeyPorts,
  { folder, subtrees, isPaused = false }: {
    readonly folder: string;
    readonly subtrees: readonly string[];
    readonly isPaused?: boolean;
  },
): Promise<MadeKey[]> {
  const by = isPaused ? "paused/" : "folder/";
  return findKeys(ports, (index) => [
    ...index.above(by + folder),
    ...index.at(by + folder),
    ...subtrees.flatMap((subtree) => [...index.below(by + subtree)]),
  ], { includesOutdated: true });
}

/** Whether an unexpired stored key has a grant on exactly this folder, which is not paused. */
export async function hasStoredKeyOn(
  { own, now }: Pick<KeyPorts, "own" | "now">,
  folder: string,
): Promise<boolean> {
  const index = await own.index(indexedChosenKeys, { tolerate: true });
  return index.at(`folder/${folder}`).some(({ value: { expiresAt = Infinity, pausedFolders } }) =>
    now() < expiresAt && !pausedFolders?.some((one) => one.folder === folder)
  );
}

/** The working keys that a user has created. @throws as Pool.entries() */
export function keysMadeBy(ports: KeyPorts, user: string): Promise<MadeKey[]> {
  return findKeys(ports, (index) => index.at(`maker/${user}`));
}

async function findKeys(
  ports: KeyPorts,
  query: (index: RecordIndex<unknown>) => Iterable<OwnRecord<unknown>>,
  options: { readonly includesOutdated?: boolean } = {},
): Promise<MadeKey[]> {
  // An unreadable key is refused, and its reset revokes it, so it has no access to follow.
  const indexes = [
    await ports.own.index(madeKeys, { tolerate: true }),
    await ports.own.index(indexedChosenKeys, { tolerate: true }),
  ];
  return await workingKeys(ports, indexes.flatMap((index) => sortedById(query(index))), options);
}

async function workingKeys(
  ports: KeyPorts,
  records: OwnRecord<unknown>[],
  { includesOutdated = false } = {},
): Promise<MadeKey[]> {
  const keys: MadeKey[] = [];
  const paused = ports.pausedByRevocation?.();
  for (const { id, madeAt } of records) {
    const key = await workingKey(ports, id);
    const isPaused = key?.isOutdated && paused?.has(id);
    if (key === undefined || key.isOutdated && !includesOutdated && !isPaused) continue;
    keys.push({ id, madeAt, ...key.facts, ...isPaused && { isPaused } });
  }
  return keys;
}

/** The state of an access key in a list of who has access; undefined if it has ended. */
export async function stateOfKey(ports: KeyPorts, id: string): Promise<PauseState | undefined> {
  const key = await workingKey(ports, id);
  if (key?.isSuspended) return { pausedBy: "suspended" };
  return key && (key.isOutdated ? { pausedBy: "secret-replaced" } : {});
}

/** A key that works now; undefined when it is unknown, expired or revoked. It needs no quorum. */
export async function liveKey(ports: KeyPorts, id: string): Promise<LiveKey | undefined> {
  const key = await workingKey(ports, id);
  if (key === undefined || key.isSuspended || key.secrets.length === 0) return undefined;
  const grants = activeGrants(key.facts.grants, key.facts);
  const caller: Caller = {
    kind: "access-key",
    keyId: id,
    role: "member",
    grants,
    maySeed: false,
    mayWrite: grants.some(({ access }) => access === "write"),
    isBucketAdmin: key.facts.isAdmin,
  };
  return { caller, secrets: key.secrets, isOutdated: key.isOutdated };
}

function searchKeysOf({ grants, maker, pausedFolders = [] }: KeyFacts): string[] {
  return [
    ...grants.map((grant) => `folder/${folderOfGrant(grant)}`),
    ...pausedFolders.map(({ folder }) => `paused/${folder}`),
    ...maker === undefined ? [] : [`maker/${maker.name}`],
  ];
}

interface FoundKey {
  readonly facts: KeyFacts;
  readonly secrets: readonly string[];
  /**
   * Whether the key's creator is suspended. Such a key is refused, but is still listed and follows
   * folder renames.
   */
  readonly isSuspended?: boolean;
  /** True if its secret was derived from, or sealed with, a pool key that is no longer in use. */
  readonly isOutdated?: boolean;
}

async function workingKey(ports: KeyPorts, id: string): Promise<FoundKey | undefined> {
  const key = await findKey(ports, id);
  const { expiresAt = Infinity, maker } = key?.facts ?? {};
  if (ports.now() >= expiresAt) return undefined;
  if (key === undefined || maker === undefined) return key;
  const found = await ports.accounts.findMaker(maker);
  return found && { ...key, isSuspended: found.isSuspended };
}

async function findKey(
  { own, poolKeys, formerKeys, rootKey }: KeyPorts,
  id: string,
): Promise<FoundKey | undefined> {
  const isDerived = isDerivedId(id);
  if (!isDerived && id === rootKey?.id) return { facts: rootFacts, secrets: [rootKey.secret] };
  // Read before the records, which a carry-over may change meanwhile.
  const keys = { current: poolKeys(), former: formerKeys() };
  if (isDerived) return await findDerivedKey(own, { id, keys });
  const stored = isChosenId(id) ? (await own.peek(chosenKeys, id))?.value : undefined;
  if (stored === undefined) return undefined;
  const secret = openSecret({ id, ...stored }, openingKeys(keys));
  const { sealed: _sealed, ...facts } = stored;
  return { facts, secrets: secret === undefined ? [] : [secret], isOutdated: secret === undefined };
}

async function findDerivedKey(
  own: OwnRecords,
  { id, keys }: { readonly id: string; readonly keys: KeysInUse },
): Promise<FoundKey | undefined> {
  if (await own.peek(revokedKeys, id, { tolerate: true }) !== undefined) return undefined;
  const record = await own.peek(madeKeys, id);
  const marks = marksOf(record?.value ?? unrecordedKey);
  const secrets = keys.current.map((key) => secretOf(id, key));
  const restored = await restoredSecrets({ own, poolKeys: () => openingKeys(keys) }, id);
  const former = record && formerKeysOf({ ...record, marks }, keys.former);
  const earlier = restored.length === 0 && former ? [secretOf(id, former.access)] : restored;
  const isOutdated = marks.length > 0 && earlier.length === 0 && !hasMarkOf(marks, keys.current);
  const facts = upgradeDerivedKey(id, record?.value);
  return { facts, secrets: [...secrets, ...earlier], isOutdated };
}

/** Ends a key at once, on every node. @throws {SkyringError} not_found, and as Pool.push() */
export async function revokeKey(ports: KeyPorts, id: string): Promise<void> {
  const revoke = () => revokeUnaudited(ports, id);
  await (ports.audited?.({ verb: "revoke", id }, revoke) ?? revoke());
}

/** Revokes a key without an audit entry. @throws {SkyringError} not_found, conflict */
export async function revokeUnaudited(
  { own, rootKey }: Pick<KeyPorts, "own" | "rootKey">,
  id: string,
): Promise<void> {
  if (isDerivedId(id)) {
    await own.change(revokedKeys, { id, edit: () => ({}) });
    return await own.remove(madeKeys, id);
  }
  // An unreadable key can be revoked too.
  if (isChosenId(id) && await undefinedIf("corrupt", isAbsent(own, id)) !== true) {
    return await own.remove(chosenKeys, id);
  }
  if (id === rootKey?.id) throw inSettings("revoke", id);
  throw new SkyringError("not_found", `Cannot revoke ${id}: it is not an access key`);
}

async function isAbsent(own: OwnRecords, id: string): Promise<boolean> {
  return await own.get(chosenKeys, id) === undefined;
}

function inSettings(verb: string, id: string): SkyringError {
  return new SkyringError(
    "conflict",
    `Cannot ${verb} ${id}: it is set by this node's --access-key`,
  );
}
