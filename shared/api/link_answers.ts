// The shapes of answers about links.

import * as v from "valibot";
import { pauseReasons } from "../access/people/pause_reasons.ts";
import { answer, bytes, cid, count, link, listOf, text, texts, time } from "./fields.ts";

/** Fixed versions of files, a folder as it changes, or uploads into a folder. */
export const linkKinds = ["files", "folder", "upload"] as const;

/** The state of an entry in a list of who has access. */
export const pausedBy = v.optional(
  v.pipe(v.picklist(pauseReasons), v.description("Why it is paused; absent if it is in effect")),
);

const linkShape = v.object({
  id: text,
  kind: v.picklist(linkKinds),
  ...link,
  cid: v.optional(
    v.pipe(text, v.description("The content of a data set, or of a new link to fixed versions")),
  ),
  isDataSet: v.optional(v.pipe(v.boolean(), v.description("Set if the folder is a data set"))),
  isPermanent: v.optional(
    v.pipe(
      v.boolean(),
      v.description("Set if the link never expires, and outlives its creator's account"),
    ),
  ),
  names: v.pipe(texts, v.description("The first three files or folders that the link covers")),
  files: v.pipe(
    count,
    v.description("The number of files shared or received; 0 for a live view of a folder"),
  ),
  bytes,
  bytesMax: v.nullable(v.pipe(
    bytes,
    v.description("The total size that an upload link accepts, in bytes"),
  )),
  follow: v.optional(
    v.pipe(v.boolean(), v.description("Whether the link serves the current version of one file")),
  ),
  isFileDeleted: v.optional(
    v.pipe(
      v.boolean(),
      v.description("Set while the link is paused because its files are deleted"),
    ),
  ),
  isFolderDeleted: v.optional(
    v.pipe(
      v.boolean(),
      v.description("Set while the link is paused because its folder was deleted"),
    ),
  ),
  lacksAccess: v.optional(
    v.pipe(
      v.boolean(),
      v.description(
        "Set while the link is paused because its creator is suspended or has no access",
      ),
    ),
  ),
  pausedBy,
  hasPassword: v.boolean(),
  crowd: v.optional(
    v.pipe(v.boolean(), v.description("Whether visitors pass the link's files to each other")),
  ),
  createdBy: v.nullable(v.pipe(
    text,
    v.description("The user who created the link; null for the admin token"),
  )),
  createdAt: time,
  expires: time,
});

/** A link that needs no login. */
export const linkAnswer = answer("Link", linkShape);

/** The links that work or are paused. */
export const linkListAnswer = answer("LinkList", listOf(linkShape));

/** The answer to `?view=info` at the address of a link's file. */
export const linkFileAnswer = answer(
  "LinkFile",
  v.object({ name: text, size: bytes, type: text, cid, crowd: v.boolean() }),
);

/** The answer to `?view=list` at the address of a link's folder: the files at any depth in it. */
export const linkListingAnswer = answer(
  "LinkListing",
  listOf(v.object({ name: text, size: bytes, cid })),
);

/** What the sender of a file is told. */
export const linkUploadAnswer = answer("LinkUpload", v.object({ size: bytes }));
