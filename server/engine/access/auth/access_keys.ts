// Makes, finds, lists and revokes access keys. There are three kinds, looked up in this order:
//
//   derived  works by its id alone (derived_keys.ts), unless a record says that it is revoked; its
//            own record lists it, and says whether it is an admin's
//   root     from this node's settings, with all rights
//   stored   has a record with its secret (stored_keys.ts)
//
// A key that a user has made ends when they cease to be an admin, and with the key with which they
// asked for it.

import * as v from "valibot";
import type { FormerKeys } from "../../cluster/membership/keyring.ts";
import { checkedLabel, makerShape, randomKey } from "./credentials.ts";
import { formerKeysOf, openingKeys } from "./former_keys.ts";
import {
  type PausedFolder,
  pausedFoldersField,
} from "../../../../shared/access/people/pause_records.ts";
import {
  activeGrants,
  asGrant,
  checkedGrants,
  folderOfGrant,
} from "../../../../shared/access/people/key_grants.ts";
import {
  type Caller,
  expiryWithin,
  type Grant,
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
import {
  type AccessKey,
  type AccessRights,
  makeAccessKey,
  rightsOf,
  secretOf,
} from "./derived_keys.ts";
import { chosenKeys, hasMarkOf, markOf, openSecret, sealSecret } from "./stored_keys.ts";
import { restoredSecrets } from "./restored_secrets.ts";
import { type OwnRecord, type RecordIndex, sortedById } from "../../files/own/record_index.ts";
import { randomBytes } from "../../../platform/work/random.ts";

/** All about a key but its secret. */
export interface KeyFacts extends AccessRights {
  readonly label?: string | undefined;
  readonly maker?: Maker | undefined;
  readonly pausedFolders?: readonly PausedFolder[] | undefined;
}

/** A key in a list. Times in ms since the epoch. */
export interface MadeKey extends KeyFacts {
  readonly id: string;
  readonly madeAt: number;
}

/** A key that works now. During a change of the group's secret, a derived key has two secrets. */
export interface LiveKey {
  readonly caller: Caller;
  readonly secrets: readonly string[];
  /** True if the secret that its owner got is not among them, as after a revocation. */
  readonly isOutdated?: boolean | undefined;
}

/** A wish for a key. Without `chosen`, its id and secret are new. */
export interface KeyWish extends Omit<KeyFacts, "maker" | "pausedFolders"> {
  readonly chosen?: AccessKey | undefined;
}

const madeKeyShape = v.object({
  isAdmin: v.optional(v.boolean()),
  label: v.optional(v.string()),
  maker: v.optional(makerShape),
  /** The fingerprint of the pool key from which its secret was derived. Absent before 0.9.0. */
  keyMark: v.optional(v.string()),
  pausedFolders: pausedFoldersField,
});

/** The records of derived keys, by key ID. */
export const madeKeys = {
  folder: ownFolders.access,
  shape: madeKeyShape,
  isUrgent: true,
  keysOf: ({ maker, pausedFolders }: v.InferOutput<typeof madeKeyShape>, id: string): string[] =>
    searchKeysOf({ ...rightsOf(id), maker, pausedFolders }),
};
const indexedChosenKeys = { ...chosenKeys, keysOf: searchKeysOf };
/** A record here revokes the derived key with its ID, whatever its value is. */
export const revokedKeys = {
  folder: ownFolders.revoked,
  shape: v.object({}),
  isUrgent: true,
  safeValue: () => ({}),
};
const allRights: AccessRights = {
  buckets: undefined,
  mayWrite: true,
  isAdmin: true,
  expiresAt: undefined,
};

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
  /** Runs the write that creates or revokes a key, and records it in the audit log. */
  readonly audited?: (
    key: { readonly verb: "create" | "revoke"; readonly id: string },
    change: () => Promise<void>,
  ) => Promise<void>;
}

/**
 * Makes a key. A chosen one takes the place of one with that id.
 * @throws {SkyringError} bad_setting; conflict beside a node that knows no grants; as Pool.push()
 */
