// The parameters of paths and queries. Each has the type of its value, not of its text: a switch is
// a boolean, and a count is a number.

import * as v from "valibot";
import { timeMax } from "../base/times.ts";
import { jobId } from "../upkeep/admin/job.ts";
import { text, time, whole } from "./fields.ts";

/** The schema of a parameter, with its description for the API reference. */
export type Parameter<Shape = v.GenericSchema> = Shape & {
  readonly about: string;
  /** Set if a client must escape its slashes, because a URL would drop a segment such as `..`. */
  readonly isOneSegment?: true;
};

/** Items on one page of a list. */
export const pageLimitMax = 1_000;
/** The same if a request has no `limit`. */
export const pageLimitDefault = 100;

/** The query of a list. */
export const pageParameters = {
  limit: withDefault(whole(1, pageLimitMax), pageLimitDefault, "The most items to return"),
  cursor: optional(text, "The `next` of the previous page"),
};

/** An ID that a client attaches to its changes, so that it can recognize or undo them later. */
export const operationId = v.pipe(
  text,
  v.regex(/^\w{1,32}$/, "expected 1 to 32 letters or digits"),
);

/** A time as people and programs write it. Its value is in ms since the epoch. */
export const writtenTime = v.pipe(
  v.union([time, text]),
  v.transform((given) => msOf(String(given))),
  v.check(
    (ms) => ms >= 0 && ms <= timeMax,
    "expected milliseconds since the epoch, or a time such as 2026-12-31T18:30:00Z",
  ),
);

/** Proxies and clients give up on a silent node after 30 to 60 seconds. */
export const jobWaitMsMax = 15_000;

/** The query of an operation that starts a job, and is repeated until the job is done. */
export const waitParameters = {
  job: optional(jobId, "The job to wait for, from the previous response"),
  wait: optional(whole(0, jobWaitMsMax), "How long to wait for the job, in ms"),
};

/** The opt-in of a read by name. Without it, the node's --stale-reads decides. */
export const staleParameter = optional(
  v.boolean(),
  "Returns the last known version if a quorum does not respond",
);

/** A parameter that every request must have. */
export function required<Shape extends v.GenericSchema>(
  shape: Shape,
  about: string,
): Parameter<Shape> {
  return { ...shape, about };
}

/** A parameter that is undefined if a request omits it. */
export function optional<Shape extends v.GenericSchema>(
  shape: Shape,
  about: string,
): Parameter<v.OptionalSchema<Shape, undefined>> {
  return { ...v.optional(shape), about };
}

/** A parameter that has the value `usual` if a request omits it. */
export function withDefault<Shape extends v.GenericSchema>(
  shape: Shape,
  usual: v.InferInput<Shape> & (string | number | boolean),
  about: string,
): Parameter<v.OptionalSchema<Shape, typeof usual>> {
  return { ...v.optional(shape, usual), about };
}

/** A switch that is off by default. */
export function onOff(about: string) {
  return withDefault(v.boolean(), false, about);
}

/** The value of a switch in a query; undefined if the text is not a valid one. */
export function switchValue(given: string | null): boolean | undefined {
  if (given === "1" || given === "true") return true;
  return given === "0" || given === "false" ? false : undefined;
}

function msOf(given: string): number {
  if (/^\d{1,16}$/.test(given)) return Number(given);
  return /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/.test(given) ? Date.parse(given) : NaN;
}
