// The policy of a bucket: what everybody may do there without a key. Only a part of the policy
// language is understood, and the rest is refused by name: a `Deny` or a condition that was ignored
// would open data.
// Source: Amazon S3 User Guide, "Bucket policies"

import { SkyringError } from "../../base/errors.ts";
import { folderOf } from "../../base/paths.ts";
import { fitsPattern } from "./wildcard.ts";

const bucketActions = ["ListBucket", "GetBucketLocation", "ListBucketMultipartUploads"] as const;
// deno-fmt-ignore
const actions = [
  ...bucketActions, "GetObject", "PutObject", "DeleteObject", "ListMultipartUploadParts",
  "AbortMultipartUpload", "GetObjectTagging", "PutObjectTagging", "DeleteObjectTagging",
] as const;
/** A policy must name these in full: `s3:Get*` must not open deleted and replaced versions. */
const versionActions = ["GetObjectVersion", "GetObjectVersionTagging"] as const;
const arn = "arn:aws:s3:::";
/** As in S3. */
const policyCharactersMax = 20 * 1024;

/** What a policy can allow. */
export type PolicyAction = typeof actions[number] | typeof versionActions[number];

/** A statement that allows something to everybody. */
export interface Grant {
  readonly actions: readonly PolicyAction[];
  /** Patterns for `BUCKET` or `BUCKET/KEY`. */
  readonly resources: readonly string[];
  /** Conditions on the prefix of a list. All must hold, each by one of its values. */
  readonly prefixes: readonly { readonly isPattern: boolean; readonly values: readonly string[] }[];
}

/** What somebody wants to do. For an action on the bucket, `key` is the prefix of the list. */
export interface Attempt {
  readonly action: PolicyAction;
  readonly bucket: string;
  readonly key: string;
  /** Whether it names a version of the object. */
  readonly isVersion?: boolean;
}

/** Whether one of the grants allows it. */
export function allows(grants: readonly Grant[], attempt: Attempt): boolean {
  const { bucket, key, isVersion } = attempt;
  const action = isVersion
    ? versionActions.find((one) => one.replace("Version", "") === attempt.action)
    : attempt.action;
  const isOnBucket = bucketActions.some((one) => one === action);
  const resource = isOnBucket ? bucket : `${bucket}/${key}`;
  return grants.some((grant) =>
    grant.actions.some((one) => one === action) &&
    grant.resources.some((pattern) => fitsPattern(resource, pattern)) &&
    grant.prefixes.every(({ isPattern, values }) =>
      isOnBucket && values.some((value) => isPattern ? fitsPattern(key, value) : key === value)
    )
  );
}

/** Reads the policy of a bucket. @throws {SkyringError} bad_setting, naming what is refused */
export function readPolicy(text: string, { bucket }: { readonly bucket: string }): Grant[] {
  if (text.length > policyCharactersMax) throw refused("it is longer than 20 KiB");
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    throw refused(syntaxFault(text, cause));
  }
  // MinIO gives a policy back with `ID`.
  const { Statement } = fieldsIn(document, ["Version", "Id", "ID", "Statement"]);
  return [Statement].flat().map((statement) => grantOf(statement, bucket));
}

/** Gives a name its new text; undefined removes it. */
type NameEdit = (name: string) => string | undefined;
type NameEdits = Readonly<Record<"resource" | "prefix", NameEdit>>;

/** A statement that readPolicy() has accepted. */
interface Statement {
  readonly Resource: string | readonly string[];
  readonly Condition?: Readonly<Record<string, { readonly "s3:prefix": string | string[] }>>;
}

/**
 * A stored policy with other resources (`BUCKET/KEY`) and other prefixes of lists. A statement that
 * loses all of either is removed. @returns undefined if no statement is left
 */
export function withPolicyNames(
  text: string,
  edit: NameEdits,
): string | undefined {
  return withStatements(text, (all) => all.flatMap((statement) => withNames(statement, edit)));
}

/**
 * Splits a stored policy into what it allows in exactly one folder, and the rest. Together, they
 * allow the same as the policy. A part without statements is undefined.
 */
