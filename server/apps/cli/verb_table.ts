// The list of verbs. Each has its help, examples, flags and modes beside its functions.

import type { Verb } from "../../command/verb.ts";
import { accessVerb } from "./verbs/access_verb.ts";
import { bucketVerb } from "./verbs/bucket_verb.ts";
import { backupVerb } from "./verbs/backup_verb.ts";
import { rescueVerb } from "./verbs/rescue_verb.ts";
import { exportVerb, importVerb } from "./verbs/car_verbs.ts";
import { certificateVerb } from "./verbs/certificate_verb.ts";
import { clusterVerb } from "./verbs/cluster_verb.ts";
import { completionVerb } from "./verbs/completion_verb.ts";
import { connectVerb } from "./verbs/connect_verb.ts";
import { doctorVerb } from "./verbs/doctor_verb.ts";
import { healthVerb } from "./verbs/health_verb.ts";
import { copiesVerb, cpVerb, linkVerb, lsVerb, mvVerb, statVerb } from "./verbs/file_verbs.ts";
import { healVerb } from "./verbs/heal_verb.ts";
import { collectVerb, jobsVerb, lookupVerb } from "./verbs/job_verbs.ts";
import { addressVerb } from "./verbs/address_verb.ts";
import { auditVerb } from "./verbs/audit_verb.ts";
import { ssoVerb } from "./verbs/sso_verb.ts";
import { groupVerb } from "./verbs/group_verb.ts";
import { userKeyVerb } from "./verbs/user_key_verb.ts";
import { userVerb } from "./verbs/user_verb.ts";
import { linksVerb, shareVerb } from "./verbs/link_verbs.ts";
import { rmVerb } from "./verbs/rm_verb.ts";
import { kvVerb } from "./verbs/kv_verb.ts";
import { loginVerb, logoutVerb } from "./verbs/login_verbs.ts";
import {
  dashboardVerb,
  inviteVerb,
  nodesVerb,
  ringVerb,
  statusVerb,
  workersVerb,
} from "./verbs/node_verbs.ts";
import { forgetVerb, killVerb, leaveVerb, resizeVerb, stopVerb } from "./verbs/operate_verbs.ts";
import { policyVerb } from "./verbs/policy_verb.ts";
import { votersVerb } from "./verbs/voters_verb.ts";
import { pullVerb } from "./verbs/pull_verb.ts";
import { pushVerb } from "./verbs/push_verb.ts";
import { setVerb } from "./verbs/set_verb.ts";
import { syncVerb } from "./verbs/sync_verb.ts";
import { watchVerb } from "./verbs/watch_verb.ts";
import { updateVerb } from "./verbs/update_verb.ts";
import { tokenVerb } from "./verbs/token_verb.ts";
import { restoreVerb } from "./verbs/restore_verb.ts";
import { trashVerb } from "./verbs/trash_verb.ts";
import { versionsVerb } from "./verbs/version_verbs.ts";
import { holdsVerb } from "./verbs/undo_verbs.ts";
import { settingsVerb } from "./verbs/settings_verb.ts";
import { revokeVerb } from "./verbs/revoke_verb.ts";
import { recordsVerb } from "./verbs/records_verb.ts";
import { freezeVerb } from "./verbs/freeze_verb.ts";
import { verifyVerb } from "./verbs/data_set_verbs.ts";

/** All verbs by their names and aliases, in the order of the help text. */
export const verbs: Readonly<Record<string, Verb>> = byName([
  pushVerb,
  pullVerb,
  syncVerb,
  watchVerb,
  lsVerb,
  rmVerb,
  versionsVerb,
  restoreVerb,
  trashVerb,
  holdsVerb,
  mvVerb,
  cpVerb,
  freezeVerb,
  linkVerb,
  copiesVerb,
  setVerb,
  kvVerb,
  exportVerb,
  importVerb,
  verifyVerb,
  statVerb,
  statusVerb,
  nodesVerb,
  ringVerb,
  lookupVerb,
  healVerb,
  leaveVerb,
  stopVerb,
  killVerb,
  forgetVerb,
  resizeVerb,
  policyVerb,
  votersVerb,
  settingsVerb,
  addressVerb,
  certificateVerb,
  jobsVerb,
  collectVerb,
  backupVerb,
  rescueVerb,
  shareVerb,
  linksVerb,
  userVerb,
  groupVerb,
  ssoVerb,
  userKeyVerb,
  auditVerb,
  accessVerb,
  bucketVerb,
  workersVerb,
  clusterVerb,
  connectVerb,
  loginVerb,
  logoutVerb,
  updateVerb,
  tokenVerb,
  revokeVerb,
  dashboardVerb,
  inviteVerb,
  healthVerb,
  doctorVerb,
  recordsVerb,
  completionVerb(() => verbs),
]);

function byName(list: readonly Verb[]): Record<string, Verb> {
  return Object.fromEntries(
    list.flatMap((verb) => [verb.name, ...verb.aliases ?? []].map((name) => [name, verb])),
  );
}
