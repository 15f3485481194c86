// Mass changes whose earlier versions the pool holds, and the restore of a folder as it was.

import type { Shaped } from "../../shared/api/fields.ts";
import type { holdListAnswer, RestoreList, UndoPlan } from "../../shared/api/undo_answers.ts";
import { callApi, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { awaitJob, type Job, requireDone } from "./jobs.ts";

/** A top folder whose earlier versions are held. It has the fields of its most urgent change. */
export type Hold = Shaped<typeof holdListAnswer>["items"][number];

/** A mass change by one author. The folder was whole at `since - 1`. */
export type HeldChange = Omit<Hold, "folder" | "changes">;

/** What a restore would do. Replaced, deleted and renamed files come back. */
export type RestorePlan = UndoPlan;

/** Some files of a plan, with the first 100 names. */
export type PlannedFiles = RestorePlan["replaced"];

/** The files that one user or key has changed since the time of a plan. */
export type PlanAuthor = NonNullable<RestorePlan["authors"]>[number];

/** Which changes a restore undoes. */
export interface PlanOptions extends CallOptions {
  /** A user name or the id of a key. Everyone else's changes are kept. */
  readonly by?: string | undefined;
  readonly trashNewer?: boolean | undefined;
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
    const { undoApi } = await loadEndpoints();
    const { items } = await callApi(this.#connection, undoApi.listHolds, call);
    return await Promise.all(
      items.map(async (hold) => ({ ...hold, folder: await this.#shown(hold.folder) })),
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
    const { undoApi } = await loadEndpoints();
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
    const { undoApi } = await loadEndpoints();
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
  ): Promise<Pick<Job, "id" | "note" | "startedAt">> {
    const { undoApi } = await loadEndpoints();
    const json = {
      folder: await this.#hidden(folder),
      at,
      by,
      trashNewer,
      ...confirm && { confirm },
    };
    const started = await callApi(this.#connection, undoApi.startUndo, { ...call, json });
    const onState = ({ blocks }: Job) => onProgress?.(blocks);
    onState(started);
    const job = await awaitJob(this.#connection, started.id, { ...call, onState });
    requireDone(job, `restore ${folder}`);
    return { id: job.id, note: job.note, startedAt: job.startedAt };
  }

  /** The restores of a folder since a time, by default in the last 30 days. */
  async restores(
    folder: string,
    { since, author, ...call }: CallOptions & {
      readonly since?: number | undefined;
      readonly author?: string | undefined;
    } = {},
  ): Promise<RestoreList> {
    const { undoApi } = await loadEndpoints();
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

/** Few pages use these operations, so the others do not download their schemas. */
function loadEndpoints() {
  return import("../../shared/api/endpoints/undo_endpoints.ts");
}
