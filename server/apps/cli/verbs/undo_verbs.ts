// `holds`, and `restore FOLDER/@TIME`: mass changes, and a folder as it was before one.

import { formatSize } from "../../../../shared/base/units.ts";
import { counted, countedOf, listed, whole } from "../../../../shared/base/words.ts";
import { operationAuthor } from "../../../../shared/jobs/undo/authors.ts";
import {
  acceptCommand,
  changeWords,
  culpritOf,
  undoCommand,
} from "../../../../shared/jobs/undo/hold.ts";
import {
  authorWords,
  changedEarlierWords,
  changedLaterWords,
  keptAuthorWords,
  keptFolderWords,
} from "../../../../shared/words/restore_words.ts";
import type {
  HeldChange,
  PlanAuthor,
  PlannedFiles,
  RestorePlan,
} from "../../../../web/client/undo.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import type { PastFolder } from "../../../command/past_folder.ts";
import { startProgress } from "../../../command/progress.ts";
import { requireConsent } from "../../../command/question.ts";
import { checkedName } from "../../../command/remote_file.ts";
import { timeText } from "../../../command/terminal.ts";
import { shellCommand, shellWord } from "../../../../shared/base/shell.ts";
import { isoTime, shownDate } from "../../../../shared/base/times.ts";
import { readPaused, reportPaused } from "../../../command/folder_reports.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

/** A plan shows so many names of the files that come back, and so many of the others. */
const [restoredNamesShown, otherNamesShown] = [5, 20];

const holdsFlags = {
  "--accept": "releases the hold on FOLDER, a top-level folder (admins only)",
  "--change ID": "accepts only this change, and keeps the hold for the others",
  "--always": "also disables future holds",
};
type HoldsFlags = FlagsOf<typeof holdsFlags>;

/** The verb `holds`. */
export const holdsVerb: Verb = defineVerb({
  name: "holds",
  group: "Files",
  help: "lists mass changes with the commands that undo them, or releases a hold",
  examples: ["holds", "holds --accept logs --always"],
  flags: holdsFlags,
  modes: (mode) => [
    mode({ flags: ["--hide-names"], run: listHolds }),
    mode({
      selector: "--accept",
      operands: "FOLDER",
      flags: ["--change", "--always", "--hide-names"],
      run: acceptHold,
    }),
  ],
});

async function acceptHold(
  { args: { flags }, client, terminal }: Command<HoldsFlags>,
  [folder]: [string],
): Promise<void> {
  const [always, change] = [flags.has("always"), flags.get("change")];
  await client.files.undo.accept(folder, { always, change });
  const what = change === undefined ? "all changes" : `change ${change}`;
  const said = `accepted ${what} in ${folder}${always ? ", and all future changes" : ""}`;
  terminal.report(said, { accepted: folder, always, change });
  const held = (await client.files.undo.holds()).map(({ folder }) => folder);
  if (held.length > 0) terminal.remark(`still on hold: ${held.join(", ")}`);
}

async function listHolds({ client, terminal }: Command): Promise<void> {
  const items = await client.files.undo.holds();
  const changes = items.flatMap(({ changes, ...hold }) =>
    (changes ?? [hold]).map((change) => changeRows({ ...change, folder: hold.folder }))
  );
  terminal.table(changes.flatMap((rows, at) => at === 0 ? rows : [["", ""], ...rows]), { items });
  if (items.length === 0) terminal.remark("no folder has a hold");
}

function changeRows(hold: HeldChange & { readonly folder: string }): string[][] {
  const { folder, id, grade, by, undoneAt, keyIds = [] } = hold;
  const revocations = by?.startsWith("key ")
    ? [`skyring access --revoke ${shellWord(by.slice("key ".length))}`]
    : keyIds.map((key) => `skyring key revoke ${shellWord(key)}`);
  const reason = (hold.withheld?.files ?? 0) > hold.files
    ? "sync has held back suspicious files"
    : hold.isRelated
    ? "the same key raised an alarm in another folder"
    : "the files look encrypted";
  const verdict = grade === "encrypted" ? `ALARM: ${reason}` : "nothing unusual";
  const undo = undoCommand(hold, {
    by: hold.undoBy ?? culpritOf({ by }),
    at: localIsoTime(hold.since - 1),
  });
  return [
    ["change", `${changeWords(hold, folder)}, ${formatSize(hold.bytes)}`],
    ["since", `${timeText(hold.since)}${by === null ? "" : ` by ${authorWords({ by, keyIds })}`}`],
    ...grade === undefined || undoneAt !== null ? [] : [["sample", verdict]],
    ["held until", timeText(hold.until)],
    ...undoneAt === null ? revocations.map((command) => ["to revoke", command]) : [],
    undoneAt === null ? ["to undo", undo] : ["undone", timeText(undoneAt)],
    [undoneAt === null ? "to accept" : "to release", acceptCommand({ folder, id })],
  ];
}

