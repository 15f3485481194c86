// Turns the users and service accounts of MinIO into access keys.
// Source: the files of `mc admin cluster iam export`

import * as v from "valibot";
import type { KeyGrant } from "../../access/people/key_grants.ts";
import { actions } from "../../access/people/rights.ts";
import { grantsOfPolicies } from "./minio_grants.ts";
import { type Policies, type Statement, statementShape } from "./minio_policy.ts";

const policy = v.object({ Statement: v.nullish(v.array(statementShape), []) });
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
type Statements = readonly Statement[];

/** A key as POST /api/access takes it. Without `buckets` and `grants`, it opens all. */
export interface ImportedKey {
  readonly id: string;
  readonly secret: string;
  readonly rights: "read" | "write" | "admin";
  readonly buckets?: readonly string[];
  readonly grants?: readonly KeyGrant[];
  readonly expires?: number;
}

/** A key with all that it may do and how that differs from before, or why there is none. */
export type KeyOutcome =
  | {
    readonly key: ImportedKey;
    readonly grants: readonly KeyGrant[];
    readonly differences: readonly string[];
  }
  | { readonly id: string; readonly why: string };

const everything: Statements = [{ Effect: "Allow", Action: ["*"], Resource: ["*"], Condition: {} }];

/** One outcome for each user and service account. `root` is the name of MinIO's root user. */
export function keysOfMinio(found: MinioExport, root: string | undefined): readonly KeyOutcome[] {
  const users = Object.entries(found.users).map(([id, { secretKey: secret, status }]) =>
    status === "enabled"
      ? keyOf({ id, secret }, { all: [statementsOf(found, id)], user: id })
      : { id, why: "it is disabled" }
  );
  const accounts = Object.entries(found.svcaccts).map(([id, account]): KeyOutcome => {
    const { parent, secretKey: secret, status, sessionPolicy, expiration } = account;
    if (status === "off" || (found.users[parent]?.status ?? "enabled") !== "enabled") {
      return { id, why: "it is disabled" };
    }
    if (parent !== root && !Object.hasOwn(found.users, parent)) {
      return {
        id,
        why: `its user ${parent} is not in the export (specify the root user with --root)`,
      };
    }
    const own = sessionPolicy?.Statement.length ? [sessionPolicy.Statement] : [];
    // MinIO writes the year 1970 for never.
    const expires = Date.parse(expiration ?? "");
    const key = { id, secret, ...(expires > 0 && { expires }) };
    const inherited = parent === root ? everything : statementsOf(found, parent);
    return keyOf(key, { all: [inherited, ...own], user: parent });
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

function keyOf(login: Omit<ImportedKey, "rights">, policies: Policies): KeyOutcome {
  const { grants, isAdmin, differences } = grantsOfPolicies(policies);
  if (grants.length === 0) {
    return { id: login.id, why: differences.join("; ") || "its policy allows nothing in S3" };
  }
  const allHave = (wanted: readonly string[]) =>
    grants.every((grant) => grant.actions.join() === wanted.join());
  const isRead = allHave(["list", "read"]);
  const rights = isAdmin ? "admin" : isRead ? "read" : "write";
  // A key for whole buckets needs no grants, and so it also works on nodes that know none.
  const isPlain = (isRead || allHave(actions)) &&
    grants.every(({ prefix }) => /^([^*/]+\/)?$/.test(prefix));
  const buckets = grants.map(({ prefix }) => prefix.slice(0, -1));
  const reach = !isPlain ? { grants } : buckets.includes("") ? {} : { buckets };
  return { key: { ...login, rights, ...reach }, grants, differences };
}
