// The answer about the health of a pool. Later releases add codes, so a code is any text here.

import * as v from "valibot";
import { healthStatuses } from "../upkeep/health/problem.ts";
import { answer, bytes, count, text, texts, time } from "./fields.ts";
import { cappedSize } from "./inputs.ts";

const nodes = v.array(v.object({ id: text, name: text }));

const link = v.pipe(v.tuple([text, text]), v.description("A label and a path in the dashboard"));
const phrase = v.object({
  text,
  link: v.optional(link),
  lead: v.optional(text),
  hasButton: v.optional(v.boolean()),
});
const remedy = v.pipe(
  v.object({ wording: v.array(v.union([text, phrase])), link }),
  v.description("The action in parts, and the page on which to begin"),
);

/** One thing that is not as it should be. */
export const problemAnswer = answer(
  "HealthProblem",
  v.object({
    code: text,
    id: v.optional(v.pipe(text, v.description("The ID of the mass change, backup or computer"))),
    severity: v.picklist(["critical", "warning", "info"]),
    nodes,
    files: texts,
    message: text,
    action: text,
    remedy: v.optional(remedy),
    forget: nodes,
  }),
);

/** Recommendations, which do not affect the pool's status. */
export const adviceList = v.array(
  v.object({
    code: text,
    message: text,
    action: text,
    graceDays: v.optional(
      v.pipe(count, v.description("For node_sleeps: the suggested grace period")),
    ),
  }),
);

/** The health of the pool. */
export const healthAnswer = answer(
  "Health",
  v.object({
    status: v.picklist(healthStatuses),
    summary: text,
    problems: v.array(problemAnswer),
    accepted: v.array(problemAnswer),
    advice: v.optional(adviceList),
    scrubs: v.optional(
      v.array(v.object({ id: text, name: text, periodDays: count, lastAt: v.nullable(time) })),
    ),
    expelled: nodes,
    room: v.object({
      used: bytes,
      free: bytes,
      copies: count,
      need: v.optional(count),
      limitedBy: v.nullable(text),
    }),
    blocksShort: v.nullable(count),
    zoneBacklog: v.optional(v.nullable(
      v.object({ bytes, catchUpSeconds: v.nullable(count), isGrowing: v.boolean() }),
    )),
  }),
);

/** A new limit on each node's repair bandwidth; null removes it. */
export const repairLimitBody = v.object({ bytesPerSecond: v.nullable(cappedSize) });

/** The pool's limit, and the responding node's --repair-rate. The lower one applies. */
export const repairLimitAnswer = answer(
  "RepairLimit",
  v.object({ bytesPerSecond: v.nullable(bytes), nodeBytesPerSecond: v.nullable(bytes) }),
);