/** An exact time in the same zone as the other times in the output, such as 14:02:10.381+01:00. */
function localIsoTime(ms: number): string {
  const offsetMs = -shownDate(ms).getTimezoneOffset() * 60_000;
  const zone = (offsetMs < 0 ? "-" : "+") +
    isoTime(Math.abs(offsetMs)).slice(11, 16);
  return isoTime(ms + offsetMs).replace("Z", offsetMs === 0 ? "Z" : zone);
}

/** The flags of `restore`. */
export const restoreFlags = {
  "--id ID": "version ID in a versioned bucket, from `versions`",
  "--undo CODE": "restores only what one `rm` deleted; `rm` prints the code",
  "--to NEW": "restores a copy of a deleted folder under this name, without its access",
  "--by USER|KEY": "undoes only the changes made by this user or key ID, and keeps all others",
  "--dry-run": "shows the plan for a folder and changes nothing",
  "--force": "skips the confirmation, unless the restore would expose or expire files",
  "--trash-newer": "moves files created after that time to the trash",
  "--yes": "also accepts warnings, such as a change in who can read a file",
};
/** The flags of `restore FOLDER/@TIME`. */
export type RestoreFlags = Omit<FlagsOf<typeof restoreFlags>, "id" | "undo" | "to">;

/** Runs `restore FOLDER/@TIME`. @throws {CliFailure} also for a hole in the history */
export async function restoreFolder(
  command: Command<RestoreFlags>,
  asked: PastFolder,
): Promise<void> {
  const { args: { flags }, client, terminal, now, signal } = command;
  const [folder, trashNewer] = [`${checkedName(asked.folder)}/`, flags.has("trash-newer")];
  const by = flags.get("by");
  const plan = await client.files.undo.plan(folder, asked.at, { by, trashNewer });
  if (plan.isAuthorFound === false) throw noChangesOf(plan);
  const back = plan.replaced.files + plan.deleted.files + plan.renamed.files;
  const changes = back + plan.newNames + (trashNewer ? plan.newer.files : 0);
  if (changes + plan.newer.files + plan.unknown.files === 0) await requireFolder(command, folder);
  if (!terminal.json) terminal.table(planRows(plan, trashNewer), plan);
  if (flags.has("dry-run") || changes === 0) {
    if (changes + plan.unknown.files === 0) terminal.remark("no files need to be restored");
    terminal.give({ plan });
    return flags.has("dry-run") ? undefined : requireNoHoles(plan);
  }
  if (plan.refusal !== undefined) throw new CliFailure(exitCodes.failed, plan.refusal);
  const trashed = trashNewer ? `, and move ${counted(plan.newer.files, "file")} to the trash` : "";
  const confirm = (plan.obstacles ?? []).some((text) => !plan.warnings?.includes(text));
  const question = `Restore ${counted(back, "file")}${trashed}${
    confirm ? ", despite the warnings" : ""
  }?`;
  const flag = confirm || flags.has("yes") ? "yes" : "force";
  await requireConsent(command, { text: question, flag, refusal: "Nothing was restored" });
  const paused = await readPaused(command, folder);
  const progress = startProgress({ label: "begins", total: undefined, terminal, now });
  const onProgress = ({ done, total }: { readonly done: number; readonly total: number }) =>
    progress.label(countedOf({ done, total }, "file"));
  const job = await client.files.undo.restore(folder, asked.at, {
    by,
    trashNewer,
    confirm,
    onProgress,
  })
    .catch((error) => {
      if (!signal.aborted) throw error;
      throw new CliFailure(exitCodes.interrupted, "Interrupted; the restore continues on the node");
    }).finally(progress.end);
  terminal.report(job.note, { plan, job: job.id });
  await reportPaused(command, folder, { before: paused });
  await printUndo(command, { folder, ...job });
  // Without a hold, versions may have been given up since the first plan.
  requireNoHoles(await client.files.undo.plan(folder, asked.at, { by }));
}

