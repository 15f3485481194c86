// A precondition for writes: the target's folder must not have been renamed since the client last
// read the change feed. Without this check, if `a/` and `b/` swap names during an upload to `a/x`,
// the file ends up in the wrong folder.
//
// The file and the rename are in different registers, so the check cannot be atomic with the write.
// docs/internals/sync.md describes the cases that remain.

import { unlessRenamedHeader } from "../../../../shared/api/change_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import type { NameOptions } from "../../../engine/files/write_options.ts";
import { renameFingerprinter } from "../../../engine/jobs/folders/rename_records.ts";
import type { Services } from "../../app/services.ts";

/**
 * How long a node relies on its last query to the other nodes about folder renames. A query for
 * every write would cost each small upload a round trip.
 */
const renamesAgeMsMax = 1_000;

/**
 * Returns a function that throws if a file's folder may have been renamed since the cursor in the
 * request's header. Returns undefined if the request has no such header.
 */
export function renameCondition(
  request: Request,
  { changes, own, caller }: Pick<Services, "changes" | "own" | "caller">,
): NameOptions["finalCheck"] {
  const cursor = request.headers.get(unlessRenamedHeader);
  if (cursor === null) return undefined;
  return async (name) => {
    // A caller without permission gets the usual 403, and learns nothing about the folder.
    if (!may(caller, "write", name)) return () => {};
    // Rename records are in NFC, but an existing file may be named in another Unicode form.
    const composed = name.normalize("NFC");
    // A node that was suspended or cut off may not have heard of a rename yet.
    if (!await own.refreshIfOlder(renamesAgeMsMax)) {
      const text = `Cannot change ${name}: some nodes are not responding`;
      throw new SkyringError("no_quorum", text, { data: { name }, retriable: true });
    }
    const fingerprint = await renameFingerprinter(own, composed);
    const checked = fingerprint();
    const query = { cursor, signal: request.signal };
    if (checked !== "" && await changes.mayBeRenamed(composed, query)) throw folderRenamed(name);
    return () => {
      if (fingerprint() !== checked) throw folderRenamed(name);
    };
  };
}

function folderRenamed(name: string): SkyringError {
  const text = `Cannot change ${name}: its folder may have been renamed since the given cursor`;
  return new SkyringError("precondition_failed", text, { data: { name, renamed: true } });
}
