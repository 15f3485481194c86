// Records of commands that change accounts, keys, links, nodes or settings and have not finished.
// A command stores its record before its first write, and deletes it after its audit entry.
//
// The record lets a repeated command tell an interrupted run from a wrong name, and lets any node
// finish a command whose node has crashed (shares/interrupted_commands.ts).
//
// Invariant: access never depends on such a record, so a command also runs if the pool refuses it.

import { type ErrorCode, hasCode, isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { commandFolder } from "../../../../shared/names/own_names.ts";
import {
  audit,
  type AuditPorts,
  type Deed,
  hasAuditLog,
  newAuditEntry,
  storeAuditEntry,
} from "./audit.ts";
import { hasElapsed } from "../../../../shared/base/trusted_time.ts";
import {
  type Bequest,
  type PendingCommand,
  pendingCommandFormat,
} from "../../../../shared/formats/records/pending_command.ts";

/** A command counts as interrupted once no node has worked on it for this long. */
const claimMs = 30_000;
/** A command that the pool could not finish can be repeated for this long. */
const keepMs = 30 * 86_400_000;

const finalCodes: readonly ErrorCode[] = [
  "bad_name",
  "bad_request",
  "bad_setting",
  "conflict",
  "exists",
  "forbidden",
  "not_found",
  "precondition_failed",
  "too_large",
];

export type { Bequest, PendingCommand };

/** The unfinished commands. The pool never finishes an unreadable one. */
export const pendingRecords = { folder: commandFolder, shape: pendingCommandFormat } as const;

/** Records a command, replacing an earlier run with this key. Call it before the first write. */
export async function beginCommand(
  ports: AuditPorts,
  { key, deed, cleanup = [], bequest, grant, ...codes }:
    & Partial<Pick<PendingCommand, "bequest" | "grant" | "folderFate" | "removalCount">>
    & {
      readonly key: readonly string[];
      readonly deed: Deed;
      readonly cleanup?: readonly string[];
    },
): Promise<PendingCommand> {
  const { own, now } = ports.accounts.options;
  const prepared = newAuditEntry(ports, deed);
  const intent = { key: [...key], cleanup: [...cleanup], ...bequest && { bequest }, ...codes };
  const times = { begunAt: own.clock.now(), claimedAt: now() };
  const revoked = grant ?? { holderId: null, namedAt: prepared.entry.at };
  const pending = { ...intent, grant: revoked, ...prepared, ...times };
  await logRefusal(ports, own.change(pendingRecords, { id: idOf(key), edit: () => pending }));
  return pending;
}

/** The unfinished command with this key, if any. @throws {SkyringError} no_quorum */
export async function findCommand(
  { accounts }: AuditPorts,
  key: readonly string[],
): Promise<PendingCommand | undefined> {
  return (await accounts.options.own.get(pendingRecords, idOf(key)))?.value;
}

/** All unfinished commands with one action, including those that are still running. */
export async function listCommands(
  { accounts }: AuditPorts,
  action: string,
): Promise<PendingCommand[]> {
  const list = (fresh: boolean) =>
    Array.fromAsync(accounts.options.own.all(pendingRecords, { fresh, tolerate: true }));
  // A command must not fail because some node cannot confirm that the list is complete.
  const all = await undefinedIf("no_quorum", list(true)) ?? await list(false);
  return all.map(({ value }) => value).filter(({ entry }) => entry.action === action);
}

/** Changes the record of a command, unless the command has finished. */
export async function amendCommand(
  { accounts }: AuditPorts,
  { key }: PendingCommand,
  change: Partial<PendingCommand>,
): Promise<void> {
  const edit = (record: PendingCommand) => ({ ...record, ...change });
  await accounts.options.own.changeIfThere(pendingRecords, { id: idOf(key), edit });
}

/** Writes the audit entry of a command, optionally with another detail, and deletes its record. */
export async function finishCommand(
  ports: AuditPorts,
  { key, auditId, entry }: PendingCommand,
  detail: string = entry.detail,
): Promise<void> {
  await storeAuditEntry(ports.accounts, { auditId, entry: { ...entry, detail } });
  await discardCommand(ports, key);
}

/** Deletes the record of a command without writing an audit entry. */
export async function discardCommand(ports: AuditPorts, key: readonly string[]): Promise<void> {
  await logRefusal(ports, ports.accounts.options.own.remove(pendingRecords, idOf(key)));
}

/** Awaits a step of a command. If the step is rejected for certain, the command is discarded. */
export async function discardIfRejected<Result>(
  ports: AuditPorts,
  { pending, step, refusals = [] }: Pick<AuditedChange<Result>, "refusals"> & {
    readonly pending: PendingCommand;
    readonly step: Promise<Result>;
  },
): Promise<Result> {
  try {
    return await step;
  } catch (error) {
    if (isFinalRefusal(error) || hasCode(error, ...refusals)) {
      await discardCommand(ports, pending.key);
    }
    throw error;
  }
}

/** The audit entry of a change. */
export interface AuditedChange<Result> extends Deed, Pick<PendingCommand, "removalCount"> {
  /** Whether the result needs an entry. By default, every result does. */
  readonly isLogged?: (result: Result) => boolean;
  /** The detail of the entry, if only the result tells it. */
  readonly detailOf?: (result: Result) => string;
  /** Further codes with which this change is rejected before its first write. */
  readonly refusals?: readonly ErrorCode[];
  /** What the pool needs to finish the change after a crash. */
  readonly cleanup?: readonly string[];
}

/** Makes a change and writes its audit entry. A crash in between leaves a record of the attempt. */
export async function withAudit<Result>(
  ports: AuditPorts,
  { detailOf, isLogged = () => true, refusals = [], cleanup = [], removalCount, ...deed }:
    AuditedChange<Result>,
  change: () => Promise<Result>,
): Promise<Result> {
  if (!await undefinedIf("not_ready", hasAuditLog(ports.accounts))) {
    const result = await change();
    // The change may have created the first group.
    if (isLogged(result)) {
      await audit(ports, { ...deed, ...detailOf && { detail: detailOf(result) } });
    }
    return result;
  }
  const key = [deed.action, deed.subject, deed.detail ?? ""];
  const pending = await beginCommand(ports, { key, deed, cleanup, removalCount });
  const step = renewClaimDuring(ports, pending, change());
  const result = await discardIfRejected(ports, { pending, refusals, step });
  if (isLogged(result)) await finishCommand(ports, pending, detailOf?.(result));
  else await discardCommand(ports, key);
  return result;
}

/**
 * Awaits a long step of a command, and keeps other nodes from taking the command over. If the step
 * is cancelled or refused, only a person can repeat the command.
 */
export async function keepClaimed(
  ports: AuditPorts,
  { pending, step }: { readonly pending: PendingCommand; readonly step: Promise<void> },
): Promise<void> {
  await renewClaimDuring(ports, pending, step).catch(async (error) => {
    if (isFinalRefusal(error)) await amendOrWarn(ports, pending, { hasFailed: true });
    throw error;
  });
}

async function renewClaimDuring<Result>(
  ports: AuditPorts,
  pending: PendingCommand,
  step: Promise<Result>,
): Promise<Result> {
  const renew = () => amendOrWarn(ports, pending, { claimedAt: ports.accounts.options.now() });
  const timer = setInterval(renew, claimMs / 3);
  try {
    return await step;
  } finally {
    clearInterval(timer);
  }
}

function amendOrWarn(
  ports: AuditPorts,
  pending: PendingCommand,
  change: Partial<PendingCommand>,
): Promise<void> {
  return amendCommand(ports, pending, change)
    .catch((error) => ports.accounts.options.log.warn("command_claim_not_renewed", { error }));
}

/**
 * Calls `finish` for each interrupted command that this node can claim, and deletes expired
 * records. @returns how many commands were finished @throws as OwnRecords.change()
 */
export async function takeOverCommands(
  ports: AuditPorts,
  finish: (pending: PendingCommand) => Promise<void>,
): Promise<number> {
  const { own, now, log } = ports.accounts.options;
  const isIdle = ({ claimedAt }: PendingCommand) => Math.abs(now() - claimedAt) > claimMs;
  let finished = 0;
  for (const { id, value } of await Array.fromAsync(own.all(pendingRecords, { tolerate: true }))) {
    const isOld = hasElapsed(own.clock.trusted(), { since: value.claimedAt, ms: keepMs });
    if (value.hasFailed && isOld) await own.remove(pendingRecords, id);
    if (value.hasFailed || !isIdle(value)) continue;
    const change = { claimedAt: now() };
    const claimed = await own.changeIf(pendingRecords, { id, test: isIdle, change });
    if (claimed === undefined) continue;
    try {
      await finish(claimed);
      finished++;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      log.warn("command_not_finished", { action: value.entry.action, error });
      if (!isFinalRefusal(error)) continue;
      await amendCommand(ports, value, { hasFailed: true });
    }
  }
  return finished;
}

/** After any other error, the write may have taken effect, or may succeed later. */
function isFinalRefusal(error: unknown): boolean {
  return hasCode(error, ...finalCodes) && !error.retriable;
}

async function logRefusal({ accounts }: AuditPorts, write: Promise<void>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    accounts.options.log.warn("command_record_not_written", { error });
  }
}

function idOf(key: readonly string[]): string {
  return toHex(sha256Text(JSON.stringify(key))).slice(0, 32);
}
