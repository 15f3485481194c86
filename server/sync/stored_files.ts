// `--remove-after`: clears the disk of an upload-only sync. A file is removed once it has rested,
// the pool has its content as a current file with all copies, and a fresh hash confirms that.
// Folders stay, because the program that writes to them may need them.

import { undefinedIf } from "../../shared/base/errors.ts";
import { isInAny, lastSegment } from "../../shared/base/paths.ts";
import { counted } from "../../shared/base/words.ts";
import { changesAtOnce, isFailureOfPool } from "../command/command.ts";
import { someOf } from "../command/question.ts";
import { ReaderGone } from "../command/terminal.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { ignoreFileName } from "../transfer/local/ignore_rules.ts";
import { ChangedMeanwhile, reasonOf, requireAsFound } from "../transfer/local/local_entry.ts";
import { requireContent } from "../transfer/same_content.ts";
import { currentNameOf, isInPlace } from "./free_space.ts";
import { pathOfRow } from "./local_scanner.ts";
import { openFileNames } from "./open_documents.ts";
import { conditions, StateFailure } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";

/** Each check of a file asks every node that should have a copy. */
const retryMs = 30_000;
/** Files that become due within this time share a pass. */
const gatherMs = 2_000;

/**
 * Selects the uploaded files that are unchanged, with the time of their last change. A copied file
 * has an old mtime, and a camera's may be in the future, so ctime counts too.
 */
const uploaded = `SELECT name, max(local.ctime, iif(local.mtime > ?1, 0, local.mtime)) AS changedAt
  FROM local CROSS JOIN synced USING (name, size, mtime)
  WHERE skipped IS NULL AND NOT ${conditions.isFolder}`;

type Removal = Pass & { readonly failed: Map<string, unknown> };

/** Removes the files that are due. @returns the time until the next one is, in ms */
export async function removeStoredFiles(pass: Removal): Promise<number> {
  const { context, removals, state: { database, deselected, removeAfterMs } } = pass;
  if (removeAfterMs === undefined) return Infinity;
  const now = Date.now();
  const limit = now - removeAfterMs;
  if (context.now() >= removals.retryAt) {
    // An ignore file stays, so that the ignored files beside it are never uploaded.
    const due = database.names(`SELECT name FROM (${uploaded}) WHERE changedAt <= ?2`, now, limit)
      .filter((name) => lastSegment(name) !== ignoreFileName && !isInAny(name, deselected));
    removals.remarks = due.length === 0 ? [] : await removeEach(pass, due);
    const mustRetry = removals.remarks.length > 0 && !context.options.isOnce;
    removals.retryAt = mustRetry ? context.now() + retryMs : -Infinity;
  }
  for (const remark of removals.remarks) pass.remarks.add(remark);
  if (removals.retryAt > -Infinity) return Math.max(gatherMs, removals.retryAt - context.now());
  const next = database
    .number(`SELECT min(changedAt) FROM (${uploaded}) WHERE changedAt > ?2`, now, limit);
  return next === 0 ? Infinity : Math.max(0, next + removeAfterMs - Date.now()) + gatherMs;
}

/** @returns a remark for each reason to keep files */
async function removeEach(pass: Removal, names: readonly string[]): Promise<string[]> {
  const { context, folder, scanner, store } = pass;
  // After a crash, a saved state that is still two-way would delete these files in the pool.
  pass.commit();
  store.emptyIfOutdated();
  const open = openFileNames();
  const kept: { name: string; why: string }[] = [];
  await forEachConcurrent(names, changesAtOnce, async (name) => {
    try {
      const why = open?.has(lastSegment(name)) ? "still open" : await removeFile(pass, name);
      if (why !== undefined) return void kept.push({ name, why });
      pass.tally.addChange();
      context.emit({ kind: "changed", text: `removed ${name} locally` });
    } catch (error) {
      context.signal.throwIfAborted();
      const isFatal = error instanceof StateFailure || error instanceof ReaderGone;
      if (isFatal || isFailureOfPool(error)) throw error;
      scanner.report([name]);
      if (error instanceof ChangedMeanwhile) return;
      pass.failed.set(`${folder}/${name}`, new Error(`cannot remove it: ${reasonOf(error)}`));
    }
  });
  return [...Map.groupBy(kept, ({ why }) => why)].map(([why, files]) =>
    `kept ${counted(files.length, "local file")} (${why}): ` +
    someOf(files.map(({ name }) => name).sort())
  );
}

/** @returns why the file must stay, or undefined once it is removed */
async function removeFile(pass: Pass, name: string): Promise<string | undefined> {
  const { context, folder, root, scanner, state: { database } } = pass;
  const [row, content] = [database.local.get(name), database.synced.get(name)];
  const pooled = content && currentNameOf(database, name, content.cid);
  const file = pooled &&
    await undefinedIf("not_found", context.client.files.info(`${folder}/${pooled}`));
  if (!row || !content || !file || file.cid !== content.cid) {
    return `no longer in ${folder}/; --reset uploads such files again`;
  }
  const { least, wanted, estimated } = file.replicas;
  const isComplete = !file.stale && (file.size === 0 || !estimated && least >= wanted);
  if (!isComplete) return `the pool has only ${least} of ${wanted} copies`;
  const path = pathOfRow(root, [name, row]);
  await requireContent(context, { path, content });
  requireAsFound(path, { ...row, path, inner: name, device: 0, isRecent: false });
  if (!isInPlace(pass, name)) throw new Error("its folder was moved");
  Deno.removeSync(path);
  // The same content may be written again under this name, and is then a new file.
  database.synced.delete(name);
  database.local.delete(name);
  scanner.report([name]);
}
