// The operations that `backup` and `restore` use.

import * as v from "valibot";
import { backupNewsShape } from "../../backup/backup_report.ts";
import { httpJsonBytesMax, MiB } from "../../base/limits.ts";
import { recordJsonSchema, restoredAtOnceMax } from "../../names/record_json.ts";
import { restoredRecordAnswer, savedRecordListAnswer } from "../access_answers.ts";
import {
  backupListAnswer,
  blockBatch,
  poolKeysAnswer,
  restoredAnswer,
  savedRecordsAnswer,
} from "../backup_answers.ts";
import { declareApi } from "../endpoint.ts";
import { checkedCid, text } from "../fields.ts";
import { onOff, pageParameters, required } from "../parameters.ts";
import { unreadableAnswer, unreadableListAnswer } from "../record_answers.ts";
import { givenRecordShape } from "../saved_records.ts";

const restoreBody = v.object({
  items: v.pipe(v.array(recordJsonSchema), v.maxLength(restoredAtOnceMax)),
});
const blocksBody = v.object({
  cids: v.pipe(v.array(checkedCid), v.maxLength(blockBatch.blocksMax)),
});
const bodyBytesMax = 2 * 2 ** 20;
/** The longest list of a share link fits. */
const recordBytesMax = 8 * MiB;
const stale = onOff("Returns the last known records if a quorum does not respond");

/** The operations, by their IDs. */
export const backupApi = declareApi("Backup", {
  listBackupRecords: {
    at: "GET /api/backup/records",
    summary: "The metadata of all files, key-value entries and file sets, for a backup; " +
      "`renames` adds the targets of recent renames, so names can repeat",
    access: "admin",
    query: {
      ...pageParameters,
      renames: onOff("Adds the targets of recent renames"),
      stale,
    },
    gives: savedRecordsAnswer,
  },
  restoreBackupRecords: {
    at: "POST /api/backup/records",
    summary:
      "Restores file metadata after its blocks are uploaded; `replace` overwrites newer changes",
    access: "admin",
    query: {
      "dry-run": onOff("Reports what would be restored, and changes nothing"),
      replace: onOff("Overwrites newer changes"),
    },
    body: restoreBody,
    bodyBytesMax,
    gives: restoredAnswer,
  },
  readBackupBlocks: {
    at: "POST /api/backup/blocks",
    summary:
      "Several small blocks, each prefixed with its 4-byte length (0 if too large or missing)",
    access: "member",
    body: blocksBody,
    bodyBytesMax,
    answers: "application/octet-stream",
  },
  exportPoolKeys: {
    at: "POST /api/backup/keys",
    summary: "The keys that another pool needs to restore this pool's encrypted records",
    access: "admin",
    gives: poolKeysAnswer,
  },
  listInternalRecords: {
    at: "GET /api/records",
    summary: "The pool's internal records, for a backup; those with secrets are encrypted",
    access: "admin",
    query: { ...pageParameters, stale },
    gives: savedRecordListAnswer,
  },
  restoreInternalRecord: {
    at: "POST /api/records",
    summary: "Restores one internal record from a backup, unless it exists or was later deleted",
    access: "admin",
    body: givenRecordShape,
    bodyBytesMax: recordBytesMax,
    gives: restoredRecordAnswer,
    statuses: [200, 201],
  },
  listUnreadableRecords: {
    at: "GET /api/records/unreadable",
    summary: "The unreadable and damaged records, and what a reset would do",
    access: "admin",
    gives: unreadableListAnswer,
  },
  resetUnreadableRecord: {
    at: "POST /api/records/unreadable/:id/reset",
    summary: "Resets an unreadable or damaged record",
    access: "admin",
    params: { id: required(text, "The record's ID") },
    gives: unreadableAnswer,
  },
  listBackups: {
    at: "GET /api/backups",
    summary: "The backups of this pool, with their last runs",
    access: "admin",
    gives: backupListAnswer,
  },
  reportBackup: {
    at: "POST /api/backups",
    summary: "Records a backup's schedule, or the start or end of a backup run",
    access: "admin",
    body: backupNewsShape,
    bodyBytesMax: httpJsonBytesMax,
  },
  forgetBackup: {
    at: "DELETE /api/backups/:id",
    summary: "Stops monitoring a backup, so that it no longer causes health warnings",
    access: "admin",
    params: { id: required(text, "The backup's ID") },
  },
});
