// The answers about storage policies and voters.

import * as v from "valibot";
import { needMax } from "../base/code_limits.ts";
import { replicasMax } from "../base/limits.ts";
import { answer, bytes, count, listOf, share, text, texts, time, whole } from "./fields.ts";
import { startedJobAnswer } from "./job_answers.ts";

const form = {
  need: v.pipe(
    count,
    v.description("For erasure code k+m, the number of shards needed to read (k); 1 for copies"),
  ),
  replicas: v.pipe(count, v.description("The number of copies, or m+1 for erasure code k+m")),
};
const folder = v.pipe(
  text,
  v.description("The folder with a trailing slash; empty for the whole pool"),
);

/** The body that sets a policy. */
export const policyBody = v.strictObject({
  need: v.optional(whole(1, needMax)),
  replicas: whole(1, replicasMax),
});

const writing = v.pipe(
  v.object({
    voters: v.pipe(
      count,
      v.description("How many nodes vote on changes to each file name: 1, 3 or 5"),
    ),
    nodesMayFail: count,
    zonesMayFail: v.pipe(texts, v.description("Writes continue if any one of these zones fails")),
    zonesNeeded: v.pipe(
      texts,
      v.description("Some writes fail while any of these zones is offline"),
    ),
    zonesMayFailTogether: v.pipe(
      texts,
      v.description("Writes continue if any two of these zones fail together"),
    ),
  }),
  v.description("The node and zone failures that do not interrupt writes"),
);

const outlook = v.object({
  ...form,
  cost: v.pipe(v.number(), v.description("Disk bytes used per byte of file data")),
  room: v.pipe(count, v.description("Bytes of file data that fit before the first node is full")),
  limitedBy: v.nullable(text),
  nodesMayFail: count,
  zones: v.pipe(
    v.array(v.object({ zone: text, lost: share })),
    v.description("For each zone, the fraction of all blocks that is lost if it fails"),
  ),
  writing,
});

const plan = v.object({
  folder,
  before: outlook,
  after: outlook,
  stored: v.pipe(
    v.object({
      files: count,
      bytes,
      diskBefore: bytes,
      diskAfter: bytes,
      weakened: count,
      isComplete: v.boolean(),
    }),
    v.description("The files and versions that the change converts"),
  ),
  warnings: v.pipe(texts, v.description("Reasons why the change requires `force`, if any")),
  notes: v.pipe(texts, v.description("Notes to read before making the change")),
});

/** All policies. */
export const policyListAnswer = answer(
  "PolicyList",
  v.object({
    ...listOf(v.object({
      folder,
      ...form,
      setAt: time,
      isUnset: v.pipe(
        v.boolean(),
        v.description("Whether the policy will be removed once its files are converted"),
      ),
      state: v.picklist(["converting", "stopped", "done"]),
      job: v.nullable(text),
      nodesMissing: v.optional(
        v.pipe(count, v.description("How many more nodes the pool needs for this erasure code")),
      ),
    })).entries,
    usual: v.pipe(v.object(form), v.description("How files are stored if no policy applies")),
    suggestion: v.nullable(v.object({ before: outlook, after: outlook })),
  }),
);

/** The answer to a dry run. */
export const policyPlanShape = v.object({ plan });

/** The plan of a change, and unless it was a dry run, its job. */
export const policyChangeAnswer = answer(
  "PolicyChange",
  v.union([v.object({ ...startedJobAnswer.entries, plan }), policyPlanShape]),
);

/** The body that sets the voters. */
export const votersBody = v.strictObject({ count: v.picklist([3, 5]) });

/** The voters as they are. */
export const votersAnswer = answer(
  "Voters",
  v.object({
    count: v.pipe(
      count,
      v.description("The requested number of voters; see `writing` for the actual one"),
    ),
    whyNotFive: v.nullable(text),
    writing,
    pending: v.pipe(
      texts,
      v.description("New voters that are still synchronizing file metadata"),
    ),
    waitsFor: v.pipe(
      texts,
      v.description("Offline or full nodes that the new voters are waiting for"),
    ),
    offline: v.pipe(
      texts,
      v.description("Nodes that are already offline, which reduces fault tolerance"),
    ),
  }),
);

/** What a change of the voters means. */
export const votersPlanAnswer = answer(
  "VotersPlan",
  v.object({ plan: v.object({ before: writing, after: writing, notes: texts }) }),
);
