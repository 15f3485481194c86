// What `sync` does after a restore of its folder. If the restore took back this user's changes, the
// computer may have more damaged files, such as those that ransomware encrypted after its key was
// revoked. So all local changes are held back until somebody replaces or uploads them.

import { dirname, join } from "node:path";
import { counted } from "../../shared/base/words.ts";
import { bare, foldersAbove, foldersOfAll, isFolder } from "../../shared/base/paths.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { utcText } from "../../shared/jobs/undo/hold.ts";
import type { RestoreList } from "../../shared/api/undo_answers.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { someOf } from "../command/question.ts";
import { timeText } from "../command/terminal.ts";
import { infoAt, reasonOf } from "../transfer/local/local_entry.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { removeEmptyFolders } from "./local_folders.ts";
import type { Pass } from "./sync_pass.ts";
import type { Survey } from "./sync_survey.ts";
import type { SyncContext } from "./sync_context.ts";

/** The folder for replaced local files. Its name keeps it from being synced (local_name.ts). */
const asideName = ".skyring-aside";
/** A computer that keeps changing files must not keep a run going. */
const replacementsMax = 4;

/** The steps that change the pool. */
export const sendingDeeds: ReadonlySet<Step["deed"]> = new Set(
  [
    "push",
    "keep both",
    "set aside",
    "delete there",
    "move there",
    "move edited",
    "move early",
    "set mode there",
  ] as const,
);

/** The restores that one run has to respect. */
export class RestoreGuard {
  readonly #context: SyncContext;
  readonly #pass: Pass;
  readonly #settled: Set<string>;
  /** Undefined before update(), or if the key may not read the folder's restores. */
  #list: RestoreList | undefined;
  #replacements = 0;

  constructor(pass: Pass) {
    this.#context = pass.context;
    this.#pass = pass;
    this.#settled = new Set(pass.state.restores?.settled);
  }

  /** Whether local changes are held back. */
  get isHolding(): boolean {
    return this.#open().length > 0;
  }

  /** Call it after the pool was listed, so that it knows each restore whose work is in the list. */
  async update(): Promise<void> {
    const { folder, state: { restores } } = this.#pass;
    const asked = { since: restores?.next, author: restores?.author };
    this.#list = await ifKnown(this.#context.client.files.undo.restores(folder, asked));
  }

  /** Whether a step deletes a file that a restore has removed. Its user has confirmed that. */
  explains({ deed, name }: Step): boolean {
    const { folder, state: { common } } = this.#pass;
    const storedAt = common.get(name)?.modifiedAt ?? 0;
    return deed === "delete here" &&
      (this.#list?.items ?? []).some((restore) =>
        `${folder}/${name}`.startsWith(restore.folder) && restore.at < storedAt &&
        storedAt <= restore.startedAt
      );
  }

  /** The steps that may run now; undefined after a decision, which needs a new plan. */
  async guard(
    steps: readonly Step[],
    survey: Survey,
  ): Promise<{ readonly allowed: readonly Step[]; readonly refusal?: CliFailure } | undefined> {
    const restore = this.#open().at(-1);
    if (restore === undefined) return { allowed: steps };
    const inPool = foldersOfAll(survey.there.keys());
    const sending = new Set(steps.filter(({ deed }) => sendingDeeds.has(deed)));
    // The permissions of a folder that both sides have are no reason to ask.
    const changes = [...sending].filter(({ name }) => !inPool.has(name) || !survey.here.has(name));
    const allowed = steps.filter((step) => !sending.has(step));
    if (changes.length === 0) {
      // A file that is still being written may be the next damaged one.
      if ([...survey.here].some(([name, file]) => file.isRecent && survey.held.has(name))) {
        return { allowed };
      }
      return this.#settle();
    }
    const count = counted(changes.length, "local change");
    const what = `A restore of ${restore.folder} on ${utcText(restore.startedAt)} reverted your ` +
      `changes. As a precaution, sync is holding back ${count}: ` +
      someOf(changes.map(({ name }) => name));
    const choice = await this.#choose(what, [restore.id, ...changes.map(({ name }) => name)]);
    if (choice === "upload") return this.#settle();
    if (choice === "replace" && this.#replacements++ < replacementsMax) {
      return void this.#replace(changes, { ...survey, inPool });
    }
    const message =
      `${what}. Nothing is uploaded until you sync with --after-undo replace, which ` +
      `downloads the pool's files and keeps yours in ${asideName}, or with --after-undo upload, ` +
      "which uploads yours";
    return { allowed, refusal: new CliFailure(exitCodes.failed, message) };
  }

