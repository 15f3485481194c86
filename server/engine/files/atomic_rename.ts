// Runs the three writes of a rename: mark the source, commit at the target, and clear the source.
// rename_settlement.ts finishes or cancels a rename that stops in between.
//
// Invariant: the commit requires the version that the target had before the source was marked. So
// after any later write of the target, the rename can no longer commit.

import { randomBytes } from "../../platform/work/random.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import {
  decodeEntry,
  encodeEntry,
  type FileEntry,
  hasObjectVersions,
} from "../../../shared/files/file_entry.ts";
import { fileIdBytes } from "../../../shared/files/file_ids.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { assertLocksKept } from "../../../shared/files/object_lock.ts";
import type { RenameMark, RenameReceipt } from "../../../shared/files/rename_marks.ts";
import { clearSource } from "../../../shared/jobs/folders/cleared_source.ts";
import type { RecordWrite } from "../names/records.ts";
import { changeOf } from "../names/request_mark.ts";
import type { EntryEdit, HistoryChange } from "./entry_edits.ts";
import type { FilePorts } from "./history_changes.ts";
import { newVersionId } from "./new_versions.ts";
import type { ChangeCaller } from "./write_options.ts";
import { requireCurrent } from "./pool_reads.ts";
import { assert } from "../../../shared/base/assert.ts";
import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { backoffMs } from "../../../shared/base/backoff.ts";
import { owns } from "../../../shared/access/people/rights.ts";
import { scopeAbove } from "../../../shared/files/scopes.ts";
import { assertMayLeave } from "../../../shared/files/frozen_rules.ts";

interface RenameRequest extends ChangeCaller, Pick<RenameMark, "to" | "keepsCopy"> {
  readonly from: string;
}

/** The write of a rename's target. `prepare` changes the source in the write that marks it. */
interface Commit extends HistoryChange {
  readonly prepare?: ((source: FileEntry) => FileEntry) | undefined;
}

/** One attempt at a rename. It fails unless both of its records are still current. */
export interface AtomicRename {
  readonly source: Value | undefined;
  readonly target: Value | undefined;
  /** Makes all three writes, and returns that of the target. */
  commit(change: Commit): Promise<RecordWrite>;
}

type Attempt = RenameRequest & Omit<AtomicRename, "commit">;

/** Ends an attempt that found one of its two records changed. */
class Outdated extends Error {}

const attemptsMax = 8;

/**
 * Runs `work` with an attempt at a rename, and again if either record has changed meanwhile. To
 * save a round trip, the first attempt takes the records from the local catalog.
 * @throws {SkyringError} busy, and what `work` throws for records that a quorum has confirmed
 */
export async function attemptRename<Result>(
  ports: FilePorts,
  request: RenameRequest,
  work: (rename: AtomicRename) => Promise<Result>,
): Promise<Result> {
  const { catalog, histories } = ports;
  const names = [request.from, request.to];
  await catalog.preload(names.map(fileKey));
  for (const name of names) await histories.fold(name, { keepsTime: true });
  let values = names.map((name) => catalog.getAny(fileKey(name))?.value);
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const [source, target] = values;
    const commit = (change: Commit) => commitRename(ports, { ...request, source, target }, change);
    try {
      return await work({ source, target, commit });
    } catch (error) {
      const mayBeStale = attempt === 0 &&
        hasCode(error, "not_found", "precondition_failed", "full");
      if (!(error instanceof Outdated || mayBeStale)) throw error;
    }
    // Without a random pause, renames in opposite directions would keep defeating each other.
    if (attempt > 0) {
      await ports.clock.sleep(Math.random() * backoffMs(attempt, { firstMs: 20, maxMs: 1_000 }));
    }
    values = await Promise.all(names.map(async (name) => {
      const { last, stale } = await histories.renames.read(name);
      requireCurrent({ name, stale });
      return last;
    }));
  }
  const text = `Cannot rename ${request.from}: other requests keep changing it or its new name`;
  throw new SkyringError("busy", text, { data: { name: request.from }, retriable: true });
}

async function commitRename(
  ports: FilePorts,
  attempt: Attempt,
  { prepare, ...change }: Commit,
): Promise<RecordWrite> {
  const [{ histories, histories: { renames } }, { from, to, target }] = [ports, attempt];
  const mark = await newMark(ports, attempt);
  const receipt = await markSource(ports, { ...attempt, mark, prepare });
  let [isRefused, wasProposed] = [false, false];
  const edit: EntryEdit = (entry, open) => {
    const next = change.edit(entry, open);
    isRefused = next === undefined;
    wasProposed ||= !isRefused;
    return next && { ...next, receipt };
  };
  let written: RecordWrite | undefined;
  try {
    written = await histories.change(to, { ...change, edit, ifVersion: target?.version ?? null });
    if (!written.ok && !isRefused) throw new Outdated();
    return written;
  } finally {
    // A write without a version was made by an earlier copy of this request.
    const ending = written?.ok && written.version !== undefined
      ? renames.clear(from, mark, decodeEntry(written.value))
      : renames[wasProposed ? "cancel" : "unmark"](from, mark);
    // If this fails, the next request for the source, or the sweep, will end the mark.
    await undefinedIf(isRefusal, ending);
  }
}

async function markSource(
  { histories, catalog }: FilePorts,
  attempt: Attempt & Pick<Commit, "prepare"> & { readonly mark: RenameMark },
): Promise<RenameReceipt> {
  const { from: name, source: before, mark, prepare, signal, movedFolder, wholeFolder } = attempt;
  const edit: EntryEdit = (source, open) => {
    assert(source.current !== undefined, "only a live file is renamed");
    assertMayLeave(source.current, { name, wholeFolder: movedFolder ?? wholeFolder });
    if (hasObjectVersions(source)) {
      // After the commit, nothing may refuse to clear the source.
      const clearing = { name, mark, target: source, open, now: mark.at, since: 0 };
      const after = encodeEntry(clearSource(source, clearing).entry);
      assertLocksKept({ name, open, before, after, now: catalog.clock.trusted() });
    }
    return { ...prepare?.(source) ?? source, mark };
  };
  const ifVersion = before?.version ?? null;
  const written = await histories.change(name, { edit, ifVersion, isSilent: true, signal });
  if (!written.ok) throw new Outdated();
  return { id: mark.id, from: name, version: written.value.version };
}

async function newMark(ports: FilePorts, request: RenameRequest): Promise<RenameMark> {
  const { from, to, keepsCopy, by, keyId, operation, movedFolder, inherited } = request;
  const common = { id: randomBytes(fileIdBytes).toString("hex"), to, at: ports.now() };
  if (keepsCopy) return { ...common, keepsCopy };
  const settings = await ports.buckets.settingsFor(from);
  const mover = { name: by, inherited };
  const isColleague = request.isMember === true && !owns(mover, from);
  // If a member moves someone else's file to a folder with a different owner, keep a copy in the
  // old folder's trash. Otherwise the new owner could purge the only copy.
  const changesOwner = isColleague && (owns(mover, to) || await ports.gainsOwner?.(from, to));
  // At its new name, a held version could leave its folder, or be pushed out by further renames.
  const leavesHold = ports.holds.since(from) !== undefined;
  return {
    ...common,
    leavesTrace: changesOwner || leavesHold || await ports.losesWriters?.(from, to),
    isColleague,
    isVersioned: settings.versioning !== undefined,
    versionId: newVersionId(settings, { ...request, what: `delete ${from}` }),
    scope: movedFolder === undefined ? undefined : scopeAbove(movedFolder),
    request: changeOf(request, "delete").mark,
    by,
    keyId,
    operation,
  };
}
