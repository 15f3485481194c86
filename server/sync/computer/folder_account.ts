// Checks that a login is for the pool and user that a local folder was last synced with. Otherwise,
// `skyring login` could make a background service upload the folder to the wrong people.

import { lineageBeginning } from "../../../shared/base/ids.ts";
import { ifKnown } from "../../command/folder_reports.ts";
import { readSyncedAccount } from "../state_file.ts";
import { statusOf } from "../sync_proofs.ts";
import { cannotSync, lockRoot, requireItsDisk } from "../sync_root.ts";
import type { SyncedAccount } from "../sync_state.ts";
import type { SyncContext } from "../sync_context.ts";

/**
 * Where a login comes from: the command's own flags or variables, the login that was saved when the
 * command started, or a login that has replaced it since.
 */
export type LoginSource = "explicit" | "saved" | "replaced";

/** Fetches the ID of the client's user. @returns "" if there is none, as for the admin token */
export async function fetchUserId({ client }: SyncContext): Promise<string> {
  return String((await ifKnown(client.json("GET", "/api/me")))?.["id"] ?? "");
}

/** Fetches the pool and user of the command's client. */
export async function fetchAccount(context: SyncContext): Promise<SyncedAccount> {
  return { pool: (await statusOf(context)).roster.lineage, user: await fetchUserId(context) };
}

/** Whether `account` has the expected pool, and the expected user if one is recorded. */
export function matchesAccount(account: SyncedAccount, expected: SyncedAccount): boolean {
  return lineageBeginning(account.pool) === lineageBeginning(expected.pool) &&
    account.user === (expected.user ?? account.user);
}

/**
 * Returns the account of the command's client, if it may sync the folder.
 * @throws {CliFailure} if it may not, or the disk is not mounted
 */
export async function requireFolderAccount(
  context: SyncContext,
  { root, source }: { readonly root: string; readonly source: LoginSource },
): Promise<SyncedAccount> {
  const { signal, options } = context;
  if (!options.resets) requireItsDisk(root);
  const account = await fetchAccount(context);
  // Existing scripts switch a folder to another account by logging in and starting sync again. With
  // --all, the folder is one user's home, so a different saved login is almost certainly a mistake.
  const switchesAtStart = !options.isWholeView || options.resets;
  if (source === "explicit" || (source === "saved" && switchesAtStart)) return account;
  using _lock = await lockRoot(root, signal);
  const recorded = readSyncedAccount(root);
  const refusal = (why: string) => cannotSync(root, why);
  if (recorded === undefined || matchesAccount(account, recorded)) {
    if (source === "saved" || recorded?.user !== undefined) return account;
    throw refusal("the new login cannot be verified as the same user's; restart sync to use it");
  }
  const alternative = switchesAtStart ? "restart sync to switch" : "choose another folder";
  throw refusal(
    `it was last synced with another pool or user; log in to that account, or ${alternative}`,
  );
}
