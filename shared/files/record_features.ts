// Which features a pool must have switched on before it stores a record. It is one rule for every
// way into a pool: a first write, the restore of a backup, and the offers of a pool that has ended.

import { ssoFeature } from "../access/people/sso.ts";
import { grantsFeature } from "../access/people/key_grants.ts";
import * as v from "valibot";
import {
  erasureFeature,
  liveLinksFeature,
  pausedAccessFeature,
  poolSettingsFeature,
  zeroQuotaFeature,
} from "../base/version.ts";
import { hasVersions, type RecordKey, type Value } from "../cluster/consensus/value.ts";
import { decodeCurrent, decodeEntry } from "./file_entry.ts";
import type { FileLabels } from "./file_record.ts";
import {
  accountFolder,
  bucketFolder,
  isOwnName,
  isSecretName,
  linkFolder,
  loginPolicyFolder,
  policyFolder,
  settingsFolder,
  ssoFolder,
  valueHeader,
} from "../names/own_names.ts";
import { loginRulesFeature } from "../access/people/login_policy.ts";

/** The only links that a node of 0.1.0 serves as they are meant. */
const plainLink = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    kind: v.literal("files"),
    password: v.optional(v.never()),
    endedAt: v.optional(v.never()),
  }),
);

/**
 * Matches link records that a node of 0.6.0 would mishandle: it would drop the ID of the file that
 * a link follows, and ignore a changed expiry.
 */
const liveLink = v.pipe(
  v.string(),
  v.parseJson(),
  v.union([v.object({ fileId: v.string() }), v.object({ expiresAt: v.number() })]),
);

/** The record of an access key or of a user, with a key that has grants. */
const limitedKeys = v.pipe(
  v.string(),
  v.parseJson(),
  v.union([
    v.object({ grants: v.array(v.unknown()), sealed: v.unknown() }),
    v.object({
      user: v.object({
        keys: v.pipe(v.array(v.looseObject({})), v.someItem((key) => "grants" in key)),
      }),
    }),
  ]),
);

/** Matches users who are suspended or need a second factor. Nodes of 0.6.0 ignore both. */
const guardedUser = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    user: v.union([
      v.object({ secondFactor: v.object({}) }),
      v.object({ requiresSecondFactor: v.literal(true) }),
      v.object({ suspendedAt: v.number() }),
    ]),
  }),
);

const pausedItem = v.object({ pause: v.object({}) });
const pausedHolder = v.object({
  grants: v.pipe(v.array(v.unknown()), v.someItem((grant) => v.is(pausedItem, grant))),
});

/** Matches a paused link, or a user or group with a paused permission. 0.8.0 ignores the pause. */
const pausedAccess = v.pipe(
  v.string(),
  v.parseJson(),
  v.union([pausedItem, v.object({ user: pausedHolder }), v.object({ group: pausedHolder })]),
);

/** Matches a bucket's record with a quota that 0.9.0 stored, but cannot read. */
const invalidQuota = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    quota: v.pipe(v.number(), v.check((quota) => quota < 1 || !Number.isSafeInteger(quota))),
  }),
);

/** The features that keep out the nodes which would serve or damage this record. */
export function featuresOfRecord(key: RecordKey, { body }: Pick<Value, "body">): readonly string[] {
  if (key.kind !== "file") return [];
  return [
    ...isOwnName(key.name) ? featuresOfOwnRecord(key.name, decodeCurrent(body)?.headers) : [],
    ...hasVersions(body) ? ["versions"] : [],
    ...namesCode(body) ? [erasureFeature] : [],
  ];
}

/** An old node would drop `need` with its next edit, and the collector then deletes the shards. */
function namesCode(body: Uint8Array): boolean {
  const isCoded = (one: { readonly need?: number | undefined } | undefined) =>
    one?.need !== undefined;
  const { current, expiring, objectVersions } = decodeEntry({ body });
  return isCoded(current) || expiring.some(isCoded) ||
    objectVersions.some((item) =>
      item.kind === "page" ? item.coded !== undefined : item.kind === "file" && isCoded(item)
    );
}

/** The same for one of the pool's own records. Without headers, only its name counts. */
export function featuresOfOwnRecord(
  name: string,
  headers: FileLabels["headers"],
): readonly string[] {
  const link = name.startsWith(linkFolder) ? headers?.[valueHeader] : undefined;
  const account = name.startsWith(accountFolder) ? name.slice(accountFolder.length) : undefined;
  return [
    ...isSecretName(name) ? ["secrets"] : [],
    ...account === undefined ? [] : ["accounts"],
    // An old node would let such a user in, and could not remove them.
    ...account !== undefined && /^(users|groups)\/..$/.test(account) ? ["short-names"] : [],
    ...isSecretName(name) && v.is(limitedKeys, headers?.[valueHeader]) ? [grantsFeature] : [],
    ...name.startsWith(ssoFolder) ? [ssoFeature] : [],
    ...name.startsWith(loginPolicyFolder) ? [loginRulesFeature] : [],
    ...account !== undefined && v.is(guardedUser, headers?.[valueHeader])
      ? [loginRulesFeature]
      : [],
    ...name.startsWith(policyFolder) ? [erasureFeature] : [],
    ...name.startsWith(settingsFolder) ? [poolSettingsFeature] : [],
    ...link !== undefined && !v.is(plainLink, link) ? ["links"] : [],
    ...v.is(liveLink, link) ? [liveLinksFeature] : [],
    ...(link ?? account) !== undefined && v.is(pausedAccess, headers?.[valueHeader])
      ? [pausedAccessFeature]
      : [],
    ...name.startsWith(bucketFolder) && v.is(invalidQuota, headers?.[valueHeader])
      ? [zeroQuotaFeature]
      : [],
  ];
}
