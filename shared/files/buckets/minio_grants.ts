// Turns the policies of a MinIO key into grants, and says how those differ from the policies. Where
// a policy says something that no grant can, the key gets less, and never more files.

import type { KeyGrant } from "../../access/people/key_grants.ts";
import { type Action, actions } from "../../access/people/rights.ts";
import { covers, denialsOf, partsOf, type Place, placesOf, type Policies } from "./minio_policy.ts";
import { patternsOverlap } from "./wildcard.ts";

/** What a key gets for its policies. */
export interface Translation {
  readonly grants: readonly KeyGrant[];
  /** Whether it may change the settings of its buckets, and bypass governance. */
  readonly isAdmin: boolean;
  /** Such as "no longer s3:GetObject on media/*.jpg: ...". */
  readonly differences: readonly string[];
}

/** For each action: the action of MinIO that it needs, and others that no Deny may hit. */
const mainActions: Readonly<Record<Action, readonly string[]>> = {
  list: ["ListBucket", "ListBucketVersions"],
  read: ["GetObject", "GetObjectVersion"],
  create: ["PutObject"],
  replace: ["PutObject"],
  delete: ["DeleteObject", "DeleteObjectVersion"],
};

/** `write`: all actions in a whole bucket. `settings` and `bypass` are those of an admin key. */
type Right = Action | "write" | "settings" | "bypass";

/** The other actions of MinIO, by the right that includes them here. */
// deno-fmt-ignore
const sideActions: Readonly<Record<Right, readonly string[]>> = {
  list: [
    "ListBucketVersions", "ListBucketMultipartUploads", "GetBucketPolicy", "GetBucketTagging",
    "GetLifecycleConfiguration", "GetBucketObjectLockConfiguration",
  ],
  read: ["GetObjectVersion", "GetObjectTagging", "GetObjectRetention", "GetObjectLegalHold"],
  create: ["AbortMultipartUpload", "PutObjectRetention", "PutObjectLegalHold"],
  replace: ["PutObjectTagging", "DeleteObjectTagging"],
  delete: ["DeleteObjectVersion"],
  write: ["DeleteBucket", "PutBucketTagging"],
  settings: [
    "PutBucketPolicy", "DeleteBucketPolicy", "PutBucketVersioning", "PutLifecycleConfiguration",
    "PutBucketObjectLockConfiguration",
  ],
  bypass: ["BypassGovernanceRetention"],
};

const rights: readonly Right[] = [...actions, "write", "settings", "bypass"];

/** The grants that allow what the policies allow, as far as grants can. */
export function grantsOfPolicies(policies: Policies): Translation {
  const given = new Map<Right, readonly string[]>(actions.map((action) => {
    const sure = placesOf(policies, mainActions[action])
      .flatMap(({ pattern, doubt }) => doubt === undefined && partsOf(pattern) ? [pattern] : []);
    return [action, widest(sure)];
  }));
  const patternsFor = (right: Right) => given.get(right) ?? [];
  const has = (right: Right, pattern: string) =>
    patternsFor(right).some((one) => covers(one, pattern));
  const patterns = [...new Set(actions.flatMap(patternsFor))];
  const whole = patterns.filter((one) =>
    partsOf(one)?.[1] === "" && actions.every((action) => has(action, one))
  );
  given.set("write", whole);
  const ofAdmin = [["settings", whole], ["bypass", patternsFor("delete")]] as const;
  const isAdmin = patternsFor("delete").length > 0 &&
    ofAdmin.every(([right, wanted]) =>
      sideActions[right].every((name) => {
        const had = placesOf(policies, [name]).filter(({ doubt }) => doubt === undefined);
        return wanted.every((one) => had.some(({ pattern }) => covers(pattern, one)));
      })
    );
  for (const [right, wanted] of isAdmin ? ofAdmin : []) given.set(right, wanted);
  const grants = patterns.map((pattern) => ({
    prefix: pattern.replace(/\*+$/, "").replace(/^\*+\/$/, ""),
    actions: actions.filter((action) => patternsFor(action).includes(pattern)),
  }));
  return { grants, isAdmin, differences: differencesOf(policies, patternsFor) };
}

function differencesOf(policies: Policies, given: (right: Right) => readonly string[]): string[] {
  const found: (readonly [name: string, change: string, where: string])[] = [];
  const compare = (names: readonly string[], right: Right) => {
    for (const place of placesOf(policies, names)) {
      const loss = lossOf(place, { given: given(right), isList: /Bucket|Life/.test(`${names}`) });
      if (loss !== undefined) found.push([names[0] ?? "", "no longer", loss]);
    }
  };
  for (const action of actions) compare(mainActions[action], action);
  for (const right of rights) {
    for (const name of sideActions[right]) {
      compare([name], right);
      const denials = denialsOf(policies, name);
      for (const one of given(right)) {
        const isDenied = denials.some(({ pattern }) => patternsOverlap(pattern, one));
        if (isDenied) found.push([name, "now also", `${one}, despite its Deny statement`]);
      }
    }
  }
  const alike = Map.groupBy(found, ([, change, where]) => `${change} ${where}`).values();
  return Array.from(alike, (group) => {
    const names = [...new Set(group.map(([name]) => `s3:${name}`))];
    const more = names.length > 4 ? ` and ${names.length - 4} more` : "";
    return `${group[0]?.[1]} ${names.slice(0, 4).join(", ")}${more} on ${group[0]?.[2]}`;
  });
}

/** What is missing of a place, and why; undefined if the given patterns have all of it. */
function lossOf(
  { pattern, doubt }: Place,
  { given, isList }: { readonly given: readonly string[]; readonly isList: boolean },
): string | undefined {
  const wider = given.filter((one) => covers(one, pattern));
  if (wider.length === 0) {
    const why = doubt ?? (partsOf(pattern) ? undefined : "Skyring supports only prefix patterns");
    return why === undefined ? pattern : `${pattern} (${why})`;
  }
  // In MinIO, a `*` in the name of the bucket may also stand for folders.
  const isExact = isList || wider.some((one) => /^[^*]*(\*\/)?\*$/.test(one));
  return isExact ? undefined : `names matching ${pattern} in which the first * spans a slash`;
}

/** Those patterns that lie in no other one. */
function widest(patterns: readonly string[]): string[] {
  const distinct = [...new Set(patterns.map((one) => one.replace(/\*+/g, "*")))];
  return distinct.filter((one) => !distinct.some((other) => other !== one && covers(other, one)));
}
