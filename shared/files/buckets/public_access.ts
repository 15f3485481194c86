// What the settings of a bucket open to everybody. Without a setting, nothing is open.

import * as v from "valibot";
import { SkyringError } from "../../base/errors.ts";
import { pausedFolderShape } from "../../access/people/pause_records.ts";
import {
  folderOfPattern,
  type Grant,
  keyIn,
  type PolicyAction,
  type publicLevels,
  readPolicy,
} from "./policy.ts";

const openingFields = {
  /** The document as it came. */
  policy: v.optional(v.string()),
  acl: v.optional(v.picklist(["public-read", "public-read-write"])),
};

/** The settings for public access, as fields of a bucket's record. */
export const accessFields = {
  ...openingFields,
  /** What was public in each deleted folder (paused_public.ts). It opens nothing. */
  pausedPublic: v.optional(v.array(v.object({ ...pausedFolderShape.entries, ...openingFields }))),
  /** The four switches of PublicAccessBlock, by their names in S3. */
  blocked: v.optional(v.record(v.string(), v.boolean())),
  /** ObjectOwnership of S3. All objects have one owner, so it only decides about the ACL. */
  ownership: v.optional(v.string()),
  /** The logical time at which public access was last extended. Read it with publicSince(). */
  accessChangedAt: v.optional(v.number()),
};

/** The fields of a bucket's record that decide about public access. */
export type AccessSettings = v.InferOutput<v.ObjectSchema<typeof accessFields, undefined>>;

/** What each level of public access allows. */
export const publicWords: Readonly<Record<typeof publicLevels[number] | "custom", string>> = {
  none: "private",
  download: "anyone can read",
  list: "anyone can read and list",
  upload: "anyone can upload",
  public: "anyone can read, list, upload and delete",
  custom: "partly public",
};

/** The first segments of a node's own paths. A request without a signature goes there. */
// deno-fmt-ignore
export const ownSegments: ReadonlySet<string> = new Set([
  "api", "dav", "favicon.ico", "health", "invitation", "ipfs", "ipns", "login", "logout", "metrics",
  "ready", "routing", "s", "ui",
]);

const publicVerbs: Readonly<Partial<Record<PolicyAction, string>>> = {
  GetObject: "read",
  GetObjectVersion: "read",
  ListBucket: "list",
  PutObject: "upload",
  DeleteObject: "delete",
};

/** A node keeps one object for each version of a bucket's settings, and every stranger asks. */
const lastGrants = new WeakMap<AccessSettings, readonly [bucket: string, readonly Grant[]]>();

/** Everything that strangers may do in a bucket. A policy that cannot be read opens nothing. */
export function grantsOf(settings: AccessSettings, bucket: string): readonly Grant[] {
  let last = lastGrants.get(settings);
  if (last?.[0] !== bucket) lastGrants.set(settings, last = [bucket, readGrants(settings, bucket)]);
  return last[1];
}

/** What strangers may do in each folder, such as "read". A block on public access is ignored. */
export function publicVerbsByFolder(
  settings: AccessSettings,
  bucket: string,
): Map<string, Set<string>> {
  const verbsByFolder = new Map<string, Set<string>>();
  for (const grant of readGrants({ ...settings, blocked: undefined }, bucket)) {
    for (const action of grant.actions) {
      const verb = publicVerbs[action];
      if (verb === undefined) continue;
      for (const folder of foldersOpened(grant, { action, bucket })) {
        verbsByFolder.set(folder, (verbsByFolder.get(folder) ?? new Set()).add(verb));
      }
    }
  }
  return verbsByFolder;
}

function foldersOpened(
  { resources, prefixes: [condition] }: Grant,
  { action, bucket }: { readonly action: PolicyAction; readonly bucket: string },
): string[] {
  const keys = action === "ListBucket"
    ? resources.some((pattern) => !pattern.includes("/")) ? condition?.values ?? [""] : []
    // A statement with a condition allows nothing on objects.
    : resources.filter((pattern) => pattern !== bucket && !condition).map(keyIn);
  return keys.map((key) => folderOfPattern(bucket, key));
}

/** Whether the `next` settings have a public grant that the current `settings` lack. */
export function addsGrant(
  next: AccessSettings,
  { bucket, settings }: { readonly bucket: string; readonly settings: AccessSettings },
): boolean {
  const existing = grantsOf(settings, bucket);
  return grantsOf(next, bucket).some(({ actions, resources, prefixes }) =>
    actions.some((action) => {
      const allowed = existing.filter((old) =>
        old.actions.includes(action) &&
        (old.prefixes.length === 0 || JSON.stringify(old.prefixes) === JSON.stringify(prefixes))
      ).flatMap((old) => old.resources);
      return resources.some((resource) => !allowed.some((old) => includesPattern(old, resource)));
    })
  );
}

/** Whether `wide` certainly matches every name that `narrow` matches. */
function includesPattern(wide: string, narrow: string): boolean {
  return wide === narrow || wide.endsWith("*") && narrow.startsWith(wide.slice(0, -1));
}

function readGrants({ policy, acl, blocked }: AccessSettings, bucket: string): Grant[] {
  const grants: Grant[] = [];
  if (acl !== undefined && blocked?.IgnorePublicAcls !== true) {
    const writes = acl === "public-read-write"
      ? ["PutObject", "DeleteObject", "AbortMultipartUpload"] as const
      : [];
    const resources = [bucket, `${bucket}/*`];
    grants.push({ actions: ["ListBucket", ...writes], resources, prefixes: [] });
  }
  if (policy === undefined || blocked?.RestrictPublicBuckets === true) return grants;
  try {
    return [...grants, ...readPolicy(policy, { bucket })];
  } catch (error) {
    // A later release may have stored a statement that this one does not know.
    if (error instanceof SkyringError) return grants;
    throw error;
  }
}

/**
 * Checks a change that may open a bucket.
 * @throws {SkyringError} bad_setting; forbidden when the bucket blocks public access
 */
export function checkOpening(
  changed: AccessSettings,
  { bucket, settings }: { readonly bucket: string; readonly settings: AccessSettings },
): void {
  const [{ policy, acl }, { blocked }, next] = [changed, settings, { ...settings, ...changed }];
  if (next.ownership === "BucketOwnerEnforced" && next.acl !== undefined) {
    const text = `Cannot give ${bucket} both a public ACL and BucketOwnerEnforced: use a policy`;
    throw new SkyringError("bad_setting", text);
  }
  if (policy === undefined && acl === undefined) return;
  if (ownSegments.has(bucket)) {
    const text = `Cannot make ${bucket} public: /${bucket} is reserved by Skyring`;
    throw new SkyringError("bad_setting", text);
  }
  if (policy !== undefined) readPolicy(policy, { bucket });
  if ((policy && blocked?.BlockPublicPolicy) || (acl && blocked?.BlockPublicAcls)) {
    throw new SkyringError(
      "forbidden",
      `Cannot make ${bucket} public: its settings block public access`,
    );
  }
}
