// What follows from the claims of an OpenID Connect provider: whether a person is admitted, their
// role and groups, and which name they get.

import { unquoted } from "../../base/pasted.ts";
import { isAccountName, slugOf } from "./account_forms.ts";
import type { Role } from "./rights.ts";

/** Where a login begins, and where the provider sends the browser back to. */
export const ssoPath = "/login/sso";
export const ssoCallbackPath = `${ssoPath}/callback`;

/** Whom a pool admits. */
export interface Admission {
  readonly allowGroups: readonly string[];
  readonly adminGroups: readonly string[];
  readonly everybody: boolean;
  readonly groupsClaim: string;
}

/** What a provider says about a person, in the ID token or by UserInfo. */
export type Claims = Readonly<Record<string, unknown>>;

export interface Verdict {
  /** The person's groups at the provider. */
  readonly groups: readonly string[];
  /** False if the claim for groups is missing, and not just empty. */
  readonly hasClaim: boolean;
  readonly isAdmitted: boolean;
  /** undefined if the pool names no admin group, and so keeps the roles that its admins give. */
  readonly role: Role | undefined;
}

const dayMs = 86_400_000;
const numbersMax = 99;

/** Judges a person. Providers differ in where they tell the groups, so all sources count. */
export function verdictOf(rule: Admission, sources: readonly Claims[]): Verdict {
  const told = sources.map((claims) => claimAt(claims, rule.groupsClaim));
  const groups = [...new Set(told.flatMap(namesIn).map(plainGroup))];
  const isIn = (wanted: readonly string[]) =>
    wanted.flatMap(spellingsOf).some((one) => groups.includes(one));
  const isAdmin = isIn(rule.adminGroups);
  return {
    groups,
    hasClaim: told.some((claim) => claim !== undefined),
    isAdmitted: rule.everybody || isAdmin || isIn(rule.allowGroups),
    role: rule.adminGroups.length === 0 ? undefined : isAdmin ? "admin" : "member",
  };
}

/**
 * The pool groups that follow any of a person's groups. Only case is ignored: people can often
 * create groups at the provider, so a similar name must not be enough.
 */
export function poolGroupsOf<Group extends { readonly follows?: readonly string[] | undefined }>(
  { groups }: Verdict,
  poolGroups: ReadonlyMap<string, Group>,
): Map<string, Group> {
  const theirs = new Set(groups.map((one) => one.toLowerCase()));
  return new Map(
    [...poolGroups].filter(([name, { follows = [name] }]) =>
      follows.flatMap(spellingsOf).some((one) => theirs.has(one.toLowerCase()))
    ),
  );
}

/** A claim by its name, or by a path such as `realm_access.roles`. Names may contain dots too. */
function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== "object" || claims === null) return undefined;
  const entries = Object.entries(claims);
  return entries.find(([name]) => name === path)?.[1] ??
    entries.filter(([name]) => path.startsWith(`${name}.`))
      .map(([name, inner]) => claimAt(inner, path.slice(name.length + 1))).find(Boolean);
}

/** A claim has one name, a list of names, or names as the keys of an object, as in Zitadel. */
function namesIn(claim: unknown): string[] {
  if (typeof claim !== "object" || claim === null || Array.isArray(claim)) {
    return [claim].flat().filter((one) => typeof one === "string");
  }
  return Object.entries(claim).filter(([, value]) => value).map(([name]) => name);
}

/** Keycloak writes a group as a path. */
function plainGroup(name: string): string {
  return name.replace(/^\//, "");
}

/**
 * What an admin may mean by a name. It may be pasted with spaces or quotes, and a Mac may write an
 * accent as a separate character. The provider's names are never changed in this way.
 */
function spellingsOf(typed: string): string[] {
  return [typed, unquoted(typed) || typed].flatMap((one) => [one, one.normalize("NFC")])
    .map(plainGroup);
}

/** The names to try for a new user, the best first. A name is also a folder, so it may be taken. */
export function namesFor(claims: Claims): string[] {
  const wishes = ["preferred_username", "email", "name"].map((claim) => claims[claim])
    .filter((text) => typeof text === "string").map((text) => slugOf(text.split("@")[0] ?? "", 28));
  const base = wishes.find((wish) => wish !== "" && isAccountName(`${wish}-2`)) ?? "user";
  return Array.from({ length: numbersMax }, (_, at) => at === 0 ? base : `${base}-${at + 1}`)
    .filter(isAccountName);
}

/**
 * When the keys of a user pause, in ms; undefined if never. Only a login tells a pool that the
 * provider still knows a person.
 */
export function keysPauseAt(
  { sso: link, keysPaused }: {
    readonly sso?: { readonly issuer: string; readonly seenAt: number } | undefined;
    readonly keysPaused?: boolean | undefined;
  },
  setting: { readonly issuer: string; readonly keyDays: number } | undefined,
): number | undefined {
  if (keysPaused) return 0;
  if (link === undefined || link.issuer !== setting?.issuer) return undefined;
  return setting.keyDays === 0 ? undefined : link.seenAt + setting.keyDays * dayMs;
}
