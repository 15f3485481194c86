// The audit log: who changed users, rights, keys and nodes. Each entry is a record of the pool, so
// every node has it and no route can change it. A pool that never had a user logs only an admin's
// purge of held files.

import * as v from "valibot";
import type { AuditEntry } from "../../../../shared/api/people_answers.ts";
import { hasCode, isRefusal } from "../../../../shared/base/errors.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { Accounts } from "./accounts.ts";
import { assertAdmin, type PeoplePorts } from "./user_changes.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import { readablePart, type UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import type { StrictTime } from "../../../../shared/base/trusted_time.ts";
import { auditEntryShape } from "../../../../shared/access/people/audit_entry.ts";

const retryMs = 3_000;

/** What was done. */
export type Deed = Pick<AuditEntry, "action" | "subject"> & { readonly detail?: string };

/** The entries. A reset keeps the readable fields of one, so that it cannot erase evidence. */
export const auditRecords = {
  folder: `${ownFolders.secret}audit/`,
  shape: auditEntryShape,
  safeValue({ stored, madeAt }: UnreadableRecord): PreparedEntry["entry"] {
    const lost = "(unreadable)";
    const { kept } = readablePart(auditEntryShape, stored);
    return { at: madeAt, by: lost, node: lost, action: lost, subject: lost, detail: lost, ...kept };
  },
} as const;

/** An entry and the id of its record. Storing it twice leaves one entry. */
export interface PreparedEntry {
  readonly auditId: string;
  readonly entry: v.InferOutput<typeof auditEntryShape>;
}

/** The accounts that hold the log, and who acts. */
export interface AuditPorts {
  readonly accounts: Accounts;
  readonly caller: Pick<Caller, "name">;
}

/** Ids count down from here, so that a list begins with the newest entry. */
const lastMs = 10 ** 15;
/** Entries end by their age and not by their number, so that nobody can push one out. */
const keepMs = 2 * 365 * 86_400_000;

/**
 * Adds an entry after its change has succeeded. The node's own log has it too, because the pool
 * may refuse a write just after a node was stopped.
 */
export function audit(ports: AuditPorts, deed: Deed): Promise<void> {
  return storeAuditEntry(ports.accounts, newAuditEntry(ports, deed));
}

/** Prepares an entry with the current time, without storing it. */
export function newAuditEntry(
  { accounts, caller }: AuditPorts,
  { action, subject, detail = "" }: Deed,
): PreparedEntry {
  const { now, nodeName: node } = accounts.options;
  const entry = { at: now(), by: caller.name ?? null, node, action, subject, detail };
  // Keeps the entries that one node makes within the same millisecond in order.
  const sequence = idAt(performance.now() * 1000);
  return { auditId: `${idAt(entry.at)}-${sequence}${randomBytes(6).toString("hex")}`, entry };
}

/** Stores a prepared entry as audit() does, replacing an earlier one with the same id. */
export async function storeAuditEntry(
  accounts: Accounts,
  { auditId, entry }: PreparedEntry,
  { isAlwaysKept = false, retries = 0 }: {
    readonly isAlwaysKept?: boolean;
    /** How often to wait for a quorum. */
    readonly retries?: number;
  } = {},
): Promise<void> {
  const { own, log } = accounts.options;
  const { action, subject, detail } = entry;
  try {
    if (!isAlwaysKept && !await hasAuditLog(accounts)) return;
    log.info("audit", { by: entry.by, action, subject, detail });
    await own.change(auditRecords, { id: auditId, edit: () => entry });
  } catch (error) {
    if (!isRefusal(error)) throw error;
    if (retries > 0 && hasCode(error, "no_quorum", "outcome_unknown")) {
      await waitFor(retryMs);
      return storeAuditEntry(accounts, { auditId, entry }, { isAlwaysKept, retries: retries - 1 });
    }
    log.warn("audit_not_stored", { by: entry.by, action, subject, error });
  }
}

/** Whether the pool keeps an audit log. @throws {SkyringError} not_ready */
export async function hasAuditLog(accounts: Accounts): Promise<boolean> {
  const { isUsed, groups } = await accounts.directory();
  return isUsed || groups.size > 0;
}

/** Whether a prepared entry has been stored. @throws {SkyringError} no_quorum */
export async function hasAuditEntry(
  accounts: Accounts,
  { auditId }: PreparedEntry,
): Promise<boolean> {
  return await accounts.options.own.get(auditRecords, auditId, { tolerate: true }) !== undefined;
}

/** A page of entries, the newest first. @throws {SkyringError} forbidden */
export async function auditPage(
  { own, caller }: Pick<PeoplePorts, "own" | "caller">,
  { after, limit }: { readonly after?: string | undefined; readonly limit: number },
): Promise<{ readonly items: readonly AuditEntry[]; readonly next: string | null }> {
  assertAdmin(caller, "read");
  const { folder } = auditRecords;
  const query = { after: after && folder + after, limit, tolerate: true };
  const page = await own.list(auditRecords, query);
  const next = page.next?.slice(folder.length) ?? null;
  return { items: page.items.map(({ value }) => value), next };
}

/** Deletes some expired entries. @returns how many @throws as OwnRecords.remove() */
export async function dropOldEntries(own: OwnRecords, now: StrictTime): Promise<number> {
  const after = auditRecords.folder + idAt(now - keepMs);
  const { items } = await own.list(auditRecords, { after, limit: 100, tolerate: true });
  const expired = items.filter(({ isUnreadable }) => !isUnreadable);
  for (const { id } of expired) await own.remove(auditRecords, id);
  return expired.length;
}

function idAt(ms: number): string {
  return String(lastMs - Math.floor(ms)).padStart(16, "0");
}
