// `status` on a member's computer: the state of each folder, from the files that `sync` saves.

import { existsSync } from "node:fs";
import { keyIdIn } from "../../../../shared/access/people/account_forms.ts";
import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { hasCode, isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { sinceText } from "../../../../shared/base/words.ts";
import { flowText } from "../../../../shared/sync/direction.ts";
import { type LocalState, localStateOf } from "../../../../shared/sync/local_status.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { failureOf } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { tableLines } from "../../../command/terminal.ts";
import { readTransfers, transferRows } from "./running_transfers.ts";
import { readSyncs } from "../../../sync/status_files.ts";

const answerMsMax = 3_000;

const stateTexts: Readonly<Record<LocalState, string>> = {
  stopped: "not syncing; see skyring service status",
  paused: "paused",
  waiting: 'waiting for your answer in the dashboard, under "Computers"',
  failing: "not in sync",
  offline: "offline; changes are synced when the pool is reachable again",
  syncing: "syncing",
  ignoring: "some files are no longer synced",
  finished: "in sync after its last run",
  synced: "in sync",
};

type Sync = ReturnType<typeof describeSync>;

/**
 * Shows the synced folders, unless the caller is an admin who did not ask for them.
 * @returns whether it did
 * @throws {SkyringError} without the pool, for an admin or if no folder is synced
 */
export async function showSyncStatus(
  { client, terminal, signal, addresses, statusRoot }: Command,
  { isAsked }: { readonly isAsked: boolean },
): Promise<boolean> {
  const hasUserKey = Object.values(addresses?.tokens ?? {}).some((one) => keyIdIn(one ?? ""));
  if (!isAsked && !hasUserKey) return false;
  const saved = (statusRoot === undefined ? [] : readSyncs(statusRoot))
    .filter(({ root, isRunning }) => isRunning || existsSync(root));
  // An admin's script must see a failure if the pool is unreachable.
  const [latest] = saved.toSorted((one, other) => other.updatedAt - one.updatedAt);
  const needsPool = !isAsked && (latest === undefined || latest.isAdmin === true);
  let error: unknown;
  const hurry = !needsPool && { patienceMs: 0, quietMs: answerMsMax };
  const caller = await callApi(client, loginApi.getCaller, { ...hurry }).catch((thrown) => {
    signal.throwIfAborted();
    if (needsPool) throw thrown;
    error = thrown;
    return undefined;
  });
  if (caller?.role === "admin" && !isAsked) return false;
  const isOffline = hasCode(error, "unreachable", "timeout");
  const syncs = saved.map((one) => describeSync({ ...one, isOffline }));
  const pool = {
    url: client.url,
    user: caller?.name ?? null,
    error: caller === undefined ? failureOf(error).message : null,
  };
  const states = syncs.flatMap((one) => one.folders.map(({ state }) => state));
  const isInSync = caller !== undefined && states.length > 0 &&
    states.every((state) => state === "synced" || state === "finished");
  // This command must work without the pool.
  const transfers = caller && await undefinedIf(isRefusal, readTransfers(client, { ...hurry }));
  terminal.give({ isInSync, pool, syncs, transfers: transfers ?? null });
  terminal.say(pool.error ?? `connected to ${pool.url}${pool.user ? ` as ${pool.user}` : ""}`);
  for (const line of tableLines(transferRows(transfers ?? null))) terminal.say(line);
  if (syncs.length === 0) terminal.say("no folder is synced here; see skyring sync --help");
  for (const line of syncs.flatMap(linesOf)) terminal.say(line);
  return true;
}

function describeSync(sync: Parameters<typeof localStateOf>[0]) {
  const { root, isRunning, updatedAt, errors } = sync;
  const folders = (sync.folders.length > 0 ? sync.folders : [undefined]).map((one) => ({
    folder: one?.folder ?? null,
    direction: one?.direction,
    removeAfterMs: one?.removeAfterMs,
    state: localStateOf(sync, one),
    progress: isRunning && one?.progress || null,
    errors: one?.errors ?? [],
    errorCount: one?.errorCount ?? 0,
    conflicts: one?.conflicts ?? [],
    questions: one?.questions ?? [],
    notes: one?.notes ?? [],
  }));
  return { root, isRunning, updatedAt, errors, folders };
}

function inParentheses(text: string | undefined): string {
  return text === undefined ? "" : ` (${text})`;
}

function linesOf({ root, isRunning, updatedAt, errors, folders }: Sync): string[] {
  const labeled = (label: string, texts: readonly string[]) =>
    texts.map((text) => `    ${label}: ${text}`);
  return [
    "",
    isRunning ? root : `${root} (as of ${sinceText(Date.now() - updatedAt)} ago)`,
    ...errors.map((text) => `  error: ${text}`),
    ...folders.flatMap(({ folder, state, progress, errorCount, ...one }) => [
      `  ${folder === null ? "" : `${folder}/${inParentheses(flowText(one))}: `}` +
      stateTexts[state] +
      (progress?.filesTotal ? ` (${progress.files} of ${progress.filesTotal} files)` : ""),
      ...labeled("question", one.questions),
      ...labeled("error", one.errors),
      ...errorCount > one.errors.length ? [`    and ${errorCount - one.errors.length} more`] : [],
      ...labeled("conflict", one.conflicts),
      ...labeled("note", one.notes),
    ]),
  ];
}
