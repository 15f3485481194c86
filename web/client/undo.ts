// Mass changes whose earlier versions the pool holds, and the restore of a folder as it was.

import * as v from "valibot";
import { undoApi } from "../../shared/api/endpoints/undo_endpoints.ts";
import { allFieldsOf, fieldsOf } from "../../shared/api/fields.ts";
import { jobAnswer } from "../../shared/api/job_answers.ts";
import { holdListAnswer } from "../../shared/api/undo_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { readShape } from "./answer_shape.ts";
import { callApi, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { pollJob } from "./operations.ts";

const holdsShape = v.object({ items: v.array(allFieldsOf(holdListAnswer.entries.items.item)) });
const jobShape = fieldsOf(jobAnswer, ["id", "state", "note", "blocks", "error", "startedAt"]);

/** A top folder whose earlier versions are held. It has the fields of its most urgent change. */
export interface Hold extends HeldChange {
  readonly folder: string;
  /** All changes, the most urgent first. */
  readonly changes?: readonly HeldChange[] | undefined;
}

/** A mass change by one author. Times in ms since the epoch. */
export interface HeldChange {
  readonly id?: string | undefined;
  /** `encrypted`, or `ordinary` if the sampled files show no sign of that. */
  readonly grade?: string | undefined;
  /** The first and the last change. The folder was whole at `since - 1`. */
  readonly since: number;
  readonly lastAt: number;
  readonly files: number;
  readonly bytes: number;
  readonly replaced: number;
  readonly renamed: number;
  readonly deleted: number;
  /** The user or key that made the change. */
  readonly by: string | null;
  /** The keys of that user which made it. Only admins and the user see them. */
  readonly keyIds?: readonly string[] | undefined;
  /** The author to pass as `by` to restore() in order to undo this change. */
  readonly undoBy?: string | undefined;
  /**
   * True if this change is an alarm only because its key or session raised an alarm in another
   * folder.
   */
  readonly isRelated?: boolean | undefined;
  /** The synced folder, and the number of suspicious files in it that `sync` refused to upload. */
  readonly withheld?: { readonly folder: string; readonly files: number } | undefined;
  /** When its hold expires. */
  readonly until: number;
  readonly undoneAt: number | null;
}

/** Some files of a plan, with the first 100 names. */
export interface PlannedFiles {
  readonly files: number;
  readonly bytes: number;
  readonly names: readonly string[];
}

/** The files that one user or key has changed since the time of a plan. */
export interface PlanAuthor {
  /** A user, `key ID` for an access key, or `admin token`. */
  readonly by: string;
  /** The keys that the user has used. Only they and admins see them. */
  readonly keyIds: readonly string[];
  readonly undone: PlannedFiles;
  readonly kept: PlannedFiles;
  /** The files in `kept` that the restore does not change. */
  readonly untouched: PlannedFiles;
}

/** What a restore would do. Replaced, deleted and renamed files come back. */
export interface RestorePlan {
  readonly folder: string;
  readonly at: number;
  readonly by?: string | undefined;
  /** With `by`: false if that author has changed nothing in the folder since `at`. */
  readonly isAuthorFound?: boolean | undefined;
  /** The author with the most undone changes first. */
  readonly authors?: readonly PlanAuthor[] | undefined;
  /** Files that someone else changed after `by`, or else after the first of `authors`. */
  readonly changedLater?: PlannedFiles & { readonly after: string } | undefined;
  /** With `by`: files that go back to a version which someone else stored after `at`. */
  readonly changedEarlier?: PlannedFiles | undefined;
  readonly replaced: PlannedFiles;
  readonly deleted: PlannedFiles;
  readonly renamed: PlannedFiles;
  /** Present names of renamed files. They go to the trash. */
  readonly newNames: number;
  /** Files that were not there at that time. They go to the trash only with `trashNewer`. */
  readonly newer: PlannedFiles;
  /** Names whose history has a hole at that time. They stay as they are. */
  readonly unknown: PlannedFiles;
  /** True if files that were deleted since may have left no trace. */
  readonly mayLackNames: boolean;
  /** Renamed folders that get their old names back, with their attachments. */
  readonly folders?: readonly { readonly from: string; readonly to: string }[] | undefined;
  /** Renamed folders that keep their names. Their files go back one by one. */
  readonly keptFolders?:
    | readonly { readonly from: string; readonly to: string; readonly reason: string }[]
    | undefined;
  /**
   * Side effects of the restore, such as exposing files to more readers. Each side effect requires
   * the `confirm` option, unless it is also listed in `warnings`.
   */
  readonly obstacles?: readonly string[] | undefined;
  /** The entries of `obstacles` that need no confirmation, such as name conflicts. */
  readonly warnings?: readonly string[] | undefined;
  /** Why the restore cannot run, such as a quota. */
  readonly refusal?: string | undefined;
}

/** Which changes a restore undoes. */
export interface PlanOptions extends CallOptions {
  /** A user name or the id of a key. Everyone else's changes are kept. */
  readonly by?: string | undefined;
  readonly trashNewer?: boolean | undefined;
}

/** The recent restores that concern a folder. Times in ms since the epoch. */
export interface RestoreList {
  readonly items: readonly {
    readonly id: string;
    /** The restored part of the requested folder. */
    readonly folder: string;
    /** The time to which it was restored. */
    readonly at: number;
    readonly startedAt: number;
    /** Whether it took back changes of the caller, or of the given `author`. */
    readonly isYours: boolean;
  }[];
  /** The `since` of the next call, which may return some of the same restores. */
  readonly next: number;
  /** The caller's user or key; "" for the admin token. */
  readonly author: string;
}

/** How a folder is restored. */
export interface RestoreOptions extends PlanOptions {
  /** Accepts the obstacles of the plan. Without it, they cause a `conflict`. */
  readonly confirm?: boolean | undefined;
  /** Called with the files that are done, and all files. */
  readonly onProgress?:
    | ((files: { readonly done: number; readonly total: number }) => void)
    | undefined;
}

/** How a client hides the names of folders from the nodes, if it does. */
interface Names {
  hide(name: string): Promise<string>;
  show(name: string): Promise<string | undefined>;
}

/** The undo of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Undo {
  readonly #connection: Connection;
  readonly #names: Names;

  constructor(connection: Connection, names: Names) {
    this.#connection = connection;
    this.#names = names;
  }

  /** The holds on the folders that the caller may read. */
  async holds(call: CallOptions = {}): Promise<readonly Hold[]> {
    const { value } = await this.#connection.askJson(...requestFor(undoApi.listHolds, call));
    return await Promise.all(
      readShape(holdsShape, value).items
        .map(async (hold) => ({ ...hold, folder: await this.#shown(hold.folder) })),
    );
  }

  /**
   * Releases the hold of a top folder, or only that of the change with the id `change`. With
   * `always`, the folder gets no further hold. Only for admins.
   */
  async accept(
    folder: string,
    { always = false, change, ...call }: CallOptions & {
      readonly always?: boolean;
      readonly change?: string | undefined;
    } = {},
  ): Promise<void> {
    const query = { folder: await this.#hidden(folder), always, change };
    const request = requestFor(undoApi.acceptMassChange, { ...call, query });
    await (await this.#connection.ask(...request)).body?.cancel();
  }

  /** What restore() would do. `at` in ms since the epoch. */
  async plan(
    folder: string,
    at: number,
    { by, trashNewer, ...call }: PlanOptions = {},
  ): Promise<RestorePlan> {
    const query = { folder: await this.#hidden(folder), at, by, "trash-newer": trashNewer };
    const plan = await callApi(this.#connection, undoApi.planUndo, { ...call, query });
    const { replaced, deleted, renamed, newer, unknown, authors = [] } = plan;
    const ofOthers = [plan.changedLater, plan.changedEarlier];
    const ofAuthors = authors.flatMap(({ undone, kept }) => [undone, kept]);
    for (const group of [replaced, deleted, renamed, newer, unknown, ...ofOthers, ...ofAuthors]) {
      if (group) group.names = await Promise.all(group.names.map((name) => this.#shown(name)));
    }
    for (const pair of plan.folders ?? []) {
      [pair.from, pair.to] = [await this.#shown(pair.from), await this.#shown(pair.to)];
    }
    return { ...plan, folder: await this.#shown(plan.folder) };
  }

  /**
   * Restores a folder as it was at a time. A node does that as a job, which goes on after an abort.
   * @returns the id of that job, its result in words, and its start by the clock of its node
   */
  async restore(
    folder: string,
    at: number,
    { by, trashNewer, confirm, onProgress, ...call }: RestoreOptions = {},
  ): Promise<{ readonly id: string; readonly note: string; readonly startedAt: number }> {
    const json = {
      folder: await this.#hidden(folder),
      at,
      by,
      trashNewer,
      ...confirm && { confirm },
    };
    const read = (value: unknown) => readShape(jobShape, value);
    const request = requestFor(undoApi.startUndo, { ...call, json });
    let job = read((await this.#connection.askJson(...request)).value);
    job = await pollJob(this.#connection, {
      ...call,
      job,
      read,
      onAnswer: ({ blocks }) => onProgress?.(blocks),
    });
    if (job.state === "done") return { id: job.id, note: job.note, startedAt: job.startedAt };
    const outcome = job.state === "failed" ? "failed" : `was ${job.state}`;
    const text = job.error?.detail ??
      `Cannot restore ${folder}: the job ${outcome}. Last status: ${job.note}`;
    throw new SkyringError("conflict", text, { data: { id: job.id } });
  }

  /** The restores of a folder since a time, by default in the last 30 days. */
  async restores(
    folder: string,
    { since, author, ...call }: CallOptions & {
      readonly since?: number | undefined;
      readonly author?: string | undefined;
    } = {},
  ): Promise<RestoreList> {
    const query = { folder: await this.#hidden(folder), since, author };
    const list = await callApi(this.#connection, undoApi.listRestores, { ...call, query });
    const shown = list.items.map(async (one) => ({
      ...one,
      folder: await this.#shown(one.folder),
    }));
    return { ...list, items: await Promise.all(shown) };
  }

  async #hidden(folder: string): Promise<string> {
    return `${await this.#names.hide(folder.replace(/\/+$/, ""))}/`;
  }

  async #shown(name: string): Promise<string> {
    const bare = name.replace(/\/$/, "");
    return (await this.#names.show(bare) ?? bare) + name.slice(bare.length);
  }
}
