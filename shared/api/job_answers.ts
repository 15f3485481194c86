// The answers about orders to nodes, and about the jobs that carry them out.

import * as v from "valibot";
import { answer, bytes, count, listOf, type Shaped, text, texts, time } from "./fields.ts";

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

const endsBackups = v.exactOptional(
  v.pipe(texts, v.description("The targets of the backups that the node runs")),
);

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
  estimated: v.exactOptional(
    v.pipe(v.boolean(), v.description("True if an exact plan would have taken too long")),
  ),
  roomBytes: v.exactOptional(bytes),
  roomAfterBytes: v.exactOptional(bytes),
  gainedBytes: v.exactOptional(
    v.pipe(bytes, v.description("About how much a growing node will take from the others")),
  ),
  copiesWanted: v.exactOptional(v.pipe(count, v.description("The copies that files should have"))),
  nodesWanted: v.exactOptional(
    v.pipe(count, v.description("The nodes that some files need, if more than `copiesWanted`")),
  ),
  endsBackups,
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

const lossesShape = v.object({
  blocksChecked: count,
  blocksLost: count,
  /** The first names of files and sets with lost blocks. */
  files: texts,
  filesLost: count,
  /** Further files that are whole only if the `silent` members have their blocks. */
  filesUnknown: count,
  /** The names of the nodes that did not respond. */
  silent: texts,
  /** Names that may lose an earlier version or their copy in the trash. */
  historiesLost: count,
  /** The first names that `historiesLost` counts. */
  histories: texts,
  /**
   * How many slots lose the majority of their registers. Names there are then read from catalogs.
   * Changes that only the dead nodes knew are lost (CONSENSUS.md H5).
   */
  slotsUndecided: count,
  slots: count,
  /** Names of other dead nodes that the registers still need. Start them, or forget them too. */
  waitsFor: texts,
  /** False if other nodes may know files that this node could not check. */
  complete: v.boolean(),
});

/** What may be lost. The counts of blocks are exact when `complete` is true. */
export type Losses = Shaped<typeof lossesShape>;

/** What it meant, or would mean, to forget a node. */
export const forgottenAnswer = answer(
  "Forgotten",
  v.object({
    id: text,
    done: v.boolean(),
    epoch: count,
    lineage: text,
    forced: v.boolean(),
    mayBeLost: lossesShape,
    endsBackups,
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
  /** Wanted blocks that no answering node has. They are lost for good when no node was dead. */
  blocksLost: count,
  /** Files, keys and sets with lost blocks, and the first names. Earlier versions do not count. */
  filesLost: count,
  files: texts,
  /** False when more blocks or files may be lost than are counted here. */
  complete: v.boolean(),
  /** Since when every answering node has ended a check of all its blocks; null if one never has. */
  lastCheckAt: v.nullable(time),
});
