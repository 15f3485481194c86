// The answers about orders to nodes, and about the jobs that carry them out.

import * as v from "valibot";
import { answer, bytes, count, listOf, text, texts, time } from "./fields.ts";

const done = v.object({ done: count, total: count });

const job = {
  id: text,
  kind: text,
  what: text,
  node: text,
  name: text,
  note: text,
  state: v.picklist(["waiting", "running", "done", "failed", "cancelled"]),
  blocks: done,
  bytes: done,
  timeLeftMs: v.nullable(v.number()),
  error: v.nullable(v.object({ code: text, detail: text })),
  cancellable: v.boolean(),
  startedAt: time,
  updatedAt: time,
  endedAt: v.nullable(time),
};

/** What an order would move. */
export const planShape = v.object({
  action: v.picklist(["leave", "stop", "capacity"]),
  node: text,
  remaining: count,
  held: count,
  heldBytes: bytes,
  blocks: count,
  bytes,
  below: count,
  lost: count,
  neededBytes: bytes,
  freeBytes: bytes,
  keptBytes: bytes,
  codeNeed: v.exactOptional(count),
  codeShards: v.exactOptional(count),
  roomBytes: v.exactOptional(bytes),
  roomAfterBytes: v.exactOptional(bytes),
  refusal: v.exactOptional(v.pipe(text, v.description("Why the operation would be refused"))),
});

/** Long work of a node. */
export const jobAnswer = answer("Job", v.object(job));

/** The jobs of all nodes. */
export const jobListAnswer = answer("JobList", listOf(jobAnswer));

/** A job that an order has started. */
export const startedJobAnswer = answer("StartedJob", v.object({ ...job, job: text }));

/** The plan of a dry run, the job of an order, or word that the node stops. */
export const orderedAnswer = answer(
  "Ordered",
  v.union([
    v.object({ plan: planShape }),
    v.object({ ...job, job: text }),
    v.object({ stopping: v.boolean() }),
  ]),
);

/** What it meant, or would mean, to forget a node. */
export const forgottenAnswer = answer(
  "Forgotten",
  v.object({
    id: text,
    done: v.boolean(),
    epoch: count,
    lineage: text,
    forced: v.boolean(),
    mayBeLost: v.object({
      blocksChecked: count,
      blocksLost: count,
      files: texts,
      filesLost: count,
      filesUnknown: v.optional(count),
      silent: v.optional(texts),
      historiesLost: v.optional(count),
      slotsUndecided: count,
      slots: count,
      waitsFor: texts,
      complete: v.boolean(),
    }),
  }),
);

/** A line of POST /api/heal while it runs. */
export const healProgressShape = v.object({
  kind: v.literal("progress"),
  nodesDone: count,
  nodes: count,
  blocksWanted: count,
  blocksRestored: count,
});

/** Its last line. */
export const healReportShape = v.object({
  kind: v.literal("report"),
  nodesChecked: count,
  nodesDead: count,
  blocksRestored: count,
  blocksLost: count,
  filesLost: v.optional(count),
  files: v.optional(texts),
  complete: v.optional(v.boolean()),
  lastCheckAt: v.nullish(time),
});
