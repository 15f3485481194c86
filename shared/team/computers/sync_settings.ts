// The settings of a syncing computer, and the requests that change them. The computer stores its
// settings itself and reports them, so a node that drops them cannot undo a choice.

import * as v from "valibot";
import { SkyringError } from "../../base/errors.ts";
import { KiB } from "../../base/limits.ts";
import { parseRate, rateDoubt } from "../../base/units.ts";

/** At this rate, 200 concurrent uploads still send enough for a node to keep them open. */
const rateMin = 64 * KiB;

/** `free` deselects a folder, and also removes its local files. */
export const folderActions = ["deselect", "free", "select"] as const;

/** A request from the dashboard or a flag. Applying it twice does no harm. */
export const syncRequestShape = v.object({
  id: v.string(),
  isPaused: v.optional(v.boolean()),
  /** Bytes per second in each direction; 0 removes the limit. */
  rate: v.optional(v.number()),
  /** `folder` is a path in the pool, with a trailing slash. */
  choice: v.optional(v.object({ action: v.picklist(folderActions), folder: v.string() })),
});

export type SyncRequest = v.InferOutput<typeof syncRequestShape>;
export type FolderChoice = NonNullable<SyncRequest["choice"]>;

/** Appends a request to a queue, and drops the earlier requests that it overrides. */
export function withRequest(queue: readonly SyncRequest[], request: SyncRequest): SyncRequest[] {
  const subjectOf = ({ choice, rate }: SyncRequest) => choice?.folder ?? rate === undefined;
  const kept = queue.flatMap((one): SyncRequest[] => {
    if (subjectOf(one) !== subjectOf(request)) return [one];
    if (request.choice?.action !== "select" || one.choice?.action === "select") return [];
    // The user may have deleted the local copy in between, which must not delete the pool's.
    return [{ id: one.id, choice: { ...request.choice, action: "deselect" } }];
  });
  return [...kept, request];
}

/** Parses a rate limit. @returns 0 for none @throws {SkyringError} bad_setting */
export function parseSyncRate(text: string): number {
  const rate = text === "" || text === "0" ? 0 : parseRate(text);
  if (rate !== undefined && (rate === 0 || rate >= rateMin)) return rate;
  const why = rateDoubt(text) ?? "expected a value such as 2MB/s or 10Mbit/s, at least 64KiB/s";
  throw new SkyringError("bad_setting", `Cannot limit the rate to ${text}: ${why}`);
}
