// One view of all credentials that depend on a pool key: links, S3 access keys and users' keys.
// Each can be carried over from an earlier key to the current one, so that its holder notices no
// change. An earlier key is never accepted as such, so it cannot create a new credential.

import { Buffer } from "node:buffer";
import type { CredentialRow } from "../../../../shared/api/revocation_answers.ts";
import type { CredentialKeys } from "../../../platform/net/admission/group_keys.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { OwnRecord } from "../../files/own/record_index.ts";
import { madeKeys, revokeUnaudited } from "../auth/access_keys.ts";
import { secretOf } from "../auth/derived_keys.ts";
import { restoredSecretRecords } from "../auth/restored_secrets.ts";
import { chosenKeys, markOf, marksIn, openSecret, sealSecret } from "../auth/stored_keys.ts";
import { expiryOf, type LinkRecord, linkRecords } from "../links/link_records.ts";
import {
  type StoredKey,
  type StoredUser,
  userRecords,
  withKeyChanged,
  withKeysRevoked,
} from "../people/account_records.ts";
import { editUser } from "../people/user_changes.ts";
import { finishLinkRevocation } from "../links/link_list.ts";
import { upgradeDerivedKey } from "../../../../shared/formats/v0_11/derived_key.ts";
import { marksOf } from "../auth/former_keys.ts";

export interface CredentialPorts {
  readonly own: OwnRecords;
  /** The current access keys, newest first. */
  readonly poolKeys: () => readonly Uint8Array[];
  readonly now: () => number;
}

export interface KeyedCredential {
  readonly row: CredentialRow;
  readonly ownerId: string | undefined;
  readonly madeAt: number;
  /** The fingerprints of the keys that it depends on. Empty if they are unknown. */
  readonly marks: readonly string[];
  /** True for a link that reveals no later content without a password. */
  readonly isHarmless?: boolean;
  /** True for a link without a password: each pool key gives it a working URL. */
  readonly worksWithAnyKey?: boolean;
  /** True for a user's key that a revocation has paused. */
  readonly isPaused?: boolean | undefined;
  /** True for a device's key: only its S3 signatures depend on a pool key. */
  readonly isHashed?: boolean | undefined;
  /** Records which key it depends on. Absent if its secret is sealed, which shows the key. */
  readonly setMark?: (keyMark: string) => Promise<void>;
  /** Makes it work under the current key as it did under `former`, if that is still known. */
  carryOver(former: CredentialKeys | undefined): Promise<void>;
  /** Revokes a key. A link loses its former URL, and keeps that of the current key. */
  discard(): Promise<void>;
}

/** The kinds of records that listKeyedCredentials() reads. */
export const credentialKinds = [
  linkRecords,
  madeKeys,
  chosenKeys,
  userRecords,
  restoredSecretRecords,
] as const;

/** The unexpired credentials in this node's catalog. */
export function listKeyedCredentials(ports: CredentialPorts): KeyedCredential[] {
  const { own, now } = ports;
  const restored = new Map(
    own.localIndex(restoredSecretRecords).all().map(({ id, value }) => [id, marksIn(value.sealed)]),
  );
  const links = own.localIndex(linkRecords).all()
    .filter(({ id, value }) => value.endedAt === undefined && expiryOf(id, value) > now())
    .map((record) => linkOf(ports, record));
  const derived = [...links, ...derivedKeys(ports)]
    .map((one) => ({ ...one, marks: restored.get(one.row.id) ?? one.marks }));
  return [...derived, ...storedKeys(ports), ...userKeys(ports)];
}

/** Whether a key has an admin's permissions, and so could fetch a new pool secret. */
export function isAdminKey({ role }: StoredUser, { grants }: StoredKey): boolean {
  return role === "admin" && grants === undefined;
}

/** Seals a secret with the current keys, if one of `former` opens it. */
export function sealAgain(
  { poolKeys }: CredentialPorts,
  { id, sealed, former }: {
    readonly id: string;
    readonly sealed: string[];
    readonly former: readonly (CredentialKeys | undefined)[];
  },
): string[] {
  const secret = openSecret({ id, sealed }, former.flatMap((keys) => keys ? [keys.access] : []));
  return secret === undefined ? sealed : sealSecret({ id, secret }, poolKeys());
}