  /** Records in the state that the run has dealt with the restores, if it has. */
  finish(): void {
    if (this.#list === undefined || this.isHolding || this.#isMirror) return;
    const { items, next, author } = this.#list;
    const settled = items.map(({ id }) => id).filter((id) => this.#settled.has(id));
    this.#pass.state.restores = { ...this.#pass.state.restores, next, author, settled };
  }

  /** A mirror sends nothing. Its restores stay unsettled, in case its direction changes. */
  get #isMirror(): boolean {
    return this.#pass.state.direction === "download-only";
  }

  #open(): RestoreList["items"] {
    if (this.#isMirror) return [];
    return this.#list?.items.filter(({ id, isYours }) => isYours && !this.#settled.has(id)) ?? [];
  }

  #settle(): undefined {
    for (const { id } of this.#open()) this.#settled.add(id);
    const { state } = this.#pass;
    // The decision must survive an interruption of the uploads that it allows.
    state.restores = { ...state.restores, settled: [...this.#settled] };
  }

  async #choose(text: string, names: readonly string[]): Promise<string | undefined> {
    const { questions } = this.#pass;
    const given = this.#replacements > 0 ? "replace" : this.#context.options.afterUndo;
    const ask = (question: string) => questions.confirms(this.#context, question);
    const download = `Download the pool's files, keeping yours in ${asideName}`;
    const choices = [
      { value: "replace", label: download },
      { value: "upload", label: "Upload the local changes" },
    ];
    return given ?? await questions.ask({ kind: "restore", text, names, choices }, async () => {
      if (await ask(`${text}. ${download}?`)) return "replace";
      return await ask("Upload the local changes instead?") ? "upload" : undefined;
    });
  }

  /** Without a local file and a common version, the next round downloads what the pool has. */
  #replace(changes: readonly Step[], survey: Survey & { inPool: ReadonlySet<string> }): void {
    const { root, scanner, state: { common, database } } = this.#pass;
    const { here, mounts } = survey;
    const time = timeText(Date.now()).replaceAll(":", "");
    const places = new Set<string>();
    // A renamed folder that is left behind must not be renamed in the pool later.
    for (const name of survey.scope) database.folders.delete(name);
    scanner.report(changes.map(({ name }) => name));
    for (const { deed, name, from = name } of changes.toReversed()) {
      common.delete(name);
      common.delete(from);
      const path = here.get(name)?.path;
      if (path === undefined || infoAt(path) === undefined) continue;
      // A rename cannot leave the disk.
      const disk = [...mounts.keys()].findLast((top) => bare(name).startsWith(top)) ?? "";
      const place = join(here.get(disk)?.path ?? root, asideName, time);
      try {
        if (!isFolder(name) || deed === "set aside") {
          moveAside({ path, target: join(place, name.slice(disk.length)) });
          places.add(place);
        }
        const unknown = foldersAbove(`${name}.`).filter((folder) => !survey.inPool.has(folder));
        removeEmptyFolders(this.#pass, unknown);
      } catch (cause) {
        const message = `Cannot move ${path} to ${place}: ${reasonOf(cause)}`;
        throw new CliFailure(exitCodes.failed, message, { cause });
      }
    }
    for (const place of places) {
      this.#context.emit({ kind: "warning", text: `your local files are kept in ${place}` });
    }
  }
}

function moveAside({ path, target }: { readonly path: string; readonly target: string }): void {
  // The files may have been in private folders.
  Deno.mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
  let free = target;
  for (let number = 2; infoAt(free) !== undefined; number++) free = `${bare(target)} ${number}`;
  Deno.renameSync(path, free);
}
