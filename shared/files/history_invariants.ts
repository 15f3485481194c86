// Invariants of a file's ID and version history, asserted before each write of its record. They
// check only the data that the write adds, so that an inconsistent old record stays writable.

import { assert } from "../base/assert.ts";
import type { FileEntry } from "./file_entry.ts";
import type { Provenance } from "./file_ids.ts";
import { isImplied } from "./file_labels.ts";

/** Asserts that a file's ID and earlier versions are still consistent after a change. */
export function assertHistory(before: FileEntry, after: FileEntry, provenance: Provenance): void {
  const { current, expiring, timeline: [state] = [] } = after;
  assert(!current || current.fileId !== undefined, "every file has an ID");
  if (current && provenance.kind === "renamed") {
    assert(
      after.receipt?.from === provenance.from,
      "an ID changes its name only by an atomic rename",
    );
    assert(
      !provenance.movesWithFolder || current.fileId === provenance.fileId,
      "a folder rename keeps IDs",
    );
  } else if (current && before.current) {
    assert(current.fileId === before.current.fileId, "an overwrite keeps the ID");
  }
  assert(state !== undefined || expiring.length === 0, "a name with versions has a timeline");
  const endsFile = current === undefined && before.current && !isImplied(before.current);
  for (const { fate, linkedUntil } of expiring) {
    assert(fate !== undefined, "every version has a fate");
    assert(!endsFile || fate !== "replaced", "the end of a file is recorded on all its versions");
    assert(fate !== "moved" || linkedUntil === undefined, "no link retains a trace");
  }
}
