// Keeps a shared folder's access in step with its local copy. Deleting the local folder pauses the
// access, so that a new folder with its name is private. If the folder was only emptied in the
// pool, its access remains, so the local folder must remain too.

import { loginApi } from "../../shared/api/endpoints/login_endpoints.ts";
import { may } from "../../shared/access/people/rights.ts";
import { isRefusal, messageOf, undefinedIf } from "../../shared/base/errors.ts";
import {
  attachedWithin,
  attachmentLine,
  opensFolder,
} from "../../shared/jobs/folders/attachment.ts";
import { foldersAbove, foldersOfAll, isFolder, outermostIn } from "../../shared/base/paths.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { callApi } from "../../web/client/api_call.ts";
import { isFailureOfPool } from "../command/command.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { someOf } from "../command/question.ts";
import { rangeOf } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";
import type { Survey } from "./sync_survey.ts";

type AbsentFolder = SyncState["absentFolders"][number];

/** Soon after a job deletes a folder's last file, it pauses the access or keeps the folder. */
const jobEndWaitsMs = [250, 750, 2_000];

/** Records the locally deleted folders that give access, before sync deletes their files. */
export async function recordAbsentFolders(
  pass: Pass,
  { here, there, common, held }: Survey,
): Promise<void> {
  const { state } = pass;
  const gone = [...foldersOfAll([...common.keys()].filter((name) => there.has(name)))]
    .filter((name) => !here.has(name) && foldersAbove(name).every((above) => here.has(above)))
    .filter((name) => outermostIn(name, held) === undefined);
  if (gone.length === 0) return;
  const { shared, hasHidden } = await findShared(pass, gone);
  // A shared subfolder can stay absent although its parent is created again.
  const names = new Set([
    ...gone.filter((name) => hasHidden || shared.some((one) => one.startsWith(name))),
    ...shared,
  ]).difference(new Set(state.absentFolders.map(({ name }) => name)));
  const since = Date.now();
  state.absentFolders = [...state.absentFolders, ...[...names].map((name) => ({ name, since }))];
}

/**
 * Pauses access to the absent folders whose deletion these steps begin. Otherwise an interrupted
 * deletion would leave it open to a new folder.
 */
export async function pauseBeforeDeleting(pass: Pass, steps: readonly Step[]): Promise<void> {
  const { absentFolders, database } = pass.state;
  for (const absent of absentFolders.filter(({ name }) => !database.local.has(name))) {
    const begins = steps.some(({ deed, name }) =>
      deed === "delete there" && name.startsWith(absent.name)
    );
    // A file that this computer has not synced keeps the folder in the pool.
    const survives = database.number(
      `SELECT 1 FROM remote LEFT JOIN synced USING (name) WHERE name >= ? AND name < ?
      AND (synced.cid IS NOT remote.cid OR synced.wasIgnored) LIMIT 1`,
      ...rangeOf(absent.name),
    ) > 0;
    if (begins && !survives) await pauseInPool(pass, absent, { early: true });
  }
}

/**
 * Pauses access to the absent folders that are now absent from the pool too. Call it after a scan
 * and before any upload, since a new folder may have taken the name.
 */
export async function pauseAbsentFolders(pass: Pass): Promise<void> {
  const { state, state: { database: { local, remote } } } = pass;
  for (const absent of state.absentFolders) {
    if (remote.hasWithin(absent.name) && !local.has(absent.name)) continue;
    await pauseInPool(pass, absent, { early: false });
    state.absentFolders = state.absentFolders.filter((other) => other !== absent);
  }
}

/** Changes the steps that would remove a folder which is still shared, so that they upload it. */
export async function keepingSharedFolders(pass: Pass, steps: readonly Step[]): Promise<Step[]> {
  const isRemoval = ({ deed, name }: Step) => deed === "delete here" && isFolder(name);
  const removed = steps.filter(isRemoval).map(({ name }) => name);
  const kept = removed.length === 0 || pass.state.direction !== "two-way"
    ? []
    : await findEmptied(pass, removed);
  return steps.flatMap((step): Step[] => {
    if (!isRemoval(step) || !kept.some((name) => name.startsWith(step.name))) return [step];
    return kept.includes(step.name) ? [{ deed: "push", name: step.name }] : [];
  });
}

