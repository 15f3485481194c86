// A precondition for writes: the target's folder must not have been renamed since the client last
// read the change feed. Without this check, if `a/` and `b/` swap names during an upload to `a/x`,
// the file ends up in the wrong folder.

import { unlessRenamedHeader } from "../../../shared/api/change_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { may } from "../../../shared/people/rights.ts";
import { hasRenameHistory } from "../../engine/folders/rename_records.ts";
import type { Services } from "../app/services.ts";

/**
 * Returns a function that throws if a file's folder may have been renamed since the cursor in the
 * request's header. Returns undefined if the request has no such header.
 */
export function renameCondition(
  request: Request,
  { changes, own, caller }: Pick<Services, "changes" | "own" | "caller">,
): ((name: string) => Promise<void>) | undefined {
  const cursor = request.headers.get(unlessRenamedHeader);
  if (cursor === null) return undefined;
  return async (name) => {
    // A caller without permission gets the usual 403, and learns nothing about the folder.
    if (!may(caller, "write", name) || !await hasRenameHistory(own, name)) return;
    if (!await changes.mayBeRenamed(name, { cursor, signal: request.signal })) return;
    const text = `Cannot change ${name}: its folder may have been renamed since the given cursor`;
    throw new SkyringError("precondition_failed", text, { data: { name, renamed: true } });
  };
}
