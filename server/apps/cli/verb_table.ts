// The list of verbs. Each has its usage, help, examples and flags beside its function.

import type { Verb } from "./command.ts";
import { accessVerb } from "./access_verb.ts";
import { bucketVerb } from "./bucket_verb.ts";
import { backupVerb } from "./backup_verb.ts";
import { rescueVerb } from "./rescue_verb.ts";
import { exportVerb, importVerb } from "./car_verbs.ts";
import { clusterVerb } from "./cluster_verb.ts";
import { completionVerb } from "./completion_verb.ts";
import { doctorVerb } from "./doctor_verb.ts";
import { healthVerb } from "./health_verb.ts";
import { copiesVerb, cpVerb, linkVerb, lsVerb, mvVerb, rmVerb, statVerb } from "./file_verbs.ts";
import { healVerb } from "./heal_verb.ts";
import { collectVerb, jobsVerb, lookupVerb } from "./job_verbs.ts";
import { auditVerb } from "./audit_verb.ts";
import { groupVerb } from "./group_verb.ts";
import { userKeyVerb } from "./user_key_verb.ts";
import { userVerb } from "./user_verb.ts";
import { linksVerb, shareVerb } from "./link_verbs.ts";
import { kvVerb } from "./kv_verb.ts";
import { loginVerb, logoutVerb } from "./login_verbs.ts";
import {
  dashboardVerb,
  inviteVerb,
  nodesVerb,
  ringVerb,
  statusVerb,
  workersVerb,
} from "./node_verbs.ts";
import { forgetVerb, leaveVerb, resizeVerb, stopVerb } from "./operate_verbs.ts";
import { policyVerb } from "./policy_verb.ts";
import { pullVerb } from "./pull_verb.ts";
import { pushVerb } from "./push_verb.ts";
import { setVerb } from "./set_verb.ts";
import { syncVerb } from "./sync_verb.ts";
import { tokenVerb } from "./token_verb.ts";
import { restoreVerb, trashVerb, versionsVerb } from "./version_verbs.ts";

/** All verbs by their names and aliases, in the order of the help text. */
export const verbs: Readonly<Record<string, Verb>> = byName([
  pushVerb,
  pullVerb,
  syncVerb,
  lsVerb,
  rmVerb,
  versionsVerb,
  restoreVerb,
  trashVerb,
  mvVerb,
  cpVerb,
  linkVerb,
  copiesVerb,
  setVerb,
  kvVerb,
  exportVerb,
  importVerb,
  statVerb,
  statusVerb,
  nodesVerb,
  ringVerb,
  lookupVerb,
  healVerb,
  leaveVerb,
  stopVerb,
  forgetVerb,
  resizeVerb,
  policyVerb,
  jobsVerb,
  collectVerb,
  backupVerb,
  rescueVerb,
  shareVerb,
  linksVerb,
  userVerb,
  groupVerb,
  userKeyVerb,
  auditVerb,
  accessVerb,
  bucketVerb,
  workersVerb,
  clusterVerb,
  loginVerb,
  logoutVerb,
  tokenVerb,
  dashboardVerb,
  inviteVerb,
  healthVerb,
  doctorVerb,
  completionVerb(() => verbs),
]);

function byName(list: readonly Verb[]): Record<string, Verb> {
  return Object.fromEntries(
    list.flatMap((verb) =>
      [verb.usage.split(" ")[0], ...verb.aliases ?? []].map((name) => [name, verb])
    ),
  );
}
