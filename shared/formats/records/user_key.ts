// A key in a user's record. It is limited to one `folder`, or by `grants`, or not at all. While its
// folder is being renamed, it has both names as `grants`, marked with `hadFolder`. The engine sees
// only grants. Those without `actions` stand for the folder, and are stored as such again.

import * as v from "valibot";
import {
  asGrant,
  isPatternPrefix,
  keyGrantShape,
  keyGrantsOf,
} from "../../access/people/key_grants.ts";
import { makerShape } from "../../access/people/maker_shape.ts";
import { pausedFoldersField } from "../../access/people/pause_records.ts";
import { accessLevels, type Grant } from "../../access/people/rights.ts";
import type { RecordFormat } from "../../names/record_format.ts";

const fields = v.object({
  id: v.string(),
  label: v.string(),
  access: v.picklist(accessLevels),
  pausedFolders: pausedFoldersField,
  /** None if the admin token made it, or its user in the dashboard. */
  maker: v.optional(makerShape),
  expiresAt: v.optional(v.number()),
  madeAt: v.number(),
  /** SHA-256 of the secret, for requests that send it. Empty once a paused key is discarded. */
  hash: v.string(),
  /** The secret itself, for signatures of S3 (stored_keys.ts). */
  sealed: v.array(v.string()),
  /** If true, `sealed` has only a verifier (s3_verifier.ts), so no disk can reveal the secret. */
  isHashed: v.optional(v.boolean()),
  /** Set by a revocation, because the revoked machine can decrypt `sealed`. */
  isPaused: v.optional(v.boolean()),
});
const limits = v.object({
  folder: v.optional(v.string()),
  grants: v.optional(v.array(keyGrantShape)),
  hadFolder: v.optional(v.boolean()),
});

type Fields = v.InferOutput<typeof fields>;
type StoredLimits = v.InferOutput<typeof limits>;

/** A user's key. Without `grants`, it reaches all that its user does. */
export type UserKey = Fields & { readonly grants?: readonly Grant[] | undefined };

/** The format of one key. */
export const userKeyFormat: RecordFormat<UserKey, Fields & StoredLimits> = {
  schema: v.looseObject({ ...fields.entries, ...limits.entries }),
  upgrade({ folder, grants, hadFolder, ...key }) {
    const { access } = key;
    if (grants === undefined) {
      return folder === undefined ? key : { ...key, grants: [{ folder, access }] };
    }
    const plain = hadFolder && grants.map(({ prefix }) => ({ folder: prefix, access }));
    return { ...key, grants: plain || grants.map(asGrant) };
  },
  toStored: ({ grants, ...key }) => ({ ...key, ...grants && storedLimitsOf(grants) }),
};

function storedLimitsOf(grants: readonly Grant[]): StoredLimits {
  const [first, second] = grants;
  if (first === undefined || first.actions !== undefined) return { grants: keyGrantsOf(grants) };
  // As a stored grant, a top folder with a star in its name would become a pattern.
  return second === undefined || isPatternPrefix(first.folder)
    ? { folder: first.folder }
    : { grants: keyGrantsOf(grants), hadFolder: true };
}
