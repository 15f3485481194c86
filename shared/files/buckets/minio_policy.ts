// Where the policies of a MinIO key allow an action, as patterns of names such as `app-*/up/*`. An
// action on a bucket counts as one on all its names, and a list with a prefix as one below that.
// Source: MinIO, "Policy Based Access Control", and the answers of its release 2025-01-20

import * as v from "valibot";
import { fitsPattern, patternsOverlap } from "./wildcard.ts";

const texts = v.pipe(
  v.union([v.string(), v.array(v.string())]),
  v.transform((one) => [one].flat()),
);

/** A statement of a policy of MinIO. */
export const statementShape = v.object({
  Effect: v.string(),
  Action: v.nullish(texts),
  NotAction: v.nullish(texts),
  Resource: v.nullish(texts),
  NotResource: v.nullish(texts),
  Condition: v.nullish(v.record(v.string(), v.record(v.string(), v.unknown())), {}),
});

export type Statement = v.InferOutput<typeof statementShape>;

/** Names for which a policy allows or denies an action. */
export interface Place {
  readonly pattern: string;
  /** Why that is not sure for all of these names, such as a condition on the address. */
  readonly doubt?: string | undefined;
}

/** The policies of a key, which must all allow an action. Each is a list of statements. */
export interface Policies {
  readonly all: readonly (readonly Statement[])[];
  /** What the variable `aws:username` stands for. */
  readonly user: string;
}

const arn = "arn:aws:s3:::";

/** Where the first action is allowed, and none of the actions is denied. They have no `s3:`. */
export function placesOf(policies: Policies, actions: readonly string[]): Place[] {
  const { all, user } = policies;
  const [first = [], ...others] = all.map((statements) =>
    statements.filter(({ Effect }) => Effect === "Allow")
      .flatMap((statement) => placesIn(statement, { action: actions[0] ?? "", user }))
  );
  const allowed = others.reduce(
    (places, next) => places.flatMap((one) => next.flatMap((other) => common(one, other))),
    first,
  );
  const [denials = [], ...partial] = actions.map((action) => denialsOf(policies, action));
  return allowed
    .filter(({ pattern }) => !denials.some((one) => !one.doubt && covers(one.pattern, pattern)))
    .map((place) =>
      [denials, ...partial].flat().some(({ pattern }) => patternsOverlap(pattern, place.pattern))
        ? { ...place, doubt: "a Deny statement applies to part of it" }
        : place
    );
}

/** Where an action is denied. */
export function denialsOf({ all, user }: Policies, action: string): Place[] {
  return all.flat().filter(({ Effect }) => Effect !== "Allow")
    .flatMap((statement) => placesIn(statement, { action, user }));
}

/** Whether a pattern fits all names that another one fits. It may miss that with `?`. */
export function covers(wide: string, narrow: string): boolean {
  return wide === narrow || (!wide.includes("?") && fitsPattern(narrow, wide));
}

/** The two parts of a pattern for all names with a prefix; undefined for any other pattern. */
export function partsOf(pattern: string): readonly [bucket: string, prefix: string] | undefined {
  const [, bucket, prefix = ""] = /^([^/?]+)\/([^*?]*)\*+$/s.exec(pattern) ?? [];
  return bucket === undefined ? undefined : [bucket, prefix];
}

function placesIn(
  { Effect, Action, NotAction, Resource, NotResource, Condition }: Statement,
  { action, user }: { readonly action: string; readonly user: string },
): Place[] {
  const names = (patterns: readonly string[]) =>
    patterns.some((pattern) => fitsPattern(`s3:${action}`, pattern));
  if (NotAction?.length ? names(NotAction) : !names(Action ?? [])) return [];
  if (NotResource?.length) return [{ pattern: "*/*", doubt: "its policy has a NotResource" }];
  const plain = (text: string) => text.replace(/\$\{aws:user(name|id)\}/g, () => user);
  const tests = Object.entries(Condition).flatMap(([operator, values]) =>
    Object.entries(values).map(([name, value]) => ({ name: `${operator} ${name}`, value }))
  );
  const ofPrefix = /^ListBucket(Versions)?$/.test(action)
    ? tests.find(({ name }) => /^String(Like|Equals) s3:prefix$/.test(name))
    : undefined;
  const other = tests.find((test) => test !== ofPrefix);
  // A list with the prefix of a folder shows all names in it.
  const lists = [ofPrefix?.value ?? "*"].flat().map((one) => plain(`${one}`).replace(/\/$/, "/*"));
  return (Resource ?? []).flatMap((resource) => {
    const pattern = plain(resource.replace(arn, "")).replace(/^[^/]*\*$/, "$&/*");
    // MinIO tries a wildcard on `BUCKET/`, so `*-prod` fits no bucket. As a Deny it holds here all
    // the same, since its author wanted those buckets closed.
    const bare = Effect === "Allow" ? /^[^/*?]+$/ : /^[^/]+$/;
    const [bucket] = bare.exec(pattern) ?? /^[^/]+(?=\/\**$)/.exec(pattern) ?? [];
    if (!/Bucket|Lifecycle/.test(action)) return /[/*?]/.test(pattern) ? [pattern] : [];
    return bucket === undefined ? [] : lists.map((list) => `${bucket}/${list}`);
  }).map((pattern) => ({
    pattern: pattern.replace(/\$\{.*?\}/g, "*"),
    doubt: other ? `its policy has the condition ${other.name}` : variableIn(pattern),
  }));
}

function variableIn(pattern: string): string | undefined {
  const [variable] = /\$\{.*?\}/.exec(pattern) ?? [];
  return variable && `its policy has the variable ${variable}`;
}

/** The names that two places share. */
function common(one: Place, other: Place): Place[] {
  if (!patternsOverlap(one.pattern, other.pattern)) return [];
  const doubt = one.doubt ?? other.doubt;
  const narrower = (left: string, right: string) =>
    covers(left, right) ? right : covers(right, left) ? left : undefined;
  const pattern = narrower(one.pattern, other.pattern);
  if (pattern !== undefined) return [{ pattern, doubt }];
  const [left, right] = [partsOf(one.pattern), partsOf(other.pattern)];
  const bucket = left && right && narrower(left[0], right[0]);
  const rest = left && right && narrower(`${left[1]}*`, `${right[1]}*`);
  if (!bucket || !rest) return [{ ...other, doubt: `its user has only ${one.pattern}` }];
  // A `*` in the name of a bucket may also stand for folders.
  return [`${bucket}/${rest}`, `${bucket}/*/${rest}`].map((pattern) => ({ pattern, doubt }));
}
