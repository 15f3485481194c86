// The answers about mass changes, and about the restore of a folder as it was.

import * as v from "valibot";
import { answer, bytes, count, listOf, type Shaped, text, texts, time } from "./fields.ts";
import { cappedTime } from "./inputs.ts";

/** In a list or a file of an earlier time: that time. */
export const atHeader = "skyring-at";

const change = {
  id: v.optional(v.pipe(text, v.description("Identifies the change within its folder"))),
  grade: v.optional(
    v.pipe(text, v.description("`encrypted` if the files look encrypted, otherwise `ordinary`")),
  ),
  until: time,
  undoneAt: v.nullable(time),
  since: time,
  lastAt: time,
  files: count,
  bytes,
  replaced: count,
  renamed: count,
  deleted: count,
  by: v.nullable(v.pipe(text, v.description("The user or key that made the change"))),
  undoBy: v.optional(v.pipe(text, v.description("The `by` of the restore that undoes the change"))),
  isRelated: v.optional(
    v.pipe(v.boolean(), v.description("Whether the evidence for the alarm is in another folder")),
  ),
  withheld: v.optional(
    v.pipe(
      v.object({ folder: text, files: count }),
      v.description("Suspicious files that `sync` has not uploaded"),
    ),
  ),
  keyIds: v.pipe(
    v.optional(texts),
    v.description("The keys used for the change; visible only to admins and the keys' owner"),
  ),
};

/** The held top folders. Each repeats the fields of its most urgent change, which comes first. */
export const holdListAnswer = answer(
  "HoldList",
  listOf(v.object({ folder: text, ...change, changes: v.optional(v.array(v.object(change))) })),
);

const group = v.object({
  files: count,
  bytes,
  names: v.pipe(texts, v.description("The first few file names")),
});

const onlyBy = v.pipe(
  v.optional(text),
  v.description("Undoes only the changes of this user name, key ID or restore (`job:ID`)"),
);

/** What the restore of a folder would do. */
export const undoPlanAnswer = answer(
  "UndoPlan",
  v.object({
    folder: text,
    at: time,
    by: onlyBy,
    isAuthorFound: v.pipe(
      v.optional(v.boolean()),
      v.description("With `by`: whether that author has changed anything since `at`"),
    ),
    authors: v.pipe(
      v.optional(
        v.array(
          v.object({
            by: text,
            keyIds: texts,
            undone: group,
            kept: group,
            untouched: v.pipe(
              group,
              v.description("The files in `kept` that the restore does not change"),
            ),
          }),
        ),
      ),
      v.description("Who changed files since `at`, and which of their changes are undone or kept"),
    ),
    changedLater: v.pipe(
      v.optional(v.object({ after: text, ...group.entries })),
      v.description(
        "Files that someone else changed after `by` (or the first of `authors`) had changed them",
      ),
    ),
    changedEarlier: v.pipe(
      v.optional(group),
      v.description(
        "With `by`: files whose restored version is one that someone else wrote after `at`",
      ),
    ),
    replaced: group,
    deleted: group,
    renamed: group,
    newNames: v.pipe(
      count,
      v.description("The number of renamed files whose new name is moved to the trash"),
    ),
    newer: group,
    unknown: v.pipe(
      group,
      v.description("Files whose version at the requested time is unknown; left unchanged"),
    ),
    folders: v.pipe(
      v.optional(v.array(v.object({ from: text, to: text }))),
      v.description(
        "Folders that are renamed back, with their permissions, keys, links and settings",
      ),
    ),
    keptFolders: v.pipe(
      v.optional(v.array(v.object({ from: text, to: text, reason: text }))),
      v.description("Folders that cannot be renamed back; their files are restored individually"),
    ),
    obstacles: v.pipe(
      v.optional(texts),
      v.description("Side effects, which require `confirm` unless they are also in `warnings`"),
    ),
    warnings: v.pipe(
      v.optional(texts),
      v.description("The obstacles that need no `confirm`, such as clashing names"),
    ),
    refusal: v.pipe(v.optional(text), v.description("Why the restore cannot run")),
    mayLackNames: v.pipe(
      v.boolean(),
      v.description(
        "Whether files deleted since `at` may be missing because their history has expired",
      ),
    ),
  }),
);

/** What the restore of a folder would do. */
export type UndoPlan = Shaped<typeof undoPlanAnswer>;

/** The recent restores that concern a folder. */
export const restoreListAnswer = answer(
  "RestoreList",
  v.object({
    items: v.array(v.object({
      id: text,
      folder: v.pipe(
        text,
        v.description("The restored folder: the requested one, or one of its subfolders"),
      ),
      at: time,
      startedAt: time,
      isYours: v.pipe(
        v.boolean(),
        v.description("Whether the restore reverted changes made by the caller or by `author`"),
      ),
    })),
    next: v.pipe(time, v.description("The value to pass as `since` in the next request")),
    author: v.pipe(text, v.description("The caller's user or key; empty for the admin token")),
  }),
);

/** The recent restores that concern a folder. */
export type RestoreList = Shaped<typeof restoreListAnswer>;

/** The order to restore a folder. */
export const undoOrderShape = v.strictObject({
  folder: text,
  at: cappedTime,
  by: onlyBy,
  trashNewer: v.optional(v.boolean()),
  confirm: v.pipe(v.optional(v.boolean()), v.description("Proceeds despite the plan's obstacles")),
});
