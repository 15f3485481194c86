// The answers about files, the trash and share links.

import * as v from "valibot";
import { answer, bytes, cid, count, listOf, text, texts, time } from "./fields.ts";

const runningJob = v.pipe(
  v.optional(v.object({ id: text, done: count, total: count })),
  v.description("The job that is still running, with its progress in files"),
);

const content = {
  cid,
  size: bytes,
  blocks: count,
  chunkBytes: bytes,
  need: v.pipe(
    v.optional(count),
    v.description(
      "For erasure code k+m, the number of shards needed to read (k); absent for copies",
    ),
  ),
  mtime: v.optional(v.number()),
  mode: v.optional(count),
  by: v.pipe(v.optional(text), v.description("The user who stored it")),
};
const known = {
  name: text,
  id: v.pipe(
    v.optional(text),
    v.description("Identifies the file across overwrites, renames, deletion and restore"),
  ),
  ...content,
  type: v.pipe(v.optional(text), v.description("The media type, if one was stored with the file")),
  modifiedAt: time,
  writtenAt: v.pipe(
    v.optional(time),
    v.description("When the content was stored, if the metadata has changed since then"),
  ),
  writer: text,
};
const version = { ...content, replicas: count, writtenAt: time, replacedAt: time, keptUntil: time };

/** The record of a file. */
export const fileAnswer = answer(
  "File",
  v.object({
    ...known,
    moved: v.optional(v.boolean()),
    stale: v.boolean(),
    replicas: v.object({
      wanted: count,
      least: count,
      zones: count,
      uncertain: v.exactOptional(
        v.pipe(v.boolean(), v.description("True if it is an estimate while copies may be missing")),
      ),
      estimated: v.exactOptional(
        v.pipe(v.boolean(), v.description("True if not every block was looked up")),
      ),
    }),
  }),
);

/** A page of files. */
export const fileListAnswer = answer(
  "FileList",
  v.object({
    ...listOf(fileAnswer).entries,
    folders: v.optional(
      v.pipe(texts, v.description("With `delimiter`: this page's folders, each with its slash")),
    ),
    unknown: v.optional(
      v.pipe(texts, v.description("Files whose version at the requested time is unknown")),
    ),
    withheld: v.optional(
      v.pipe(
        count,
        v.description(
          "How many more files have an unknown version; only the owner can see their names",
        ),
      ),
    ),
  }),
);

/** The files that have the given names. */
export const foundFilesAnswer = answer(
  "FoundFiles",
  v.object({
    items: v.array(v.object(known)),
    unreadableBlocks: v.pipe(
      v.optional(v.picklist(["lost", "offline"])),
      v.description(
        "Set if the pool has unreadable blocks; `offline` if a member may still have them",
      ),
    ),
  }),
);

/** A page of the trash. */
export const deletedListAnswer = answer(
  "DeletedList",
  listOf(
    v.object({
      name: text,
      ...version,
      deletedAt: time,
      deletedBy: v.optional(text),
      operation: v.optional(v.pipe(text, v.description("The ID of the deletion, if it has one"))),
      isHeld: v.optional(v.pipe(
        v.boolean(),
        v.description("Whether the file is on hold, so that only an admin can purge it"),
      )),
      isForeign: v.optional(v.pipe(
        v.boolean(),
        v.description("Whether the caller lacks permission to purge the file"),
      )),
    }),
  ),
);

/** What was restored from the trash, or given up. */
export const trashDoneAnswer = answer(
  "TrashDone",
  v.object({
    files: count,
    bytes,
    next: v.nullable(text),
    taken: v.pipe(
      texts,
      v.description("Files not restored because their name is in use or they need `confirm`"),
    ),
    unconfirmed: v.optional(v.pipe(texts, v.description("Files that need `confirm`"))),
    obstacles: v.optional(v.pipe(texts, v.description("Why those files need confirmation"))),
    older: v.optional(
      v.pipe(
        count,
        v.description("Files left in the trash: they were deleted before their folder"),
      ),
    ),
    since: v.optional(v.pipe(time, v.description("With `older`: when the folder was deleted"))),
    held: v.optional(v.pipe(count, v.description("Files that are kept because of a hold"))),
    foreign: v.optional(
      v.pipe(count, v.description("Files kept because the caller does not own their folder")),
    ),
    job: runningJob,
  }),
);

/** The warnings to confirm before a deleted file or an earlier version is restored. */
export const restoreObstaclesAnswer = answer("RestoreObstacles", v.object({ obstacles: texts }));

/** The answer of a file with ?view=versions. `cid` and `writtenAt` are null if it is deleted. */
export const versionsShape = v.object({
  cid: v.nullable(cid),
  writtenAt: v.nullable(time),
  items: v.array(v.object(version)),
  deleted: v.optional(v.pipe(
    v.array(v.object(version)),
    v.description("The versions of other files that had this name, and are in the trash"),
  )),
  isWithheld: v.optional(
    v.pipe(v.boolean(), v.description("The caller's read permission shows no earlier versions")),
  ),
  operations: v.optional(
    v.pipe(v.record(text, cid), v.description("The content that each `operation` has stored")),
  ),
  purgedUntil: v.optional(
    v.pipe(
      time,
      v.description("When the name last had an upload of the caller that is now purged"),
    ),
  ),
  movedOperations: v.optional(
    v.pipe(v.array(text), v.description("Each `operation` whose file has moved to another name")),
  ),
});

/** The answer of a file with ?view=blocks. */
export const blockMapShape = listOf(v.object({
  index: count,
  cid,
  size: bytes,
  owners: texts,
  holders: texts,
  state: v.picklist(["off", "wanted", "held"]),
}));

/** What every answer about an operation on a folder says. */
export const operationFields = {
  files: count,
  stayed: v.pipe(
    v.array(v.object({ name: text, code: text, detail: text })),
    v.description("Files that could not be changed, each with its error"),
  ),
  failed: v.pipe(
    v.optional(count),
    v.description("The total number of failures, if `stayed` is truncated"),
  ),
  isDone: v.pipe(v.boolean(), v.description("If false, repeat the request to wait for completion")),
  job: runningJob,
};

/** The result of a move, or its progress. */
export const movedAnswer = answer(
  "Moved",
  v.object({
    ...operationFields,
    carried: v.pipe(
      v.optional(texts),
      v.description("Permissions, keys, links and settings that moved too"),
    ),
    ended: v.pipe(
      v.optional(texts),
      v.description("Permissions, keys, links and settings that were removed"),
    ),
  }),
);
