// The response to the long poll of a running `sync`.

import * as v from "valibot";
import { answer, text, texts, time } from "./fields.ts";
import { syncRequestShape } from "../team/computers/sync_settings.ts";

/**
 * The user's answer to a question that `sync` asked in the dashboard. `at` is the time of the
 * answer, which distinguishes repeated answers to the same question.
 */
export const syncAnswerShape = v.object({ question: text, choice: text, at: time });

/** The response to a poll by `sync`: new instructions, and the folders that have changed. */
export const syncUpdateAnswer = answer(
  "SyncUpdate",
  v.object({
    tag: v.pipe(text, v.description("Changes with the instructions or the caller's permissions")),
    now: time,
    instructions: v.pipe(
      v.optional(v.object({
        answers: v.array(syncAnswerShape),
        requests: v.optional(v.array(syncRequestShape)),
        shares: v.pipe(texts, v.description("The shared folders that the computer can sync")),
      })),
      v.description("Omitted if the request had the current tag"),
    ),
    cursor: v.optional(text),
    changed: v.pipe(
      v.nullable(texts),
      v.description("The synced folders that have changed; null if any of them may have"),
    ),
  }),
);
