// Pauses the access to a folder that was deleted locally, once it has been absent for a
// while. The delay spares the folders that build tools and scripts delete and refill.

import { isRefusal, messageOf } from "../../shared/base/errors.ts";
import { attachedWithin, attachmentLine } from "../../shared/jobs/folders/attachment.ts";
import { foldersAbove, foldersOfAll, outermostIn } from "../../shared/base/paths.ts";
import { isFailureOfPool } from "../command/command.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { someOf } from "../command/question.ts";
import type { Pass } from "./sync_pass.ts";
import type { SyncState } from "./sync_state.ts";
import type { Survey } from "./sync_survey.ts";

type AbsentFolder = SyncState["absentFolders"][number];

const graceMinutes = 10;
const graceMs = graceMinutes * 60_000;
/** File systems round creation times down by up to this much. */
const clockTickMs = 2_000;

/** Records the locally deleted folders that have attachments, before sync deletes their files. */
export async function recordAbsentFolders(
  pass: Pass,
  { here, there, common, held }: Survey,
): Promise<void> {
  const { context, state, remarks } = pass;
  const gone = [...foldersOfAll([...common.keys()].filter((name) => there.has(name)))]
    .filter((name) => !here.has(name) && foldersAbove(name).every((above) => here.has(above)))
    .filter((name) => outermostIn(name, held) === undefined);
  if (gone.length === 0) return;
  const root = `${pass.folder}/`;
  const asked = gone.length === 1 ? root + gone[0] : root;
  // The attachments of encrypted names cannot be looked up, so any folder may have some.
  const { attached = [], hasHidden } = state.hidesNames
    ? { hasHidden: true }
    : await ifKnown(context.client.folders.info(asked)) ?? {};
  const names = new Set<string>();
  for (const name of gone) {
    const items = attachedWithin(attached, root + name).filter(({ kind }) => kind !== "file-link");
    if (items.length > 0 || hasHidden) names.add(name);
    // A shared subfolder can stay absent although its parent is created again.
    for (const { folder } of items) names.add(folder.slice(root.length));
    if (items.length === 0) continue;
    remarks.add(
      `${root}${name} was deleted locally, but its access and settings remain: ` +
        `${someOf(items.map(({ text }) => text))}. Sync pauses the access once it has ` +
        `been absent for ${graceMinutes} minutes`,
    );
  }
  const since = Date.now();
  state.absentFolders = [
    ...state.absentFolders.filter(({ name }) => !names.has(name)),
    ...[...names].map((name) => ({ name, since })),
  ];
}

/**
 * Pauses access to the folders that have been absent for long enough. Call it after a scan and
 * before any upload, since a new folder may have taken the name while sync was not running.
 */
export async function pauseAbsentFolders(pass: Pass): Promise<void> {
  const { state } = pass;
  for (const absent of state.absentFolders) {
    // The clock may have been set back.
    absent.since = Math.min(absent.since, Date.now());
    const local = state.database.local.get(absent.name);
    // A folder that was moved here keeps its creation time, but the move updates its change time.
    const absentUntil = [local?.born ?? 0, local?.ctime ?? 0]
      .find((at) => at >= absent.since - clockTickMs) ?? Date.now();
    if (absentUntil - absent.since >= graceMs) await pauseInPool(pass, absent);
    else if (local === undefined) continue;
    else if (!state.hidesNames) {
      pass.remarks.add(
        `${pass.folder}/${absent.name} was created again within ${graceMinutes} minutes, so its ` +
          "access applies to the new files",
      );
    }
    state.absentFolders = state.absentFolders.filter((other) => other !== absent);
  }
}

/** When the next folder is due to be paused, in ms since the epoch; Infinity if none is absent. */
export function nextPauseAt({ absentFolders }: SyncState): number {
  return absentFolders.reduce((first, { since }) => Math.min(first, since + graceMs), Infinity);
}

async function pauseInPool(pass: Pass, { name, since }: AbsentFolder): Promise<void> {
  const { context: { client: { folders } }, remarks, state } = pass;
  const folder = `${pass.folder}/${name}`;
  try {
    // If a parent folder was renamed in the meantime, the access has moved with it.
    const to = state.hidesNames ? null : (await folders.movedSince(folder, since)).to;
    const paused = await folders.pauseAccess(to ?? folder);
    if (paused.length === 0) return;
    remarks.add(`paused until ${to ?? folder} is restored: ${someOf(paused.map(attachmentLine))}`);
  } catch (error) {
    if (!isRefusal(error) || isFailureOfPool(error)) throw error;
    pass.context.emit({
      kind: "warning",
      text: `access to the deleted folder ${folder} remains, and applies to any new folder with ` +
        `its name: ${messageOf(error)}`,
    });
  }
}
