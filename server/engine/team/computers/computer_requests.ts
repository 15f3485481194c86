// Handles the two requests of a running `sync`: its reports, and its long poll. Neither writes to
// the pool while the computer is idle.

import type { Shaped } from "../../../../shared/api/fields.ts";
import type { syncUpdateAnswer } from "../../../../shared/api/sync_answers.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { shareKey, sharesOf } from "../../../../shared/team/computers/shares.ts";
import { reportLimits, type SyncReport } from "../../../../shared/team/computers/sync_report.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { type Caller, may } from "../../../../shared/access/people/rights.ts";
import type { ChangeFeed, ChangeQuery } from "../changes/change_feed.ts";
import { overlapsAny } from "../changes/change_source.ts";
import type { Pool } from "../../files/pool.ts";
import { otherNamesOf, renameRecords } from "../../jobs/folders/rename_records.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { Accounts } from "../../access/people/accounts.ts";
import {
  computerRecords,
  ownerOf,
  recordIdOf,
  type StoredComputer,
  storedComputer,
} from "../../access/people/computer_records.ts";
import type { Presence } from "./presence.ts";
import {
  confirmsTrouble,
  troubledAtAfter,
} from "../../../../shared/team/computers/sync_trouble.ts";

export interface ComputerPorts {
  readonly own: OwnRecords;
  readonly pool: Pool;
  readonly caller: Caller;
  readonly accounts: Accounts;
  readonly presence: Presence;
  readonly changes: Pick<ChangeFeed, "read">;
  readonly now: () => number;
}

type SyncUpdate = Shaped<typeof syncUpdateAnswer>;
type Wait = Pick<ChangeQuery, "cursor" | "waitMs" | "signal">;

const computersPerUserMax = 40;
/**
 * The minimum interval between writes that only update a computer's time of last contact. An idle
 * computer's heartbeats never cause such a write.
 */
const storeSeenMs = 3_600_000;
const changesPerPoll = 1_000;

/** Records a report. @throws {SkyringError} forbidden, and as OwnRecords.change() */
export async function receiveReport(ports: ComputerPorts, report: SyncReport): Promise<void> {
  const { own, caller, presence } = ports;
  const [id, at] = [recordIdOf(caller, report.id), ports.now()];
  const owned = [...(await own.index(computerRecords, { tolerate: true })).at(ownerOf(caller))];
  const stored = storedComputer(own, id);
  // Do not register a one-off sync with the admin token as a computer: it is probably a script.
  if (!stored && caller.id === undefined && !report.isContinuous && !report.isWaiting) return;
  const replaces = report.details?.shares?.replaces;
  const displaced = stored ? [] : owned.sort((a, b) => b.value.seenAt - a.value.seenAt)
    .filter(({ value }, index) => index + 1 >= computersPerUserMax || value.report.id === replaces);
  for (const other of [stored, ...displaced.map(({ value }) => value)]) {
    if (await mayAccess(ports, other)) continue;
    throw new SkyringError("forbidden", "Cannot replace the report of another key's computer");
  }
  const { progress, isStalled, hasExited } = report.details ?? {};
  presence.note(id, { seenAt: at, activity: { at, progress, isStalled, hasExited } });
  const edit = (old: StoredComputer | undefined): StoredComputer => ({
    ...withReport(old, report),
    keyId: caller.keyId,
    seenAt: at,
    troubledAt: troubledAtAfter(old, { report, now: at }),
  });
  const isDue = (hasExited || !report.isContinuous) && at - (stored?.seenAt ?? 0) > storeSeenMs ||
    stored && confirmsTrouble(stored, at);
  if (stored && !isDue && contentOf(edit(stored)) === contentOf(stored)) return;
  await own.change(computerRecords, { id, edit, isLikelyNew: stored === undefined });
  for (const other of displaced) await own.remove(computerRecords, other.id);
}

/**
 * Waits for new instructions and, with `watchesFolders`, for a change in any folder that the
 * computer syncs. The size of an idle poll does not depend on the number of folders.
 */
export async function pollUpdate(
  ports: ComputerPorts,
  { computerId, tag, watchesFolders, ...wait }: Wait & {
    readonly computerId: string;
    readonly tag: string | undefined;
    readonly watchesFolders: boolean;
  },
): Promise<SyncUpdate> {
  const { own, caller, presence, now } = ports;
  const id = recordIdOf(caller, computerId);
  using watch = presence.watch(id);
  const isAllowed = await mayAccess(ports, storedComputer(own, id));
  const read = () => {
    const stored = isAllowed ? storedComputer(own, id) : undefined;
    const { answers = [], requests } = stored ?? {};
    const instructions = { answers, requests };
    const tag = toHex(sha256Text(JSON.stringify([instructions, caller]))).slice(0, 16);
    return { stored, instructions, tag };
  };
  const { stored, tag: currentTag } = read();
  if (stored) presence.note(id, { seenAt: now() });
  if (stored && confirmsTrouble(stored, now())) saveContact(ports, id);
  const signal = AbortSignal.any([wait.signal, watch.signal]);
  const waitMs = tag === currentTag ? wait.waitMs : 0;
  const found = watchesFolders
    ? await changedFolders(ports, { ...wait, waitMs, signal, stored })
    : await waitFor(waitMs, signal).then(() => ({ changed: [] }));
  // A file has just changed, so saving the computer's last-seen time wakes no sleeping disk.
  if (stored && found.changed?.length && now() - stored.seenAt > storeSeenMs) {
    saveContact(ports, id);
  }
  const { instructions, tag: nextTag } = read();
  const update = { ...found, tag: nextTag, now: now() };
  if (nextTag === tag) return update;
  const shares = watchesFolders ? await settledShares(ports) : [];
  const namedAt = Math.max(update.now, lastRenameAt(own, shares) + 1);
  return { ...update, now: namedAt, instructions: { ...instructions, shares } };
}

