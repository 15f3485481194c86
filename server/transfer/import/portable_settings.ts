// Which part of each setting of another store the pool can take. The pool's own readers decide, so
// a dry run finds the same. A part is left out only where the rest deletes less and opens less.

import { messageOf } from "../../../shared/base/errors.ts";
import { checkOpening } from "../../../shared/files/buckets/public_access.ts";
import { childrenOf, type Element, element, parseXml, textOf, xmlOf } from "../../api/http/xml.ts";
import { corsRuleIn } from "../../api/s3/cors.ts";
import { lifecycleRuleIn } from "../../api/s3/lifecycle.ts";
import { allUsers } from "../../api/s3/object_acls.ts";

interface Reading {
  readonly bucket: string;
  /** Reports a part that is left out. */
  readonly lose: (why: string) => void;
  /** Reports a difference by which nothing is lost. */
  readonly note: (line: string) => void;
}

/** A setting of a bucket in S3. */
export interface Setting {
  readonly query: string;
  /** What a key needs to read it, without `s3:`. */
  readonly right: string;
  /** Few buckets have it, and few keys may read it. Then it is no failure that they may not. */
  readonly isRare?: boolean;
  /** How to remove it, if it opens or deletes files. A pool that has it alone is then a failure. */
  readonly removal?: string;
  /** The document for the pool; undefined if nothing is left. @throws if the pool takes no part */
  readonly portable: (document: string, reading: Reading) => string | undefined;
}

const unchanged: Setting["portable"] = (document) => document;
const unsupported: Setting["portable"] = (_, { lose }) => void lose("Skyring has no such setting");

/** In the order in which they are copied: a block of public access comes before what it blocks. */
export const settings: readonly Setting[] = [
  {
    query: "publicAccessBlock",
    right: "GetBucketPublicAccessBlock",
    isRare: true,
    portable: unchanged,
  },
  {
    query: "policy",
    right: "GetBucketPolicy",
    removal: "skyring bucket NAME --public none",
    portable: portablePolicy,
  },
  {
    query: "acl",
    right: "GetBucketAcl",
    isRare: true,
    removal: "skyring bucket NAME --public none",
    portable: portableAcl,
  },
  { query: "cors", right: "GetBucketCORS", portable: portableCors },
  { query: "tagging", right: "GetBucketTagging", portable: unchanged },
  { query: "website", right: "GetBucketWebsite", portable: portableWebsite },
  {
    query: "lifecycle",
    right: "GetLifecycleConfiguration",
    removal: "mc ilm rule rm --all",
    portable: portableLifecycle,
  },
  { query: "notification", right: "GetBucketNotification", isRare: true, portable: unsupported },
  {
    query: "replication",
    right: "GetReplicationConfiguration",
    isRare: true,
    portable: unsupported,
  },
  {
    query: "encryption",
    right: "GetEncryptionConfiguration",
    isRare: true,
    portable: (_, { note }) => void note("its objects are stored without the source's encryption"),
  },
];

function portablePolicy(policy: string, { bucket, lose }: Reading): string | undefined {
  const refusal = (policy: string) =>
    refusalOf(() => checkOpening({ policy }, { bucket, settings: {} }));
  if (refusal(policy) === undefined) return policy;
  const document = JSON.parse(policy);
  const statements: readonly Record<string, unknown>[] = [document.Statement].flat();
  const policyOf = (Statement: readonly object[]) => JSON.stringify({ ...document, Statement });
  if (statements.some(({ Effect }) => Effect !== "Allow")) {
    return void lose("it has a Deny statement, and importing the rest would grant too much access");
  }
  const kept = statements.flatMap((statement, at) => {
    const Action = [statement["Action"]].flat().filter((Action) => {
      const why = refusal(policyOf([{ ...statement, Action }]));
      if (why !== undefined) lose(`statement ${statement["Sid"] || at + 1}: ${why}`);
      return why === undefined;
    });
    return Action.length === 0 ? [] : [{ ...statement, Action }];
  });
  return kept.length === 0 ? undefined : policyOf(kept);
}

/** Only the grants to everybody. Users get their rights with their keys, by `access`. */
function portableAcl(document: string, { lose }: Reading): string | undefined {
  const grants = childrenOf(childrenOf(parseXml(document), "AccessControlList")[0], "Grant");
  const open = grants.filter((grant) => xmlOf(grant).includes(allUsers));
  const permissions = open.map((grant) => textOf(grant, "Permission")).sort().join(", ");
  if (permissions === "") return undefined;
  if (!/^READ(, WRITE)?$/.test(permissions)) return void lose(`${permissions} for everybody`);
  return element("AccessControlPolicy", element("AccessControlList", ...open.map(xmlOf)));
}

function portableCors(document: string, { lose }: Reading): string | undefined {
  const rules = childrenOf(parseXml(document), "CORSRule").filter((rule, at) => {
    const why = refusalOf(() => corsRuleIn(rule));
    if (why !== undefined) lose(`rule ${textOf(rule, "ID") || at + 1}: ${why}`);
    return why === undefined;
  });
  return documentWith("CORSConfiguration", rules);
}

function portableWebsite(document: string, { lose }: Reading): string | undefined {
  const parts = parseXml(document)?.children ?? [];
  const kept = parts.filter(({ name }) => /^(Index|Error)Document$/.test(name));
  for (const part of parts) {
    if (!kept.includes(part) && part.children.length > 0) lose(`${part.name} is not supported`);
  }
  return documentWith("WebsiteConfiguration", kept);
}

/** A rule keeps the actions that the pool knows. With an unknown filter it keeps none. */
function portableLifecycle(document: string, { lose }: Reading): string | undefined {
  const rules = childrenOf(parseXml(document), "Rule").flatMap((rule, at) => {
    const actions = rule.children.filter(({ name }) => /Expiration|Transition|^Abort/.test(name));
    const ruleWith = (kept: readonly Element[]): Element => {
      const children = rule.children.filter((one) => !actions.includes(one) || kept.includes(one));
      return { ...rule, children, nodes: children };
    };
    const kept = actions.filter((action) => {
      const why = refusalOf(() => lifecycleRuleIn(ruleWith([action]), at));
      if (why !== undefined) lose(`${action.name} of rule ${textOf(rule, "ID") || at + 1}: ${why}`);
      return why === undefined;
    });
    return kept.length === 0 ? [] : [ruleWith(kept)];
  });
  return documentWith("LifecycleConfiguration", rules);
}

function documentWith(name: string, parts: readonly Element[]): string | undefined {
  return parts.length === 0 ? undefined : element(name, ...parts.map(xmlOf));
}

/** Why a reader of the pool refuses something; undefined if it does not. */
function refusalOf(read: () => unknown): string | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    return messageOf(error).replace(/^Cannot (process the request|use th[\w ]+): /, "");
  }
}
