// The record of an access key. It states its permissions in one of two ways: as whole buckets that
// it may read or write, or as `grants` with prefixes and actions. The engine sees a list of grants.
// Those without `actions` are stored as buckets again, so that every node describes a key alike.

import * as v from "valibot";
import {
  asGrant,
  bucketGrants,
  keyGrantShape,
  keyGrantsOf,
} from "../../access/people/key_grants.ts";
import { makerShape } from "../../access/people/maker_shape.ts";
import { type PausedFolder, pausedFoldersField } from "../../access/people/pause_records.ts";
import type { Grant, Maker } from "../../access/people/rights.ts";
import type { RecordFormat } from "../../names/record_format.ts";

const schema = v.object({
  /** Absent for all buckets. */
  buckets: v.optional(v.array(v.string())),
  mayWrite: v.boolean(),
  /** They replace `buckets` and `mayWrite`, which then allow nothing. */
  grants: v.optional(v.array(keyGrantShape)),
  pausedFolders: pausedFoldersField,
  isAdmin: v.boolean(),
  label: v.optional(v.string()),
  maker: v.optional(makerShape),
  expiresAt: v.optional(v.number()),
  sealed: v.array(v.string()),
});

type Stored = v.InferOutput<typeof schema>;

/** Everything about an access key but its ID and secret. */
export type KeyFacts = {
  readonly grants: readonly Grant[];
  /** Whether it may change who can read a bucket, and how long its data stays. */
  readonly isAdmin: boolean;
  /** In ms since the epoch; undefined for never. */
  readonly expiresAt?: number | undefined;
  readonly label?: string | undefined;
  readonly maker?: Maker | undefined;
  readonly pausedFolders?: PausedFolder[] | undefined;
};

/** An access key with its encrypted secret. */
export type AccessKeyRecord = KeyFacts & {
  /** One for each of the pool's keys, because nodes differ while the pool secret is rotated. */
  readonly sealed: string[];
};

/** The format of these records. */
export const accessKeyFormat: RecordFormat<AccessKeyRecord, Stored> = {
  schema,
  upgrade: ({ buckets, mayWrite, grants, ...rest }) => ({
    ...rest,
    grants: grants?.map(asGrant) ?? bucketGrants(buckets, mayWrite ? "write" : "read"),
  }),
  toStored: ({ grants, ...rest }) => ({ ...storedRightsOf(grants), ...rest }),
};

/** The grants of an access key as its record and the API state them. */
export function storedRightsOf(
  grants: readonly Grant[],
): Pick<Stored, "buckets" | "mayWrite" | "grants"> {
  const access = grants[0]?.access;
  const mayWrite = access === "write";
  const isPlain = grants.every((grant) => grant.actions === undefined && grant.access === access);
  if (isPlain && grants.some(({ folder }) => folder === "")) return { mayWrite };
  if (isPlain && grants.every(({ folder }) => /^[^/]+\/$/.test(folder))) {
    return { buckets: grants.map(({ folder }) => folder.slice(0, -1)), mayWrite };
  }
  return { buckets: [], mayWrite: false, grants: keyGrantsOf(grants) };
}
