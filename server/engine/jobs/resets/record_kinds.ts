// Every kind of internal record that has a value: its name for people, and what a reset does.
// Health and the reset know only the kinds that are listed here.

import { backupRecords } from "../../../../shared/backup/backup_report.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { holdRecords } from "../../../../shared/jobs/undo/hold.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import { assert } from "../../../../shared/base/assert.ts";
import { settingRecords } from "../../../../shared/upkeep/admin/pool_settings.ts";
import { earlyPurgeRecords } from "../../../../shared/upkeep/health/early_purge.ts";
import { policyRecords } from "../../../../shared/upkeep/policies/policy.ts";
import { addressRecords } from "../../access/address/pool_address.ts";
import { madeKeys, revokedKeys } from "../../access/auth/access_keys.ts";
import { guessRecords } from "../../access/auth/guess_limits.ts";
import { loginRecords } from "../../access/auth/logins.ts";
import { restoredSecretRecords } from "../../access/auth/restored_secrets.ts";
import { chosenKeys } from "../../access/auth/stored_keys.ts";
import { orderRecords } from "../../access/https/order_record.ts";
import { accountRecords, caRecords } from "../../access/https/pool_certificates.ts";
import { edgeKeyRecords } from "../../access/links/edge_keys.ts";
import { linkRecords } from "../../access/links/link_records.ts";
import {
  activityRecords,
  groupRecords,
  keyUseRecords,
  loginPolicyRecords,
  sharingRecords,
  ssoRecords,
  userRecords,
} from "../../access/people/account_records.ts";
import { auditRecords } from "../../access/people/audit.ts";
import { computerRecords } from "../../access/people/computer_records.ts";
import { decisionRecords } from "../../access/people/device_logins.ts";
import { receiptRecords } from "../../access/people/form_receipts.ts";
import { sessionUseRecords } from "../../access/people/idle_sessions.ts";
import { pendingRecords } from "../../access/people/pending_commands.ts";
import { seederRecords } from "../../access/people/seeders.ts";
import { tabLoginRecords } from "../../access/people/tab_logins.ts";
import { revocationRecords } from "../../access/revocation/revocation_records.ts";
import { dismissals } from "../../files/own/backup_reports.ts";
import type { OwnKind } from "../../files/own/own_records.ts";
import { jobRecords, undoRecords } from "../bulk/job_records.ts";
import { renameRecords } from "../folders/rename_records.ts";
import { deletedBuckets } from "../folders/reused_names.ts";
import { restoreRecords } from "../undo/restore_records.ts";
import { notifyRecords } from "../../upkeep/health/notify_address.ts";
import { repairLimitRecords } from "../../upkeep/replication/repair_limit.ts";

/** A kind, with its description. */
export interface KindEntry {
  readonly kind: OwnKind<Record<string, unknown>>;
  readonly noun: string;
  /** Whether its IDs may be shown. Other IDs are secret or meaningless. */
  readonly showsId?: boolean;
  readonly effect: string;
}

const deleted = "The record is deleted.";
const revoked = "The key is revoked.";
const barred = "Its ticket is revoked.";