async function printUndo(
  { client, terminal }: Command,
  { folder, id, startedAt }: {
    readonly folder: string;
    readonly id: string;
    readonly startedAt: number;
  },
): Promise<void> {
  const [at, by] = [startedAt - 1, operationAuthor(id)];
  const place = `${folder}@${localIsoTime(at)}`;
  // Suggest an undo command only if the pool has changes tagged with this job's ID, since the
  // command selects changes by that ID.
  const { isAuthorFound } = await client.files.undo.plan(folder, at, { by });
  terminal.remark(
    isAuthorFound
      ? `to undo this, ${shellCommand("restore", [place], ["--by", by, "--trash-newer"])}`
      : `the previous state is ${shellWord(place)}`,
  );
}

function planRows(plan: RestorePlan, trashNewer: boolean): string[][] {
  const rows = (label: string, { files, bytes, names }: PlannedFiles, fate?: string) => {
    if (files === 0) return [];
    const shown = fate === undefined
      ? names.slice(0, restoredNamesShown)
      : names.slice(0, otherNamesShown);
    const more = files > shown.length ? [`and ${whole(files - shown.length)} more`] : [];
    const sum = `${counted(files, "file")}, ${formatSize(bytes)}: ${fate ?? "to restore"}`;
    return [[label, sum], ...[...shown, ...more].map((name) => ["", `  ${name}`])];
  };
  const { newNames, by, changedLater, changedEarlier } = plan;
  const leaving = `${counted(newNames, "renamed file")}: the new name goes to the trash`;
  const authors = plan.authors ?? [];
  // The files of the main author are those that the rows above show.
  const ofAuthor = (author: PlanAuthor, place: number) => [
    ...rows("undone", author.undone, `changed by ${authorWords(author)}`)
      .slice(0, place === 0 ? 1 : undefined),
    ...rows("kept", author.untouched, `changed by ${keptAuthorWords(author, plan)}`)
      .slice(0, 1),
  ];
  return [
    ["folder", `${plan.folder} as of ${timeText(plan.at)}`],
    ...by === undefined ? [] : [["only", `the changes of ${by}`]],
    ...rows("replaced", plan.replaced),
    ...rows("deleted", plan.deleted),
    ...rows("renamed", plan.renamed),
    ...newNames > 0 ? [["note", `${leaving} once the old name is restored`]] : [],
    ...(plan.folders ?? []).map((
      { from, to },
    ) => ["moved", `${from}: to be renamed back to ${to}`]),
    ...(plan.keptFolders ?? []).map((folder) => ["note", keptFolderWords(folder)]),
    ...rows("newer", plan.newer, trashNewer ? "to the trash" : "to keep, without --trash-newer"),
    ...rows("unknown", plan.unknown, "to keep, since the history has a gap at that time"),
    ...authors.flatMap(ofAuthor),
    ...changedLater ? rows("check", changedLater, changedLaterWords(plan, changedLater.after)) : [],
    ...changedEarlier ? rows("check", changedEarlier, changedEarlierWords(plan)) : [],
    ...by === undefined && authors.length > 1
      ? [["note", "to undo one author's changes and keep all others, add --by USER|KEY"]]
      : [],
    ...plan.mayLackNames
      ? [["note", "files that were deleted since then may be missing from this plan"]]
      : [],
    ...(plan.obstacles ?? []).map((text) => ["warning", text]),
    ...plan.refusal === undefined ? [] : [["refused", plan.refusal]],
  ];
}

function noChangesOf({ folder, at, by, authors = [] }: RestorePlan): CliFailure {
  const others = authors.length === 0
    ? ""
    : `; the folder was changed by ${listed(authors.map((author) => authorWords(author)))}`;
  const text = `Cannot find changes by ${by} in ${folder} since ${timeText(at)}${others}`;
  return new CliFailure(exitCodes.notFound, text);
}

/** A misspelled folder has no changes either. */
async function requireFolder({ client }: Command, folder: string): Promise<void> {
  if (!(await client.files.list(folder, { copies: false }).next()).done) return;
  throw new CliFailure(
    exitCodes.notFound,
    `Cannot find folder ${folder}: it had no files at that time`,
  );
}

function requireNoHoles({ folder, unknown, mayLackNames }: RestorePlan): void {
  if (unknown.files === 0 && !mayLackNames) return;
  const why = unknown.files > 0
    ? `the history of ${counted(unknown.files, "file")} has a gap at that time`
    : "some files deleted since then may no longer be recoverable";
  throw new CliFailure(exitCodes.failed, `Cannot restore all of ${folder}: ${why}`);
}
