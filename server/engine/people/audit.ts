// The audit log: who changed users, rights, keys and nodes. Each entry is a record of the pool, so
// every node has it and no route can change it. A pool that never had a user keeps none.

import { randomBytes } from "node:crypto";
import * as v from "valibot";
import type { AuditEntry } from "../../../shared/api/people_answers.ts";
import { isRefusal } from "../../../shared/base/errors.ts";
import { ownFolders } from "../../../shared/names/own_names.ts";
import type { Caller } from "../../../shared/people/rights.ts";
import type { OwnRecords } from "../own/own_records.ts";
import type { Accounts } from "./accounts.ts";
import { assertAdmin, type PeoplePorts } from "./user_changes.ts";

/** What was done. */
export type Deed = Pick<AuditEntry, "action" | "subject"> & { readonly detail?: string };

const auditRecords = {
  folder: `${ownFolders.secret}audit/`,
  shape: v.object({
    at: v.number(),
    by: v.nullable(v.string()),
    node: v.string(),
    action: v.string(),
    subject: v.string(),
    detail: v.string(),
  }),
} as const;

/** Ids count down from here, so that a list begins with the newest entry. */
const lastMs = 10 ** 15;
/** Entries end by their age and not by their number, so that nobody can push one out. */
const keepMs = 2 * 365 * 86_400_000;

/**
 * Adds an entry after its change has succeeded. The node's own log has it too, because the pool
 * may refuse a write just after a node was stopped.
 */
export async function audit(
  { accounts, caller }: { readonly accounts: Accounts; readonly caller: Pick<Caller, "name"> },
  { action, subject, detail = "" }: Deed,
): Promise<void> {
  const { own, now, nodeName: node, log } = accounts.options;
  const entry = { at: now(), by: caller.name ?? null, node, action, subject, detail };
  try {
    const { isUsed, groups } = await accounts.directory();
    if (!isUsed && groups.size === 0) return;
    log.info("audit", { by: entry.by, action, subject, detail });
    const id = `${idAt(entry.at)}-${randomBytes(6).toString("hex")}`;
    await own.change(auditRecords, { id, edit: () => entry });
  } catch (error) {
    if (!isRefusal(error)) throw error;
    log.warn("audit_not_stored", { by: entry.by, action, subject, error });
  }
}

/** A page of entries, the newest first. @throws {SkyringError} forbidden */
export async function auditPage(
  { own, caller }: Pick<PeoplePorts, "own" | "caller">,
  { after, limit }: { readonly after?: string | undefined; readonly limit: number },
): Promise<{ readonly items: readonly AuditEntry[]; readonly next: string | null }> {
  assertAdmin(caller, "read");
  const { folder } = auditRecords;
  const page = await own.list(auditRecords, { after: after && folder + after, limit });
  const next = page.next?.slice(folder.length) ?? null;
  return { items: page.items.map(({ value }) => value), next };
}

/** Deletes some of the entries that are too old. @throws as OwnRecords.remove() */
export async function dropOldEntries(own: OwnRecords, now: number): Promise<void> {
  const after = auditRecords.folder + idAt(now - keepMs);
  for (const { id } of (await own.list(auditRecords, { after, limit: 100 })).items) {
    await own.remove(auditRecords, id);
  }
}

function idAt(ms: number): string {
  return String(lastMs - Math.floor(ms)).padStart(16, "0");
}