const entries: readonly KindEntry[] = [
  {
    kind: bucketRecords,
    noun: "bucket",
    showsId: true,
    effect: "Unreadable settings are removed. Unreadable access settings make the bucket " +
      "private, and unreadable versioning is switched on.",
  },
  {
    kind: userRecords,
    noun: "user",
    showsId: true,
    effect: "Unreadable keys and permissions are revoked, and the user is logged out. If their " +
      "login settings are unreadable, they stay suspended.",
  },
  {
    kind: groupRecords,
    noun: "group",
    showsId: true,
    effect: "Unreadable permissions are revoked.",
  },
  {
    kind: ssoRecords,
    noun: "single sign-on",
    effect: "Unreadable fields get their strictest values, which can switch passwords off, and " +
      "linked users' keys pause until their next login. Review it with `skyring sso`.",
  },
  { kind: sharingRecords, noun: "sharing by members", effect: "It is switched off." },
  {
    kind: loginPolicyRecords,
    noun: "the login policy",
    effect: "Unreadable fields get their strictest values.",
  },
  {
    kind: settingRecords,
    noun: "the pool's settings",
    effect: "Unreadable periods become ten years, the share of versions 100%, and the number " +
      "of copies each node's own. Review them with `skyring settings`.",
  },
  {
    kind: policyRecords,
    noun: "a storage policy",
    effect: "Its conversion stops. An unreadable form removes the policy, and its files may " +
      "then be converted to the parent folder's policy. Review it with `skyring policy`.",
  },
  { kind: holdRecords, noun: "a hold", effect: deleted },
  {
    kind: renameRecords,
    noun: "a folder rename",
    effect: "The pool forgets the unreadable renames. Files that were deleted before them are " +
      "then listed under the folder's former name.",
  },
  { kind: restoreRecords, noun: "a folder restore", effect: deleted },
  { kind: linkRecords, noun: "a link", effect: "The link is revoked." },
  { kind: madeKeys, noun: "access key", showsId: true, effect: revoked },
  { kind: chosenKeys, noun: "access key", showsId: true, effect: revoked },
  { kind: edgeKeyRecords, noun: "an edge key", effect: revoked },
  { kind: revokedKeys, noun: "a revoked key", effect: "The key stays revoked." },
  { kind: restoredSecretRecords, noun: "a restored secret", effect: "It stops working." },
  { kind: deletedBuckets, noun: "deleted bucket", showsId: true, effect: "Nothing else changes." },
  { kind: loginRecords, noun: "a user's sessions", effect: "The sessions are revoked." },
  { kind: auditRecords, noun: "an audit entry", effect: "Its readable fields are kept." },
  { kind: revocationRecords, noun: "a revocation", effect: "The pool repeats its steps." },
  { kind: jobRecords, noun: "a job", effect: "The job is dropped. Run its command again." },
  { kind: undoRecords, noun: "a finished job", effect: "The job can no longer be undone." },
  { kind: pendingRecords, noun: "an unfinished command", effect: "It is dropped. Run it again." },
  { kind: caRecords, noun: "the pool CA", effect: "Devices must trust a new CA." },
  { kind: accountRecords, noun: "the ACME account", effect: "The pool creates a new one." },
  { kind: orderRecords, noun: "a certificate", effect: "The pool orders a new one." },
  { kind: addressRecords, noun: "the pool's address", effect: "It is removed. Set it again." },
  { kind: notifyRecords, noun: "the notification URL", effect: "It is removed. Set it again." },
  { kind: repairLimitRecords, noun: "the repair limit", effect: "It is removed. Set it again." },
  { kind: backupRecords, noun: "a backup report", effect: deleted },
  { kind: earlyPurgeRecords, noun: "a purge report", effect: deleted },
  { kind: dismissals, noun: "dismissed advice", effect: deleted },
  { kind: computerRecords, noun: "a computer", effect: deleted },
  { kind: decisionRecords, noun: "a device login", effect: deleted },
  { kind: seederRecords, noun: "a browser peer", effect: barred },
  { kind: tabLoginRecords, noun: "a browser peer's login", effect: barred },
  { kind: guessRecords, noun: "failed logins", effect: deleted },
  { kind: sessionUseRecords, noun: "session activity", effect: deleted },
  { kind: receiptRecords, noun: "form receipts", effect: deleted },
  { kind: keyUseRecords, noun: "a key's last use", effect: deleted },
  { kind: activityRecords, noun: "a user's activity", effect: deleted },
];

/** All kinds. */
export const recordKinds: readonly KindEntry["kind"][] = entries.map(({ kind }) => kind);

/** The entry of a record of one of those kinds. */
export function entryOf({ name }: UnreadableRecord): KindEntry {
  const entry = entries.find(({ kind }) => name.startsWith(kind.folder));
  assert(entry !== undefined, "an unreadable record has a listed kind");
  return entry;
}

/** What a record describes, such as "bucket media". */
export function subjectOf(record: UnreadableRecord): string {
  const { noun, showsId } = entryOf(record);
  return showsId ? `${noun} ${record.id}` : noun;
}
