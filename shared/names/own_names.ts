// The names of the pool's own records. They are files below one folder, so they are decided, copied
// and repaired like all others, also by nodes that do not know them. Public routes may read those
// without secrets, and change none.

import { afterPrefix } from "./prefix_bounds.ts";
import { SkyringError } from "../base/errors.ts";

/** The folder of all of them. */
export const ownFolder = ".skyring/";

/** New kinds go below `records` or `secret`, where nodes of earlier releases guard them too. */
export const ownFolders = {
  access: `${ownFolder}access/`,
  revoked: `${ownFolder}revoked/`,
  shares: `${ownFolder}shares/`,
  uploads: `${ownFolder}uploads/`,
  records: `${ownFolder}records/`,
  secret: `${ownFolder}secret/`,
} as const;

/** The folder of all records that decide who may do what. */
export const accountFolder = `${ownFolders.secret}people/` as const;

/** The folder of the setting for the login by OpenID Connect. */
export const ssoFolder = `${accountFolder}sso/` as const;

/** The folder of the setting whether members may share. */
export const sharingFolder = `${accountFolder}sharing/` as const;

/** The folder of the login policy. */
export const loginPolicyFolder = `${accountFolder}login-policy/` as const;

/** The folder of the pool's address for notifications. */
export const notifyFolder = `${ownFolders.secret}notify/` as const;

/** The folder of the pool CA, the ACME account and its certificates. */
export const httpsFolder = `${ownFolders.secret}https/` as const;

/** The internal folder that stores the pool's repair bandwidth limit. */
export const repairFolder = `${ownFolders.records}repair/` as const;

/** The folder of the settings that apply to all nodes. */
export const settingsFolder = `${ownFolders.records}pool-settings/` as const;

/** The folder of the pool's mDNS name and URL. */
export const addressFolder = `${ownFolders.records}address/` as const;

/** The folder of the records of links. */
export const linkFolder = `${ownFolders.records}links/` as const;

/** The settings of buckets. */
export const bucketFolder = `${ownFolders.records}buckets/` as const;

/** The folder of the hashes of edge keys. */
export const edgeKeyFolder = `${ownFolders.secret}edge-keys/` as const;

/** The folder of the records of folder renames. */
export const renameFolder = `${ownFolders.records}renames/` as const;

/** The folder of the records of storage policies. */
export const policyFolder = `${ownFolders.records}policies/` as const;

/** The folder that records when the pool last purged versions for lack of space. */
export const earlyPurgeFolder = `${ownFolders.records}early-purges/` as const;

/** The folder of what backups have reported. */
export const backupFolder = `${ownFolders.records}backups/` as const;

/** The folder of the records of unfinished jobs that change many files. */
export const jobFolder = `${ownFolders.records}jobs/` as const;

/** The records of commands that have several writes and have not finished. */
export const commandFolder = `${ownFolders.secret}pending-commands/` as const;

/** The records of the computers that run `sync`. */
export const computerFolder = `${ownFolders.secret}computers/` as const;

/** The recent approvals and denials of `skyring connect`. */
export const deviceLoginFolder = `${ownFolders.secret}device-logins/` as const;

/** The sessions and tokens with which browser peers requested their tickets. */
export const tabLoginFolder = `${ownFolders.secret}tab-logins/` as const;

/** The receipts of recently sent forms. */
export const receiptFolder = `${ownFolders.secret}form-receipts/` as const;

/** The progress and checklist of each revocation. */
export const revocationFolder = `${ownFolders.secret}revocations/` as const;

/** The header in which a record has its value, as JSON. */
export const valueHeader = "skyring-value";

/** Whether a name is below the pool's own folder. */
export function isOwnName(name: string): boolean {
  return name.startsWith(ownFolder);
}

/** Whether the pool itself wrote it. Earlier releases let users store files beside its records. */
export function isOwnRecord(name: string): boolean {
  return isOwnName(name) && Object.values(ownFolders).some((folder) => name.startsWith(folder));
}

/** Whether nobody outside of a node may learn anything about this name. */
export function isSecretName(name: string): boolean {
  return name.startsWith(ownFolders.secret);
}

/** Settings and addresses are named after the lineage, from which a pool may derive its keys. */
const unlistedFolders = [ownFolders.secret, settingsFolder, addressFolder];

/** Whether listings, searches and events must omit this name. */
export function isUnlistedName(name: string): boolean {
  return isOwnName(name) && unlistedFolders.some((folder) => name.startsWith(folder));
}

/** Moves a cursor or prefix past unlisted names, so that it cannot disclose or probe for one. */
export function pastUnlisted(name: string): string {
  const folder = unlistedFolders.find((one) => name.startsWith(one));
  return folder === undefined ? name : afterPrefix(folder);
}

/** The folder that a public list leaves out: own records are shown only to those who ask. */
export function hiddenFrom(prefix: string): string {
  return isOwnName(prefix) ? ownFolders.secret : ownFolder;
}

/** The error for a request that would change the pool's own folder. */
export function ownNameRefused(name: string): SkyringError {
  const text = `Cannot use ${name}: ${ownFolder} is reserved for the pool's internal records`;
  return new SkyringError("forbidden", text, { data: { name } });
}
