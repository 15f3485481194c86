// The grants of keys that can do less than read or write a whole folder: a prefix, and the actions
// that are allowed below it. Access keys and the keys of users have the same ones.

import * as v from "valibot";
import { SkyringError } from "../../base/errors.ts";
import { isOwnName, ownNameRefused } from "../../names/own_names.ts";
import {
  type Access,
  type Action,
  actions,
  actionsOf,
  type Caller,
  type Grant,
  isChange,
  prefixAt,
  sees,
} from "./rights.ts";

/** A grant as it is stored and sent. */
export const keyGrantShape = v.object({
  prefix: v.pipe(
    v.string(),
    v.description(
      'A prefix such as "media/up/", a bucket pattern such as "logs-*/", or "" for everything',
    ),
  ),
  actions: v.array(v.picklist(actions)),
});

export interface KeyGrant {
  readonly prefix: string;
  readonly actions: readonly Action[];
}

/** What a key takes away from the rights of its user. */
export interface KeyLimits {
  readonly access: Access;
  /** They replace `access`. Without them, it applies to all folders of its user. */
  readonly grants?: readonly Grant[] | undefined;
  /** The deleted folders, in which its grants allow nothing. */
  readonly pausedFolders?: readonly { readonly folder: string }[] | undefined;
}

/** A program can store its files and read them, but neither replace nor delete any. */
export const appendOnly: readonly Action[] = ["list", "read", "create"];

/** All keys of a user must fit into one record. */
const grantsMax = 50;
const prefixLengthMax = 1_024;

/**
 * Grants in their stored form. A prefix without a slash is a whole top folder.
 * @throws {SkyringError} bad_setting, forbidden
 */
export function checkedGrants(wishes: readonly KeyGrant[]): v.InferOutput<typeof keyGrantShape>[] {
  if (wishes.length === 0 || wishes.length > grantsMax) {
    throw new SkyringError(
      "bad_setting",
      `Cannot use grants: expected 1 to ${grantsMax}; use shorter prefixes or several keys`,
    );
  }
  return wishes.map((wish) => {
    const name = wish.prefix.replace(/^\//, "").normalize("NFC");
    const prefix = name === "" || name.includes("/") ? name : `${name}/`;
    const why = wish.actions.length === 0
      ? "it needs at least one action"
      : /\/.*\*/s.test(prefix)
      ? "only the bucket name may contain a `*`. A prefix covers every name that begins with it"
      : prefix.length > prefixLengthMax
      ? `it has over ${prefixLengthMax} characters`
      : /\p{Cc}|(^|\/)\.{0,2}\//u.test(prefix)
      ? "no valid name can begin with it"
      : undefined;
    if (why) throw new SkyringError("bad_setting", `Cannot use the prefix ${wish.prefix}: ${why}`);
    if (isOwnName(prefix)) throw ownNameRefused(prefix);
    return { prefix, actions: actions.filter((action) => wish.actions.includes(action)) };
  });
}

/** The grant of a key as a caller has it. */
export function asGrant({ prefix, actions }: KeyGrant): Grant {
  const access = actions.some(isChange) ? "write" : "read";
  return { folder: prefix, access, actions, ...isPatternPrefix(prefix) && { isPattern: true } };
}

/** The inverse of asGrant(), for a list. */
export function keyGrantsOf(grants: readonly Grant[]): v.InferOutput<typeof keyGrantShape>[] {
  return grants.map((grant) => ({ prefix: grant.folder, actions: [...actionsOf(grant)] }));
}

/** Whether the prefix of a stored grant is a pattern of bucket names. */
export function isPatternPrefix(prefix: string): boolean {
  return /^[^/]*\*/.test(prefix);
}

/** The grants for whole buckets, or for all if none are named. */
export function bucketGrants(buckets: readonly string[] | undefined, access: Access): Grant[] {
  return (buckets?.map((bucket) => `${bucket}/`) ?? [""]).map((folder) => ({ folder, access }));
}

/** The folder that a grant lies in, and with which it moves. A pattern has none, and gets "". */
export function folderOfGrant({ folder, isPattern }: Grant): string {
  return isPattern ? "" : folder.replace(/[^/]*$/, "");
}

/** The grants of a key that are in effect, because their folders were not deleted. */
export function activeGrants(
  grants: readonly Grant[],
  { pausedFolders = [] }: Pick<KeyLimits, "pausedFolders">,
): Grant[] {
  return grants.filter((grant) =>
    !pausedFolders.some(({ folder }) => folder === folderOfGrant(grant))
  );
}

/** Whether any of the grants allows a change. */
export function allowsChanges(grants: readonly KeyGrant[]): boolean {
  return grants.some(({ actions }) => actions.some(isChange));
}

/** The limits of a user's key in a request or a response, as grants. */
export function grantsOfUserKey(
  { access, folder, grants }: {
    readonly access: Access;
    readonly folder?: string | null | undefined;
    readonly grants?: readonly KeyGrant[] | undefined;
  },
): Grant[] {
  return grants?.map(asGrant) ?? [{ folder: folder ?? "", access }];
}

/** The grants of a user's key. One without limits has a grant on everything. */
export function grantsOfLimits({ access, grants }: KeyLimits): readonly Grant[] {
  return grants ?? [{ folder: "", access }];
}

/** A user who comes with a key. The result never has a right that the user lacks. */
export function limitedBy(caller: Caller, key: KeyLimits): Caller {
  const mayWrite = caller.mayWrite && grantsOfLimits(key).some(({ access }) => access === "write");
  if (key.grants === undefined) return mayWrite ? caller : { ...caller, mayWrite, isLimited: true };
  const limits = activeGrants(key.grants, key);
  const grants = caller.role === "admin"
    ? limits
    : caller.grants.flatMap((right) => limits.flatMap((limit) => overlapOf(right, limit)));
  const limited: Caller = {
    ...caller,
    role: "member",
    grants,
    maySeed: false,
    mayWrite,
    isLimited: true,
  };
  // `inherited` lists the home folders that the user took over from removed users. `/api/me`
  // returns this list, so remove the folders that this restricted key may not see.
  const inherited = caller.inherited?.filter((folder) => sees(limited, folder));
  return { ...limited, ...inherited && { inherited } };
}

/** What both a right of a user and a limit of their key allow. */
function overlapOf(right: Grant, limit: Grant): Grant[] {
  const common = limit.actions?.filter((action) => actionsOf(right).includes(action));
  if (common?.length === 0) return [];
  const access = common?.some(isChange) === false ? "read" : right.access;
  const allowed = { access, ...common && { actions: common } };
  if (right.folder === "") return [{ ...limit, ...allowed }];
  const prefix = prefixAt(limit, right.folder);
  if (prefix === undefined) return [];
  if (right.folder.startsWith(prefix)) return [{ folder: right.folder, ...allowed }];
  return prefix.startsWith(right.folder) ? [{ folder: prefix, ...allowed }] : [];
}