function linkOf(ports: CredentialPorts, { id, value }: OwnRecord<LinkRecord>): KeyedCredential {
  const { own, poolKeys } = ports;
  const { kind, maker, fileId, password } = value;
  const label = kind === "files" ? value.location ?? value.names.join(", ") : value.folder;
  const setMark = async (keyMark: string): Promise<void> => {
    await own.changeIfThere(linkRecords, { id, edit: (link) => ({ ...link, keyMark }) });
  };
  return {
    row: { id, kind: "link", label, owner: maker?.name ?? value.publisher ?? null, mayKeep: true },
    ownerId: maker?.id,
    madeAt: value.createdAt,
    marks: marksOf(value),
    isHarmless: password !== undefined || value.dataSet !== undefined ||
      (kind !== "folder" && fileId === undefined),
    worksWithAnyKey: password === undefined,
    setMark,
    carryOver: (former) =>
      keepSecret(ports, {
        id,
        former,
        derive: ({ share }) => Buffer.from(share).toString("base64"),
      }),
    async discard() {
      if (password !== undefined) return await finishLinkRevocation(ports, id);
      await setMark(markOf(poolKeys()[0] ?? new Uint8Array(0)));
      await own.remove(restoredSecretRecords, id);
    },
  };
}

function* derivedKeys(ports: CredentialPorts): Generator<KeyedCredential> {
  const { own, now } = ports;
  for (const { id, madeAt, value } of own.localIndex(madeKeys).all()) {
    if ((upgradeDerivedKey(id).expiresAt ?? Infinity) <= now()) continue;
    const { label = id, maker } = value;
    yield {
      row: { id, kind: "access-key", label, owner: maker?.name ?? null, mayKeep: true },
      ownerId: undefined,
      madeAt,
      marks: marksOf(value),
      async setMark(keyMark) {
        await own.changeIfThere(madeKeys, { id, edit: (key) => ({ ...key, keyMark }) });
      },
      carryOver: (former) =>
        keepSecret(ports, { id, former, derive: ({ access }) => secretOf(id, access) }),
      discard: () => revokeUnaudited(ports, id),
    };
  }
}

function* storedKeys(ports: CredentialPorts): Generator<KeyedCredential> {
  const { own, now } = ports;
  for (const { id, madeAt, value } of own.localIndex(chosenKeys).all()) {
    const { label = id, maker, expiresAt = Infinity } = value;
    if (expiresAt <= now()) continue;
    yield {
      row: { id, kind: "access-key", label, owner: maker?.name ?? null, mayKeep: true },
      ownerId: undefined,
      madeAt,
      marks: marksIn(value.sealed),
      async carryOver(former) {
        await own.changeIfThere(chosenKeys, {
          id,
          edit: (key) => ({ ...key, sealed: sealAgain(ports, { ...key, id, former: [former] }) }),
        });
      },
      discard: () => revokeUnaudited(ports, id),
    };
  }
}

function* userKeys(ports: CredentialPorts): Generator<KeyedCredential> {
  const { own, now } = ports;
  for (const { id: name, value: { user } } of own.localIndex(userRecords).all()) {
    if (user === null) continue;
    for (const key of user.keys) {
      const { id, label, madeAt, sealed, isPaused, expiresAt = Infinity } = key;
      if (sealed.length === 0 || expiresAt <= now()) continue;
      yield {
        row: { id, kind: "user-key", label, owner: name, mayKeep: !isAdminKey(user, key) },
        ownerId: user.id,
        madeAt,
        marks: marksIn(sealed),
        isPaused,
        isHashed: key.isHashed,
        async carryOver(former) {
          const resume = (one: StoredKey): Partial<StoredKey> => ({
            isPaused: undefined,
            sealed: sealAgain(ports, { ...one, former: [former] }),
          });
          await editUser(own, { name, edit: (last) => withKeyChanged(last, id, resume) });
        },
        async discard() {
          // Revoking a key would also revoke the links and keys that were created with it.
          const disable = (last: StoredUser): StoredUser =>
            withKeyChanged(last, id, () => ({ hash: "", sealed: [] }));
          const revoke = (last: StoredUser): StoredUser => withKeysRevoked(last, id);
          await editUser(own, { name, edit: hasDependants(own, id) ? disable : revoke });
        },
      };
    }
  }
}

function hasDependants(own: OwnRecords, keyId: string): boolean {
  const keys = [
    ...own.localIndex(madeKeys).all().map(({ value }) => value),
    ...own.localIndex(chosenKeys).all().map(({ value }) => value),
    ...own.localIndex(userRecords).all().flatMap(({ value }) => value.user?.keys ?? []),
  ];
  return keys.some(({ maker }) => maker?.key === keyId) ||
    own.localIndex(linkRecords).all().some(({ value }) => value.makerKey === keyId);
}

/** Stores the secret that `former` derived for one link or key, or reseals a still earlier one. */
async function keepSecret(
  ports: CredentialPorts,
  { id, former, derive }: {
    readonly id: string;
    readonly former: CredentialKeys | undefined;
    readonly derive: (former: CredentialKeys) => string;
  },
): Promise<void> {
  if (former === undefined) return;
  await ports.own.change(restoredSecretRecords, {
    id,
    edit: (known) => ({
      sealed: known === undefined
        ? sealSecret({ id, secret: derive(former) }, ports.poolKeys())
        : sealAgain(ports, { ...known, id, former: [former] }),
    }),
  });
}
