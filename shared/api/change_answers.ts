// The response of the change feed.

import * as v from "valibot";
import { answer, text, texts, time } from "./fields.ts";
import { foundFilesAnswer } from "./file_answers.ts";

/** The longest wait of a long poll. Proxies commonly close a connection after an idle minute. */
export const changeWaitSecondsMax = 50;

/**
 * A request header with a change feed cursor. It makes a write fail if the file's folder was
 * renamed after that cursor.
 */
export const unlessRenamedHeader = "skyring-unless-renamed";

/**
 * A request header with the ID of a lock holder. It makes a write fail if the file has a WebDAV
 * lock whose owner does not contain that ID.
 */
export const unlessLockedHeader = "skyring-unless-locked";

const folder = v.nullable(v.pipe(text, v.description("Null if it is outside the caller's view")));

const renames = v.array(v.object({
  from: folder,
  to: folder,
  movedAt: v.nullable(time),
  id: v.pipe(text, v.description("Identifies the rename on every node")),
}));

/** One page of changes. */
export const changesAnswer = answer(
  "Changes",
  v.object({
    items: v.array(v.object({
      name: text,
      file: v.pipe(
        v.nullable(foundFilesAnswer.entries.items.item),
        v.description("The current file; null if the name has none"),
      ),
    })),
    renames: v.pipe(
      renames,
      v.description("Folder renames that have started (movedAt is null) or finished"),
    ),
    checkpoint: v.optional(v.object({
      token: v.pipe(text, v.description("The value for `replay`")),
      seen: v.pipe(texts, v.description("The IDs of earlier renames that a replay may repeat")),
    })),
    replayed: v.optional(
      v.pipe(renames, v.description("The renames since `replay`; absent if they are unknown")),
    ),
    cursor: v.pipe(text, v.description("The cursor for the next request")),
    more: v.pipe(v.boolean(), v.description("Whether more changes are available now")),
    time: v.pipe(time, v.description("The node's clock, in milliseconds since the epoch")),
    isRenaming: v.optional(
      v.pipe(
        v.boolean(),
        v.description(
          "True if an unfinished rename has some of the prefix's files under another name",
        ),
      ),
    ),
  }),
);
