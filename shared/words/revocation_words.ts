// Describes a revocation, in the same words for the command line and the dashboard.

import type { ChecklistItem, CredentialRow, RevocationPlan } from "../api/revocation_answers.ts";
import { isoTime } from "../base/times.ts";
import { capital, counted, listed } from "../base/words.ts";
import { endedBackupsWarning } from "./removal_words.ts";

/** What an admin must do for each item of the checklist. */
export const checklistActions: Readonly<Record<ChecklistItem, string>> = {
  review: "Check for nodes, users, invitations, keys and links that you do not recognize.",
  logins: "If the machine synced folders or had a saved login, revoke that key.",
  admins: "Have every admin change their password and second factor.",
  flags: "Replace any --read-token, --secret-key, --notify or --tls-key that the machine had, " +
    "and the token of any node with --control self.",
  gateways: "Give the new admin token to your gateways, edge nodes, scripts and saved logins.",
  edge: "Replace the revoked edge keys on the Edge nodes page. Until then, the visitors of an " +
    "edge node share one limit on wrong link passwords.",
  backups: "Run a backup, because restoring an earlier one brings back the old credentials. If " +
    "the machine ran it, revoke its access to the target, and use a new backup key.",
  https: "Replace the HTTPS certificates and the pool CA (`skyring certificate --help`).",
  sso: "Replace the single sign-on client secret at your identity provider.",
  webhook: "Replace the notification address.",
};

const kinds = { "link": "link to", "access-key": "S3 key", "user-key": "key" } as const;

/** A link or key in a few words, such as "link to photos/ (anna)". It ends with its date. */
export function describeCredential({ kind, label, owner, createdAt }: CredentialRow): string {
  const date = createdAt
    ? `, created ${isoTime(createdAt).slice(0, 19).replace("T", " ")} UTC`
    : "";
  return [kinds[kind], label, owner && `(${owner})`].filter(Boolean).join(" ") + date;
}

/** The effects of a plan on nodes and logins, one paragraph each. */
export function describeRevocation(plan: RevocationPlan): string[] {
  const { revoked } = plan;
  return [
    revoked.length === 0
      ? "No node is removed."
      : `Shuts out ${names(revoked)}. Nothing is erased, so the files stored there stay readable.`,
    ...describeOtherEffects(plan),
  ];
}

/** The same without the first paragraph, which names the nodes that are shut out. */
export function describeOtherEffects(plan: RevocationPlan): string[] {
  const { revoked, survivors, expelled, historiesLost = 0, histories = [], endsBackups = [] } =
    plan;
  const reachable = revoked.filter(({ isOnline }) => isOnline);
  const offline = survivors.filter(({ isOnline }) => !isOnline);
  return [
    historiesLost > 0 &&
    `${counted(historiesLost, "file")} may lose earlier versions or a copy in the trash, ` +
      `such as ${histories[0]}.`,
    endsBackups.length > 0 && `${capital(endedBackupsWarning(endsBackups))}.`,
    reachable.length > 0 &&
    `Still online: ${names(reachable)}. If you control the machine, ` +
      "use `skyring leave --erase` instead, which hands over its data first.",
    `Gives ${names(survivors)} a new pool secret and admin token, without a restart.`,
    offline.length > 0 &&
    `Offline, but keeping access: ${names(offline)}. Revoke any that are lost too.`,
    expelled.length > 0 && `To return, ${listed(expelled)} will need a new invitation.`,
    "The old admin token, node invitations and all sessions stop working. Passwords stay valid.",
    "Gateways, edge nodes and scripts that use the admin token fail until you give them the new one.",
    "Computers and drives that are not listed below stay connected, but their keys lose S3 access.",
  ].filter((line) => line !== false);
}

/** A warning about the survivors that have not confirmed a revocation. */
export function describeUnconfirmed(names: readonly string[]): string {
  return `Not confirmed by ${listed(names)}. ` +
    "An offline node accepts the old credentials until it reaches the pool, and a node with " +
    "--control self keeps its own token.";
}

function names(nodes: RevocationPlan["revoked"]): string {
  return listed(nodes.map(({ name }) => name));
}
