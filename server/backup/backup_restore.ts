// `backup --restore`: fills a pool from a backup. It asks which records the pool lacks, sends their
// blocks, and then the records. So an interrupted restore goes on where it stopped. A backup has
// whole leaves. The pool encodes those of coded files, or keeps copies if it has too few nodes.

import { backupApi } from "../../shared/api/endpoints/backup_endpoints.ts";
import { lacksContent } from "../../shared/names/key_record.ts";
import { nodeApi } from "../../shared/api/endpoints/node_endpoints.ts";
import { shrunkFilesMin } from "../../shared/backup/keep_rule.ts";
import { type Cid, lineageBeginning } from "../../shared/base/ids.ts";
import { MiB, tombstoneAgeMs } from "../../shared/base/limits.ts";
import { counted } from "../../shared/base/words.ts";
import { decodeEntry } from "../../shared/files/file_entry.ts";
import type { Version } from "../../shared/files/kept_list.ts";
import { restoredAtOnceMax } from "../../shared/names/record_json.ts";
import { type Content, contentsOf } from "../../shared/upkeep/replication/contents.ts";
import { callApi } from "../../web/client/api_call.ts";
import { type Backup, unlessDamaged } from "../engine/upkeep/rescue/backup_port.ts";
import { versionsOfPage } from "../engine/upkeep/rescue/rescued_items.ts";
import {
  allContentsOf,
  jsonOfRecord,
  type SavedRecord,
  tooFewNodesFor,
  withNeedUpTo,
  withVersions,
  withWidePagesOpened,
} from "../engine/upkeep/rescue/saved_record.ts";
import { forEachConcurrent, Semaphore } from "../platform/work/semaphore.ts";
import { type ExitCode, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { timeText } from "../command/terminal.ts";
import { chooseRun, type ChosenRun } from "./chosen_run.ts";
import { RecordCounts } from "./record_counts.ts";
import { BlockSender, type SenderPorts } from "./restored_blocks.ts";
import { type OwnResult, restoreOwn } from "./restored_records.ts";
import { fileCountOf, isFolderMarker } from "../engine/upkeep/rescue/run_totals.ts";

interface RestoreOptions {
  /** Whether to restore changed and deleted files too, as new versions. */
  readonly replaces: boolean;
  /** Whether to keep pool files that changed since the backup, even with `replaces`. */
  readonly keepsChanged?: boolean;
  /** Formats the restore's summary line. The default is written for a terminal. */
  readonly summarize?: (
    result: Record<"equal" | "changed", number> & { restored: string; added: readonly string[] },
  ) => string;
}

interface Run extends BackupPorts, SenderPorts, RestoreOptions {
  readonly counts: RecordCounts;
  readonly own: OwnResult;
  /** Names that the pool had, by how they compare with the saved ones. */
  readonly states: Record<"equal" | "changed" | "deleted", number>;
  /** Changed or deleted names that stay so. */
  left: number;
  present: number;
  /** The largest k that the pool can store, by its last answer. */
  needMax: number;
  /** Whether some coded file was restored as copies. */
  hasCopied: boolean;
}

/** The records of one request, in bytes of their values. */
const batchBytes = 256 * 1024;
const batchesAtOnce = 4;
/** A month of daily runs. */
const comparedRunsMax = 31;
const readAheadBytes = 32 * MiB;
const treesAtOnce = 16;
/** The node answers after it has counted the copies of every block of these records. */
const restoreQuietMs = 3_600_000;

/** Runs `backup --restore`, for the whole pool or one folder. @throws {CliFailure} */
export async function restoreBackup(
  ports: BackupPorts,
  { backup, folder, until, now, ...options }: RestoreOptions & {
    readonly backup: Backup;
    readonly folder: string | undefined;
    readonly until: number | undefined;
    readonly now: number;
  },
): Promise<ExitCode> {
  const counts = new RecordCounts(ports);
  const onDamage = (what: string, reason: string) => counts.fail(what, reason);
  const saved = await chooseRun(ports, { backup, folder, until, onDamage, now });
  const run: Run = {
    ...ports,
    ...options,
    blocks: saved.blocks,
    progress: ports.startProgress("restoring"),
    room: new Semaphore(() => readAheadBytes),
    trees: new Semaphore(() => treesAtOnce),
    counts,
    own: { added: [], skipped: [], present: 0 },
    states: { equal: 0, changed: 0, deleted: 0 },
    left: 0,
    present: 0,
    needMax: 1,
    hasCopied: false,
  };
  try {
    const predates = folder === undefined &&
      await predatesTombstones(ports, { backup, at: saved.at, now });
    if (predates === "maybe") {
      counts.fail(
        "users, keys, links and settings",
        "a run this old could bring back ones that this pool has removed. If the pool lacks " +
          "them, restore into a new pool",
      );
    } else if (predates) {
      ports.output.warn(
        "skipped users, keys, links and settings: this pool still has its own, and a run this " +
          "old could bring back removed ones",
      );
    } else if (folder === undefined) {
      // Revoked access keys are among these. They must be known before there is anything to read.
      const pool = (await unlessDamaged(backup.totalsOf(saved.at)))?.pool;
      await restoreOwn(run, { saved, pool });
    }
    await restoreRecords(run, saved);
  } finally {
    run.progress.end();
  }
  const code = tell(run, saved.at);
  if (saved.at === backup.checkpoint) return exitCodes.notEnough;
  const isDefault = folder === undefined && until === undefined;
  const larger = isDefault ? await largerRunBefore(backup, saved.at) : undefined;
  if (larger === undefined) return code;
  ports.output.warn(
    `an earlier run has far more files: ${larger.files}. To restore it, add --at ` +
      timeText(larger.at),
  );
  return code || (counts.json()["files"] === 0 ? exitCodes.failed : exitCodes.done);
}

/**
 * Whether this pool may have removed a record of the run, and forgotten that. It may have the
 * records of another pool too, because it may have been recovered from this backup.
 */
async function predatesTombstones(
  { client }: BackupPorts,
  { backup, at, now }: { readonly backup: Backup; readonly at: number; readonly now: number },
): Promise<boolean | "maybe"> {
  if (now - at < tombstoneAgeMs) return false;
  const { roster } = await callApi(client, nodeApi.getStatus);
  const { lineage, foundedAt = Infinity, formerLineages = [] } = roster;
  const pool = (await unlessDamaged(backup.totalsOf(at)))?.pool;
  const own = [lineageBeginning(lineage), ...formerLineages];
  if (pool !== undefined && own.includes(lineageBeginning(pool))) return true;
  const mayHaveForgotten = now - foundedAt >= tombstoneAgeMs || formerLineages.length > 0;
  return mayHaveForgotten && "maybe";
}

/** A recent run with over twice the files, as before a reinstall or a mass deletion. */
async function largerRunBefore(
  backup: Backup,
  chosen: number,
): Promise<{ readonly at: number; readonly files: number } | undefined> {
  const totalsOf = (at: number) => unlessDamaged(backup.totalsOf(at));
  const earlier = backup.runs.filter((at) => at < chosen).slice(0, comparedRunsMax);
  const last = earlier.length > 0 ? await totalsOf(chosen) : undefined;
  for (const at of last === undefined ? [] : earlier) {
    const totals = await totalsOf(at);
    if (totals === undefined) continue;
    const { files, pool } = totals;
    const isNotable = files >= shrunkFilesMin || pool !== last?.pool;
    if (isNotable && files > 2 * (last?.files ?? 0)) return { at, files: fileCountOf(totals) };
  }
  return undefined;
}

function tell(run: Run, at: number): ExitCode {
  const { output, counts, left, states, own: { added, skipped } } = run;
  const present = run.present + run.own.present;
  const compared = Object.values(states).every((count) => count === 0)
    ? ""
    : `; the pool had ${states.equal} equal, ${states.changed} changed, ${states.deleted} deleted`;
  const summary = run.summarize?.({ ...states, restored: counts.text(), added }) ??
    `restored ${counts.text()} from the backup of ${timeText(at)}${compared}`;
  output.say(summary);
  const leftOut = skipped.map(({ subject }) => subject);
  output.give?.({ ...counts.json(), ...states, present, at, added, leftOut, skipped });
  for (const subject of added) output.remark?.(`added ${subject}`);
  // The dashboard folds all but the last lines, so those that need action come last.
  const clashes = skipped.filter(({ wasRemoved }) => !wasRemoved);
  for (const { subject, reason } of [...skipped.filter((one) => one.wasRemoved), ...clashes]) {
    output.warn(`skipped ${subject}: ${reason}`);
  }
  if (clashes.length > 0) {
    output.warn(
      `some users, keys or settings were not restored (${clashes.length} in total). Set them ` +
        "up again, or restore into a new pool",
    );
  }
  if (run.hasCopied) {
    output.warn(
      "some files are stored as copies, because this pool cannot use their erasure code",
    );
  }
  if (left > 0) {
    const advice = run.replaces
      ? "A file set that is in use or unfinished is never replaced"
      : `Add --replace to restore ${left === 1 ? "it as a new version" : "them as new versions"}`;
    output.warn(`${counted(left, "changed or deleted name")} not restored. ${advice}`);
  }
  return counts.exitCode("restored") ||
    (left + clashes.length > 0 ? exitCodes.failed : exitCodes.done);
}

/** Only files go side by side: the pages of a set would be removed if they came before the set. */
async function restoreRecords(run: Run, saved: ChosenRun): Promise<void> {
  const running: Promise<void>[] = [];
  try {
    for await (const batch of batchesOf(saved.records())) {
      const atOnce = batch[0]?.key.kind === "file" ? batchesAtOnce : 1;
      while (running.length >= atOnce) await running.shift();
      const work = restoreBatch(run, batch);
      // Its failure is thrown when its turn has come.
      work.catch(() => undefined);
      running.push(work);
    }
    await Promise.all(running);
  } finally {
    await Promise.allSettled(running);
  }
}

async function* batchesOf(
  records: Iterable<SavedRecord> | AsyncIterable<SavedRecord>,
): AsyncGenerator<SavedRecord[]> {
  let [batch, bytes] = [[] as SavedRecord[], 0];
  for await (const record of records) {
    const isFull = batch.length === restoredAtOnceMax || bytes >= batchBytes;
    if (isFull || batch[0] !== undefined && batch[0].key.kind !== record.key.kind) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(record);
    bytes += record.value.body.length + (record.value.content?.length ?? 0);
  }
  if (batch.length > 0) yield batch;
}

async function restoreBatch(run: Run, batch: readonly SavedRecord[]): Promise<void> {
  const ready: SavedRecord[] = [];
  const sender = new BlockSender(run);
  const wanted = await post(run, { records: batch, dryRun: true });
  await forEachConcurrent(wanted, restoredAtOnceMax, async (record) => {
    const fitted = await fitToPool(run, record);
    run.hasCopied ||= fitted !== record;
    const whole = await sendBlocks(run, { record: fitted, sender });
    if (whole !== undefined) ready.push(whole);
  });
  await sender.flush();
  // Opened pages may have made the records too large for one request.
  for await (const records of batchesOf(ready)) {
    for (const record of await post(run, { records, dryRun: false })) run.counts.add(record);
  }
  run.progress.label(run.counts.text());
}

/** The record with copies in the place of codes that are too wide for the pool. */
async function fitToPool({ needMax, blocks }: Run, record: SavedRecord): Promise<SavedRecord> {
  if (record.key.kind !== "file") return record;
  const pages = new Map<Cid, readonly Version[] | undefined>();
  for (const item of decodeEntry(record.value).objectVersions) {
    if (item.kind !== "page" || !item.coded?.some(({ need }) => need > needMax)) continue;
    pages.set(item.cid, await versionsOfPage(item, blocks));
  }
  const opened = withWidePagesOpened(record, { needMax, read: ({ cid }) => pages.get(cid) });
  return withNeedUpTo(opened, needMax);
}

/** @returns the records that were restored, or would be */
async function post(
  run: Run,
  { records, dryRun }: { readonly records: readonly SavedRecord[]; readonly dryRun: boolean },
): Promise<SavedRecord[]> {
  const { items, needMax } = await callApi(run.client, backupApi.restoreBackupRecords, {
    query: { "dry-run": dryRun, replace: run.replaces },
    json: { items: records.map(jsonOfRecord) },
    isRepeatable: true,
    quietMs: restoreQuietMs,
  });
  run.needMax = needMax;
  return records.filter(({ key }, index) => {
    const { outcome = "failed", reason = "the node gave no reason", state } = items[index] ?? {};
    if (outcome === "present") run.present++;
    if (outcome === "failed") run.counts.fail(key.name, reason);
    if (dryRun && state !== undefined) {
      if (state !== "equal" || !isFolderMarker(key)) run.states[state]++;
      if (state === "changed" && run.keepsChanged) return false;
      if (state !== "equal" && (!run.replaces || outcome === "present")) run.left++;
    }
    return outcome === "restored";
  });
}

/** @returns the record without the versions that are damaged; undefined if nothing is left */
async function sendBlocks(
  run: Run,
  { record, sender }: { readonly record: SavedRecord; readonly sender: BlockSender },
): Promise<SavedRecord | undefined> {
  const { key: { name }, value: { deleted } } = record;
  if (lacksContent(record)) {
    return void run.counts.fail(name, "its value is missing from the backup");
  }
  const [present] = deleted ? [] : contentsOf(record);
  const damaged = new Set<Cid>();
  const fits = ({ need = 1 }: Content) => need <= run.needMax;
  const wide = allContentsOf(record).find((content) => !fits(content));
  if (wide !== undefined) run.counts.fail(name, tooFewNodesFor(wide));
  for (const content of allContentsOf(record).filter(fits)) {
    const fault = await sender.send(content);
    if (fault === undefined) continue;
    if (record.key.kind !== "file" || content.cid === present?.cid) {
      return void run.counts.fail(name, fault);
    }
    damaged.add(content.cid);
  }
  if (damaged.size > 0) run.counts.fail(name, "an earlier version is damaged in the backup");
  const isWhole = (content: Content) => fits(content) && !damaged.has(content.cid);
  return withVersions(record, isWhole, isWhole);
}
