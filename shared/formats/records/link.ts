// The record of a link. Earlier releases stored less:
//
//   0.1.0  no record until the link was revoked, and only the expiry in place of its ID
//   0.5.0  no `topFolders`, so only the owners of the files in `names` can revoke such a link
//   0.6.0  no `versions`, so its files are found by their names
//   0.8.0  no `keyMark`

import * as v from "valibot";
import { pauseShape } from "../../access/people/pause_records.ts";
import { linkKinds } from "../../api/link_answers.ts";
import {
  type Explicit,
  type RecordFormat,
  storedObject,
  withExplicitAbsences,
} from "../../names/record_format.ts";

const schema = v.object({
  kind: v.picklist(linkKinds),
  /** As in its grant. */
  subject: v.string(),
  name: v.string(),
  /** The folder that it opens, or to which the names of its files are relative. */
  folder: v.string(),
  /** The first few of the files and folders that were picked. */
  names: v.array(v.string()),
  /** If its files are in several top folders: those. The owner of each may revoke it. */
  topFolders: v.optional(v.array(v.string())),
  /** What it opens, or what was uploaded so far. */
  files: v.number(),
  bytes: v.number(),
  bytesMax: v.optional(v.number()),
  /**
   * The unfinished uploads in parts. Their whole sizes count for `bytesMax` already. One that is
   * being completed since `at` has the size 0, because `bytes` and `files` include it.
   */
  unfinished: v.optional(v.array(storedObject({
    id: v.string(),
    size: v.number(),
    at: v.number(),
    isCounted: v.optional(v.boolean()),
  }))),
  /** The ID of the file whose current version the link serves. Absent for fixed versions. */
  fileId: v.optional(v.string()),
  /** The linked file's last known name, if it has moved. */
  location: v.optional(v.string()),
  /** The versionKey() of each file version that the link is pinned to. */
  versions: v.optional(v.array(v.string())),
  /** The link's expiry time, if it was changed. It overrides the time encoded in the link's ID. */
  expiresAt: v.optional(v.number()),
  createdAt: v.number(),
  /**
   * The logical time since which a folder link has shown its folder, if later than `createdAt`.
   * It is set if the link moves to a folder with trash, or if a node with a fast clock dated an
   * earlier deletion or overwrite after `createdAt`.
   */
  movedAt: v.optional(v.number()),
  /** Set while the link opens nothing, because its folder was deleted. */
  pause: v.optional(pauseShape),
  /** None for the admin token, and for a permanent link. */
  maker: v.optional(storedObject({ id: v.string(), name: v.string() })),
  /** The CID of the data set that a folder link opens. */
  dataSet: v.optional(v.string()),
  /** The user who created a permanent link, for display. The link does not depend on them. */
  publisher: v.optional(v.string()),
  /** The key with which it was made. */
  makerKey: v.optional(v.string()),
  password: v.optional(v.string()),
  /** The fingerprint of the pool key that signed its URL and password. */
  keyMark: v.optional(v.string()),
  /** Whether visitors in the same network pass its files to each other. */
  crowd: v.optional(v.boolean()),
  endedAt: v.optional(v.number()),
});

type Stored = v.InferOutput<typeof schema>;

/** A link. If `keyMark` is null, its pool key is unknown. */
export type LinkRecord = Explicit<Stored, { keyMark: null }> & {
  /** Whether it serves fixed files, but does not know their IDs. */
  readonly lacksFileIds: boolean;
};

const marked = withExplicitAbsences(schema, { keyMark: null });

/** The format of these records. */
export const linkFormat: RecordFormat<LinkRecord, Stored> = {
  schema,
  upgrade: (link) => ({
    ...marked.upgrade(link),
    lacksFileIds: link.kind === "files" && !link.versions && !link.fileId,
  }),
  toStored: ({ lacksFileIds: _, ...link }) => marked.toStored(link),
};
