// The first part of a whole-pool restore: the users, keys, links and settings.

import type * as v from "valibot";
import type { SkippedPart } from "../../shared/api/access_answers.ts";
import { backupApi } from "../../shared/api/endpoints/backup_endpoints.ts";
import type { savedRecordShape } from "../../shared/api/saved_records.ts";
import { isRefusal, type SkyringError } from "../../shared/base/errors.ts";
import { counted } from "../../shared/base/words.ts";
import { bucketFolder, ownFolders, settingsFolder } from "../../shared/names/own_names.ts";
import { callApi } from "../../web/client/api_call.ts";
import type { BackupPorts } from "./backup_ports.ts";
import type { ChosenRun } from "./chosen_run.ts";
import type { RecordCounts } from "./record_counts.ts";
import { applySettings } from "./restored_settings.ts";

/** What became of the internal records. */
export interface OwnResult {
  /** The users, keys and settings that the pool got, in words. */
  readonly added: string[];
  readonly skipped: SkippedPart[];
  /** How many records the pool already had. */
  present: number;
}

interface OwnRun extends Pick<BackupPorts, "client"> {
  readonly counts: RecordCounts;
  readonly own: OwnResult;
}

interface Sending extends OwnRun, Pick<ChosenRun, "keys"> {
  /** How many records need the secret of the pool that was saved. */
  lockedCount: number;
}

/** A line of a run, which only the node checks. */
type OwnLine = v.InferOutput<typeof savedRecordShape>;

/** Sends a run's internal records. `pool` is the saved pool's lineage. @throws as the client */
export async function restoreOwn(
  run: OwnRun,
  { saved, pool }: { readonly saved: ChosenRun; readonly pool: string | undefined },
): Promise<void> {
  const { client, counts, own } = run;
  const sending: Sending = { client, counts, own, keys: saved.keys, lockedCount: 0 };
  const [settings, buckets]: [OwnLine[], OwnLine[]] = [[], []];
  let isNew = false;
  for await (const line of saved.own()) {
    const record = parseLine(line);
    const name = String(record?.name);
    if (record === undefined) counts.fail("the pool's internal records", "a line is damaged");
    else if (name.startsWith(bucketFolder)) buckets.push(record);
    else if (name.startsWith(settingsFolder)) settings.push(record);
    else await send(sending, record);
  }
  for (const record of settings) isNew = await send(sending, record) || isNew;
  const { added, skipped } = await applySettings(client, { records: settings, pool, isNew });
  own.added.push(...added);
  own.skipped.push(...skipped);
  // Buckets come last, because an object lock forbids changing some of the settings.
  for (const record of buckets) await send(sending, record);
  if (sending.lockedCount === 0) return;
  counts.fail(
    "users, permissions, access keys and links",
    `${counted(sending.lockedCount, "record")} cannot be used without the secret of the pool ` +
      "that was backed up. Start this pool's nodes with the same --group as that pool, and with " +
      "--secret-file and the file named secret from one of its data folders. Then restore again",
  );
}

/** @returns whether the pool has added the record */
async function send(sending: Sending, record: OwnLine): Promise<boolean> {
  const { client, counts, own, keys } = sending;
  const name = String(record.name);
  try {
    const { outcome, subject, needsSecret, skipped = [] } = await callApi(
      client,
      backupApi.restoreInternalRecord,
      { json: { ...record, keys }, isRepeatable: true },
    );
    if (needsSecret) sending.lockedCount++;
    else if (outcome === "present") {
      own.present++;
      own.skipped.push(...skipped);
    } else if (outcome === "added") {
      counts.own++;
      if (subject !== null && !name.startsWith(settingsFolder)) own.added.push(subject);
      return true;
    } else if (subject !== null) {
      own.skipped.push({ subject, reason: "deleted after the backup", wasRemoved: true });
    }
  } catch (error) {
    if (!isOfOneRecord(error)) throw error;
    if (keys === undefined && isSealedAway(name, error)) sending.lockedCount++;
    else counts.fail(name, error.message);
  }
  return false;
}

function parseLine(line: string): OwnLine | undefined {
  try {
    return { ...JSON.parse(line) };
  } catch {
    return undefined; // The caller reports the damage.
  }
}

/** Whether a record failed because the pool lacks the key of its seal. */
function isSealedAway(name: string, { code }: SkyringError): boolean {
  return name === ownFolders.secret && code === "bad_setting";
}

function isOfOneRecord(error: unknown): error is SkyringError {
  return isRefusal(error) && !error.retriable &&
    !["unauthorized", "forbidden", "not_found", "unreachable"].includes(error.code);
}