export function splitPolicy(
  text: string,
  { bucket, folder }: { readonly bucket: string; readonly folder: string },
): (string | undefined)[] {
  return [true, false].map((isInside) => {
    const chosen = (name: string, key: string) =>
      (folderOfPattern(bucket, key) === folder) === isInside ? name : undefined;
    const same = (name: string) => name;
    const byResource = { resource: (name: string) => chosen(name, keyIn(name)), prefix: same };
    const byPrefix = { resource: same, prefix: (key: string) => chosen(key, key) };
    return withStatements(text, (all) =>
      all.flatMap((statement) => {
        // All conditions must hold, so dividing the values of one divides the statement.
        const [first, ...others] = Object.entries(statement.Condition ?? {});
        if (first !== undefined) {
          return withNames({ ...statement, Condition: Object.fromEntries([first]) }, byPrefix).map(
            (part) => ({
              ...part,
              Condition: { ...part.Condition, ...Object.fromEntries(others) },
            }),
          );
        }
        const resources = [statement.Resource].flat().filter((one) =>
          one !== "*" || chosen(one, "")
        );
        return withNames({ ...statement, Resource: resources }, byResource);
      }));
  });
}

/** A policy that allows what either allows. Statements that differ only in resources are merged. */
export function joinPolicies(
  one: string | undefined,
  other: string | undefined,
): string | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return withStatements(one, (first) => {
    const all = [...first, ...[JSON.parse(other).Statement as Statement | Statement[]].flat()];
    const alike = Map.groupBy(all, (statement) => JSON.stringify({ ...statement, Resource: 0 }));
    return [...alike.values()].flatMap((group) => {
      const Resource = [...new Set(group.flatMap((statement) => statement.Resource))];
      return group.slice(0, 1).map((statement) => ({ ...statement, Resource }));
    });
  });
}

/** The innermost folder that contains every key which fits a pattern. */
export function folderOfPattern(bucket: string, key: string): string {
  const fixed = key.replace(/[*?].*/s, "");
  return `${bucket}/${folderOf(fixed)}`;
}

/** The pattern for keys in a resource; "" if it names only the bucket. */
export function keyIn(resource: string): string {
  return resource.replace(/^[^/]*\/?/, "");
}

function withStatements(
  text: string,
  edit: (statements: Statement[]) => Statement[],
): string | undefined {
  const document: { readonly Statement: Statement | Statement[] } = JSON.parse(text);
  const statements = edit([document.Statement].flat());
  return statements.length === 0
    ? undefined
    : JSON.stringify({ ...document, Statement: statements });
}

function withNames(statement: Statement, edit: NameEdits): Statement[] {
  const Resource = [statement.Resource].flat().flatMap((one) => {
    const next = one === "*" ? one : edit.resource(one.slice(arn.length));
    return next === undefined ? [] : [one === "*" ? one : arn + next];
  });
  const conditions = Object.entries(statement.Condition ?? {}).map(([operator, test]) =>
    [operator, {
      "s3:prefix": [test["s3:prefix"]].flat().flatMap((one) => edit.prefix(one) ?? []),
    }] as const
  );
  const isEmpty = Resource.length === 0 ||
    conditions.some(([, test]) => test["s3:prefix"].length === 0);
  const kept = statement.Condition && { Condition: Object.fromEntries(conditions) };
  return isEmpty ? [] : [{ ...statement, Resource, ...kept }];
}

function grantOf(statement: unknown, bucket: string): Grant {
  const known = ["Sid", "Effect", "Principal", "Action", "Resource", "Condition"];
  const { Effect, Principal, Action, Resource, Condition = {} } = fieldsIn(statement, known);
  if (Effect !== "Allow") throw refused(`the Effect ${JSON.stringify(Effect)} is not supported`);
  const isNamed = typeof Principal === "object" && !Array.isArray(Principal);
  const principals = textsIn(isNamed ? fieldsIn(Principal, ["AWS"]).AWS : Principal, "Principal");
  const other = principals.find((one) => one !== "*");
  if (other !== undefined) throw refused(`the Principal ${other} is not supported, only "*"`);
  const conditions = Object.entries(fieldsIn(Condition, ["StringEquals", "StringLike"]));
  return {
    actions: textsIn(Action, "Action").flatMap(actionsOf),
    resources: textsIn(Resource, "Resource").map((resource) => patternOf(resource, bucket)),
    prefixes: conditions.map(([operator, tests]) => ({
      isPattern: operator === "StringLike",
      values: textsIn(fieldsIn(tests, ["s3:prefix"])["s3:prefix"], "s3:prefix"),
    })),
  };
}