export async function makeKey(
  ports: KeyPorts,
  { wish: { chosen, ...wish }, caller }: { readonly wish: KeyWish; readonly caller: Caller },
): Promise<AccessKey & { readonly expiresAt: number | undefined }> {
  checkRights(wish, ports.now());
  const { buckets = [], isAdmin = false, grants } = wish;
  const facts: KeyFacts = {
    ...wish,
    // Grants replace these two fields, which must then allow nothing.
    ...grants && { buckets: [], mayWrite: false },
    label: wish.label === undefined ? undefined : checkedLabel(wish.label),
    expiresAt: expiryWithin(caller, wish.expiresAt),
    maker: makerOf(caller, ports.now()),
  };
  const isDerived = chosen === undefined && grants === undefined && buckets.length <= 1;
  const [poolKey = new Uint8Array(0)] = ports.poolKeys();
  const key = chosen ?? (isDerived ? makeAccessKey(facts, poolKey) : randomAccessKey());
  const value = {
    ...isAdmin && { isAdmin },
    label: facts.label,
    maker: facts.maker,
    keyMark: markOf(poolKey),
  };
  const store = () =>
    isDerived
      ? ports.own.change(madeKeys, { id: key.id, edit: () => value })
      : storeKey(ports, { key, facts });
  await (ports.audited?.({ verb: "create", id: key.id }, store) ?? store());
  return { ...key, expiresAt: facts.expiresAt };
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
  const { buckets, mayWrite, isAdmin = false, expiresAt, grants, label, maker } = facts;
  const value = {
    buckets: buckets && [...buckets],
    mayWrite,
    grants: grants && checkedGrants(grants),
    isAdmin,
    label,
    maker,
    expiresAt,
    sealed: sealSecret({ id, secret }, ports.poolKeys()),
  };
  await ports.own.change(chosenKeys, { id, edit: () => value });
}

function checkRights({ buckets, expiresAt, grants }: AccessRights, now: number): void {
  if (expiresAt !== undefined && expiresAt <= now) {
    throw new SkyringError("bad_setting", "Cannot use expires: expected a time in the future");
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

/** The derived keys that work now, then the stored ones. @throws as Pool.entries() */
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
  for (const { id, madeAt } of records) {
    const key = await workingKey(ports, id);
    if (key === undefined || key.isOutdated && !includesOutdated) continue;
    keys.push({ id, madeAt, ...key.facts });
  }
  return keys;
}

/** A key that works now; undefined when it is unknown, expired or revoked. It needs no quorum. */
export async function liveKey(ports: KeyPorts, id: string): Promise<LiveKey | undefined> {
  const key = await workingKey(ports, id);
  if (key === undefined || key.isSuspended || key.secrets.length === 0) return undefined;
  const grants = activeGrants(grantsOfKey(key.facts), key.facts);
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

/** The rights of a key in one form, however they are stored. */
export function grantsOfKey({ buckets, mayWrite, grants }: Partial<AccessRights>): Grant[] {
  const folders = buckets?.map((bucket) => `${bucket}/`) ?? [""];
  return grants?.map(asGrant) ??
    folders.map((folder) => ({ folder, access: mayWrite ? "write" : "read" }));
}

function searchKeysOf({ maker, pausedFolders = [], ...rights }: Partial<KeyFacts>): string[] {
  return [
    ...grantsOfKey(rights).map((grant) => `folder/${folderOfGrant(grant)}`),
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
  const rights = rightsOf(id);
  if (rights === undefined && id === rootKey?.id) {
    return { facts: allRights, secrets: [rootKey.secret] };
  }
  // Read before the records, which a carry-over may change meanwhile.
  const keys = { current: poolKeys(), former: formerKeys() };
  if (rights !== undefined) {
    if (await own.peek(revokedKeys, id, { tolerate: true }) !== undefined) return undefined;
    const record = await own.peek(madeKeys, id);
    const { keyMark, ...noted } = record?.value ?? {};
    const facts = { ...noted, ...rights, isAdmin: rights.mayWrite && noted.isAdmin === true };
    const secrets = keys.current.map((key) => secretOf(id, key));
    const restored = await restoredSecrets({ own, poolKeys: () => openingKeys(keys) }, id);
    const former = record &&
      formerKeysOf({ ...record, marks: keyMark ? [keyMark] : [] }, keys.former);
    const earlier = restored.length === 0 && former ? [secretOf(id, former.access)] : restored;
    const isOutdated = keyMark !== undefined && earlier.length === 0 &&
      !hasMarkOf([keyMark], keys.current);
    return { facts, secrets: [...secrets, ...earlier], isOutdated };
  }
  const stored = isChosenId(id) ? (await own.peek(chosenKeys, id))?.value : undefined;
  if (stored === undefined) return undefined;
  const secret = openSecret({ id, ...stored }, openingKeys(keys));
  const { sealed: _sealed, buckets, expiresAt, ...facts } = stored;
  const secrets = secret === undefined ? [] : [secret];
  return { facts: { ...facts, buckets, expiresAt }, secrets, isOutdated: secret === undefined };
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
  if (rightsOf(id) !== undefined) {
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