/**
 * Returns the time of the latest rename of these shared folders or their ancestors.
 *
 * The server sends `sync` the folder names with a timestamp, and `sync` applies every later rename.
 * A node with a fast clock may have dated a past rename in the future. So the caller uses this
 * result to choose a timestamp after that rename, which `sync` must not apply again.
 */
function lastRenameAt(own: OwnRecords, shares: readonly string[]): number {
  const renames = own.localIndex(renameRecords);
  return shares.flatMap((folder) => [...renames.above(folder), ...renames.at(folder)])
    .flatMap(({ value }) => [value, ...value.earlier ?? []])
    .reduce((latest, { movedAt = 0 }) => Math.max(latest, movedAt), 0);
}

/**
 * Whether the caller may use a computer's record. A restricted key may use the record of a
 * different key only once that key no longer works.
 */
async function mayAccess(
  { caller, accounts }: ComputerPorts,
  stored: StoredComputer | undefined,
): Promise<boolean> {
  if (!caller.isLimited || stored === undefined || stored.keyId === caller.keyId) return true;
  return await accounts.findKey(stored.keyId ?? "") === undefined;
}

function saveContact({ own, accounts, now }: ComputerPorts, id: string): void {
  own.changeIfThere(computerRecords, { id, edit: (old) => ({ ...old, seenAt: now() }) })
    .catch((error) => accounts.options.log.debug("contact_not_stored", { id, error }));
}

/**
 * Merges a sync report into a computer's stored record, omitting transient fields such as progress.
 * Drops the user's answers and requests once the computer has applied them.
 */
function withReport(
  old: StoredComputer | undefined,
  report: SyncReport,
): Pick<StoredComputer, "report" | "answers" | "requests"> {
  if (report.details === undefined) return { report, answers: [] };
  const { progress: _, isStalled: _stalled, hasExited: _exited, isStarting, finished, ...details } =
    report.details;
  const earlier = isStarting ? old?.report.details?.questions ?? [] : [];
  const questions = [
    ...details.questions,
    ...earlier.filter(({ folder }) =>
      !finished?.includes(shareKey(folder)) &&
      !details.questions.some((one) => one.folder === folder)
    ),
  ].slice(0, reportLimits.questions);
  const settings = details.settings && {
    ...details.settings,
    deselected: details.settings.deselected ?? old?.report.details?.settings?.deselected,
  };
  return {
    requests: settings && old?.requests?.filter(({ id }) => !settings.applied.includes(id)),
    report: {
      ...report,
      isWaiting: questions.length > 0,
      details: { ...details, questions, settings },
    },
    answers: old?.answers.filter(({ question }) => questions.some(({ id }) => id === question)) ??
      [],
  };
}

function contentOf({ report: { details, ...summary }, keyId, troubledAt }: StoredComputer): string {
  return JSON.stringify([summary, details, keyId, troubledAt]);
}

/**
 * Lists the folders shared with the caller. While `a/` is being renamed to `b/`, the caller has
 * access to both. Only `a/` is listed then, or the computer would download the folder twice.
 */
async function settledShares(ports: ComputerPorts): Promise<string[]> {
  const [shares, renames] = [sharesOf(ports.caller), ports.own.localIndex(renameRecords)];
  const settled: string[] = [];
  for (const folder of shares) {
    const wasRenamed = [...renames.above(folder), ...renames.at(folder)].length > 0;
    const others = wasRenamed ? await otherNamesOf(ports, folder) : [];
    if (!others.some((one) => !one.isNew && shares.includes(one.folder))) settled.push(folder);
  }
  return settled;
}

async function changedFolders(
  { caller, changes }: ComputerPorts,
  { stored, ...wait }: Wait & { readonly stored: StoredComputer | undefined },
): Promise<Pick<SyncUpdate, "changed" | "cursor">> {
  const deselected = new Set(stored?.report.details?.shares?.deselected);
  const folders = [`${caller.name}/`, ...sharesOf(caller)]
    .filter((folder) => may(caller, "list", folder) && !deselected.has(shareKey(folder)));
  // Read the change feed with access to only the synced folders. Otherwise a change in any other
  // readable folder, which for an admin means all of them, would end the long poll.
  const grants = folders.map((folder) => ({ folder, access: "read" as const }));
  const reader: Caller = { ...caller, role: "member", grants };
  const query = { ...wait, prefix: "", limit: changesPerPoll };
  try {
    if (wait.cursor !== undefined) {
      const { items, renames, cursor } = await changes.read(reader, query);
      const renamed = renames.flatMap(({ from, to }) => [from ?? [], to ?? []].flat());
      const changed = folders.filter((folder) =>
        items.some(({ name }) => name.startsWith(folder)) || overlapsAny(folder, renamed)
      );
      return { changed, cursor };
    }
  } catch (error) {
    if (wait.signal.aborted) return { changed: [], cursor: wait.cursor };
    if (!hasCode(error, "cursor_expired", "not_ready")) throw error;
  }
  const { cursor } = await changes.read(reader, { ...query, cursor: undefined });
  return { changed: null, cursor };
}