function actionsOf(pattern: string): PolicyAction[] {
  const found = [...actions, ...(/[*?]/.test(pattern) ? [] : versionActions)].filter((one) =>
    fitsPattern(`s3:${one}`.toLowerCase(), pattern.toLowerCase())
  );
  if (found.length === 0) throw refused(`the Action ${pattern} cannot be granted to everyone`);
  return found;
}

function patternOf(resource: string, bucket: string): string {
  const pattern = resource.startsWith(arn) ? resource.slice(arn.length) : resource;
  const isOurs = (pattern !== resource || pattern === "*") &&
    fitsPattern(bucket, pattern.split("/", 1)[0] ?? "");
  if (!isOurs) throw refused(`the Resource ${resource} is not in the bucket ${bucket}`);
  return pattern;
}

function fieldsIn(value: unknown, known: readonly string[]): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw refused(`expected an object with ${known.join(", ")}`);
  }
  const other = Object.keys(value).find((name) => !known.includes(name));
  if (other !== undefined) throw refused(`${other} is not supported`);
  return { ...value };
}

function textsIn(value: unknown, name: string): readonly string[] {
  const list: unknown[] = [value].flat();
  if (list.length === 0 || !list.every((one) => typeof one === "string")) {
    throw refused(`${name} must be a string or a list of strings`);
  }
  if (list.some((one) => one.includes("${"))) {
    throw refused(`variables in ${name} are not supported`);
  }
  return list;
}

function refused(reason: string): SkyringError {
  return new SkyringError("bad_setting", `Cannot use this policy: ${reason}`);
}

/** The usual policies. `download` lets nobody list the names. */
export const publicLevels = ["none", "download", "list", "upload", "public"] as const;
/** One of them. */
export type PublicLevel = typeof publicLevels[number];

const uploads = ["PutObject", "AbortMultipartUpload", "ListMultipartUploadParts"] as const;
const levelActions: Readonly<Record<PublicLevel, readonly PolicyAction[]>> = {
  none: [],
  download: ["GetObject"],
  list: ["GetObject", "ListBucket"],
  upload: uploads,
  public: ["GetObject", "ListBucket", ...uploads, "DeleteObject"],
};

/** The document of a usual policy; undefined for `none`. */
export function policyOf(level: PublicLevel, bucket: string): string | undefined {
  if (level === "none") return undefined;
  const statement = {
    Effect: "Allow",
    Principal: { AWS: ["*"] },
    Action: ["GetBucketLocation", ...levelActions[level]].map((action) => `s3:${action}`),
    Resource: [arn + bucket, `${arn}${bucket}/*`],
  };
  return JSON.stringify({ Version: "2012-10-17", Statement: [statement] });
}

/** The usual policy that allows the same in the whole bucket, or `custom`. */
export function levelOf(grants: readonly Grant[], bucket: string): PublicLevel | "custom" {
  const isWhole = ({ resources, prefixes }: Grant) =>
    prefixes.length === 0 && resources.every((one) => [bucket, `${bucket}/*`, "*"].includes(one));
  if (!grants.every(isWhole)) return "custom";
  // Programs differ in which of the lesser actions they add.
  const main = ["GetObject", "ListBucket", "PutObject", "DeleteObject"] as const;
  const level = publicLevels.find((one) =>
    main.every((action) =>
      levelActions[one].includes(action) === allows(grants, { action, bucket, key: "x" })
    )
  );
  return level === undefined || (level === "none" && grants.length > 0) ? "custom" : level;
}

/** Where a policy stops being JSON. The parser gives no position for some trailing commas. */
function syntaxFault(text: string, { message }: SyntaxError): string {
  const lineAt = (index: number): number => text.slice(0, index).split("\n").length;
  const slip = [...text.matchAll(/"(?:[^"\\\n]|\\.)*"|(\/[/*]|#|,(?=\s*[\]}]))/g)]
    .find(([, found]) => found !== undefined);
  if (slip !== undefined) {
    const what = slip[1] === "," ? "a trailing comma" : "a comment";
    return `line ${lineAt(slip.index)} has ${what}, which JSON does not allow`;
  }
  const position = /position (\d+)/.exec(message)?.[1];
  return `${position === undefined ? "it" : `line ${lineAt(Number(position))}`} is not JSON`;
}