/**
 * Before a first sync, uploads the markers of the shared folders that were emptied earlier.
 * Listings omit the pool's own markers, so this computer would not get those folders otherwise.
 */
export async function listEmptiedFolders(pass: Pass): Promise<void> {
  const { context: { client }, state, folder } = pass;
  if (state.direction !== "two-way" || state.database.synced.hasWithin("")) return;
  for (const name of new Set((await findShared(pass, [""])).shared)) {
    const whole = `${folder}/${name}`;
    if (name === "" || !(await client.files.list(whole).next()).done) continue;
    const marker = await ifKnown(client.files.info(whole, { copies: false }));
    if (marker === undefined) continue;
    // A reader, or a pool that takes no writes, must still sync the files.
    const options = { mode: marker.mode, onlyIf: "absent", patienceMs: 0 } as const;
    await undefinedIf(isRefusal, client.files.put(whole, "", options));
  }
}

/** Selects the emptied folders that are still shared, and whose markers the user may upload. */
async function findEmptied(pass: Pass, names: readonly string[]): Promise<string[]> {
  const { context: { client, signal }, folder } = pass;
  for (const waitMs of [...jobEndWaitsMs, undefined]) {
    const { shared, hasHidden } = await findShared(pass, names);
    const candidates = names.filter((name) => hasHidden || shared.includes(name));
    if (candidates.length === 0) return [];
    // The pool keeps an emptied folder with a marker that listings omit.
    const kept: string[] = [];
    for (const name of candidates) {
      if (await ifKnown(client.files.info(`${folder}/${name}`, { copies: false }))) kept.push(name);
    }
    const undecided = candidates.filter((name) => shared.includes(name) && !kept.includes(name));
    if (undecided.length > 0 && waitMs !== undefined) {
      await waitFor(waitMs, signal);
      continue;
    }
    const { kind = "user", ...caller } = await callApi(client, loginApi.getCaller);
    return [...kept, ...undecided].filter((name) =>
      may({ ...caller, kind }, "create", `${folder}/${name}`)
    );
  }
  return [];
}

/** The folders among or below `names` that give access. `hasHidden` says that any other may too. */
async function findShared(
  { context, folder }: Pass,
  names: readonly string[],
): Promise<{ readonly shared: string[]; readonly hasHidden: boolean }> {
  const root = `${folder}/`;
  const all = new Set(names);
  const tops = names.filter((name) => !foldersAbove(name).some((above) => all.has(above)));
  const asked = tops.length === 1 ? root + tops[0] : root;
  const { attached = [], hasHidden = false } = await ifKnown(context.client.folders.info(asked)) ??
    {};
  const shared = tops.flatMap((name) => attachedWithin(attached, root + name)).filter(opensFolder)
    .map((item) => item.folder.slice(root.length));
  return { shared, hasHidden };
}

async function pauseInPool(
  pass: Pass,
  { name, since }: AbsentFolder,
  { early }: { readonly early: boolean },
): Promise<void> {
  const { context: { client: { folders } }, remarks } = pass;
  const folder = `${pass.folder}/${name}`;
  try {
    // If a parent folder was renamed in the meantime, the access has moved with it.
    const to = early ? null : (await folders.movedSince(folder, since)).to;
    const paused = await folders.pauseAccess(to ?? folder, { early });
    if (paused.length === 0) return;
    remarks.add(`paused until ${to ?? folder} is restored: ${someOf(paused.map(attachmentLine))}`);
  } catch (error) {
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    // A node of 0.11.0 pauses only after the deletion, and that request reports any other refusal.
    if (early) return;
    pass.context.emit({
      kind: "warning",
      text: `access to the deleted folder ${folder} remains, and applies to any new folder with ` +
        `its name: ${messageOf(error)}`,
    });
  }
}
