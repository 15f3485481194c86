// Turns the users and service accounts of MinIO into access keys. A key here reads or writes whole
// buckets. Where a policy says anything finer, the key gets less or is left out, and never more.
// Source: the files of `mc admin cluster iam export`

import * as v from "valibot";
import { fitsPattern } from "./wildcard.ts";

const texts = v.pipe(
  v.union([v.string(), v.array(v.string())]),
  v.transform((one) => [one].flat()),
);
const statement = v.looseObject({
  Effect: v.string(),
  Action: v.optional(texts, []),
  Resource: v.optional(texts, []),
});
const policy = v.object({ Statement: v.nullish(v.array(statement), []) });
const byName = <Item extends v.GenericSchema>(item: Item) =>
  v.nullish(v.record(v.string(), item), {});
const mapping = byName(v.object({ policy: v.string() }));

/** The files of an export, by their names without `.json`. */
export const minioExportShape = v.object({
  policies: byName(policy),
  users: byName(v.object({ secretKey: v.string(), status: v.string() })),
  groups: byName(v.object({ members: v.nullish(v.array(v.string()), []), status: v.string() })),
  svcaccts: byName(v.object({
    parent: v.string(),
    secretKey: v.string(),
    status: v.string(),
    sessionPolicy: v.nullish(policy),
    expiration: v.nullish(v.string()),
  })),
  user_mappings: mapping,
  group_mappings: mapping,
});

type MinioExport = v.InferOutput<typeof minioExportShape>;
type Statements = readonly v.InferOutput<typeof statement>[];

/** A key as POST /api/access takes it. Without `buckets`, it opens all. */
export interface ImportedKey {
  readonly id: string;
  readonly secret: string;
  readonly rights: "read" | "write" | "admin";
  readonly buckets?: readonly string[];
  readonly expires?: number;
}

/** A key, or why there is none. */
export type KeyOutcome = ImportedKey | { readonly id: string; readonly why: string };

const everything: Statements = [{ Effect: "Allow", Action: ["*"], Resource: ["arn:aws:s3:::*"] }];
const arn = "arn:aws:s3:::";

/** One outcome for each user and service account. `root` is the name of MinIO's root user. */
export function keysOfMinio(found: MinioExport, root: string | undefined): readonly KeyOutcome[] {
  const users = Object.entries(found.users).map(([id, { secretKey: secret, status }]) =>
    status === "enabled"
      ? keyOf({ id, secret }, [statementsOf(found, id)])
      : { id, why: "it is disabled" }
  );
  const accounts = Object.entries(found.svcaccts).map(([id, account]): KeyOutcome => {
    const { parent, secretKey: secret, status, sessionPolicy, expiration } = account;
    if (status === "off" || (found.users[parent]?.status ?? "enabled") !== "enabled") {
      return { id, why: "it is disabled" };
    }
    if (parent !== root && !Object.hasOwn(found.users, parent)) {
      return { id, why: `its user ${parent} is not in the export (name root with --root)` };
    }
    const own = sessionPolicy?.Statement.length ? [sessionPolicy.Statement] : [];
    // MinIO writes the year 1970 for never.
    const expires = Date.parse(expiration ?? "");
    const key = { id, secret, ...(expires > 0 && { expires }) };
    return keyOf(key, [parent === root ? everything : statementsOf(found, parent), ...own]);
  });
  return [...users, ...accounts];
}

function statementsOf(found: MinioExport, user: string): Statements {
  const groups = Object.entries(found.groups)
    .filter(([, { members, status }]) => status === "enabled" && members.includes(user));
  return [found.user_mappings[user], ...groups.map(([name]) => found.group_mappings[name])]
    .flatMap((one) => one?.policy.split(",") ?? [])
    .flatMap((name) => found.policies[name.trim()]?.Statement ?? []);
}

/** The key that may do what each of some policies allows. */
function keyOf(key: Omit<ImportedKey, "rights">, policies: readonly Statements[]): KeyOutcome {
  const { id } = key;
  const all = policies.flat();
  if (all.some(({ Effect }) => Effect !== "Allow")) return { id, why: "its policy has a Deny" };
  const allows = (action: string, resource: string) =>
    policies.every((statements) =>
      statements.some((one) =>
        !["Condition", "NotAction", "NotResource"].some((name) => name in one) &&
        one.Action.some((pattern) => fitsPattern(action, pattern)) &&
        (resource === "" || one.Resource.some((pattern) => covers(pattern, resource)))
      )
    );
  // MinIO's own policy `readonly` has no ListBucket, so that is not asked for.
  const rightsTo = (bucket: string) =>
    !allows("s3:GetObject", `${bucket}/*`)
      ? undefined
      : allows("s3:PutObject", `${bucket}/*`) && allows("s3:DeleteObject", `${bucket}/*`)
      ? "write"
      : "read";
  const named = all.flatMap(({ Resource }) => Resource)
    .flatMap((resource) => /^arn:aws:s3:::([\w.-]+)/.exec(resource)?.[1] ?? []);
  const usual = rightsTo("*");
  if (usual === "write") return { ...key, rights: allows("admin:*", "") ? "admin" : "write" };
  const buckets = [...new Set(named)].filter((bucket) => rightsTo(bucket) !== undefined);
  const [rights, other] = new Set([
    ...(usual ? [usual] as const : []),
    ...buckets.flatMap((one) => rightsTo(one) ?? []),
  ]);
  if (rights === undefined) return { id, why: "its policy opens no whole bucket for reading" };
  if (other !== undefined) return { id, why: "it may write some buckets, and only read others" };
  return usual === undefined ? { ...key, rights, buckets } : { ...key, rights };
}

/** Whether a pattern names all that `resource` stands for, which has `*` for any text. */
function covers(pattern: string, resource: string): boolean {
  const bare = pattern.startsWith(arn) ? pattern.slice(arn.length) : pattern;
  return !bare.includes("?") && fitsPattern(resource, bare);
}
