// Folders as more than the names of their files: the rights, keys, links and settings that are
// attached to them. To rename one, use `files.move()`.

import { folderApi } from "../../shared/api/endpoints/folder_endpoints.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import type {
  dataSetShape,
  deletedFolderAnswer,
  folderAnswer,
  folderMoveAnswer,
} from "../../shared/api/folder_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { callApi } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { type Copied, copyAtNode, type CopyOptions } from "./copy.ts";
import { type JobProgress, runAsJob } from "./jobs.ts";

/** A folder, with what is attached to it, below it and above it. */
export type FolderInfo = Shaped<typeof folderAnswer>;

/** A permission, key, link or setting that applies to all names below a folder. */
export type FolderAttachment = FolderInfo["attached"][number];

/** How a folder is deleted. */
export interface DeleteFolderOptions extends CallOptions {
  /** Also removes the permissions, keys, links and settings that are attached to the folder. */
  readonly detach?: boolean | undefined;
  /** Keeps the folder's links, permissions, keys and public access working, for a refill. */
  readonly keepAccess?: boolean | undefined;
  /** Asks for the default, which is to pause that access until the folder is restored. */
  readonly pause?: boolean | undefined;
  /** Keeps the files whose `modifiedAt` is later, such as those that a user has not seen. */
  readonly until?: number | undefined;
  /** An ID by which `trash.restore()` can undo exactly this deletion. */
  readonly operation?: string | undefined;
  /** Called while a large folder is deleted. */
  readonly onProgress?: ((job: JobProgress) => void) | undefined;
}

/** The result of a deletion. */
export type DeletedFolder = Omit<Shaped<typeof deletedFolderAnswer>, "isDone" | "job">;

/** How a folder is frozen. */
export type FreezeOptions = Omit<CopyOptions, "replace">;

/** A new data set. Sizes in bytes, `at` in ms since the epoch. */
export type DataSet = Shaped<typeof dataSetShape>;

/** The folders of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Folders {
  readonly #connection: Connection;
  readonly #hideName: ((name: string) => Promise<string>) | undefined;

  /** @param hideName encrypts a name, if the client hides names */
  constructor(connection: Connection, hideName?: (name: string) => Promise<string>) {
    this.#connection = connection;
    this.#hideName = hideName;
  }

  /** A folder with all that is attached. */
  async info(name: string, call: CallOptions = {}): Promise<FolderInfo> {
    return await callApi(this.#plainConnection(), folderApi.getFolder, {
      ...call,
      query: { name },
    });
  }

  /**
   * Copies a folder, and waits until the node has finished. The copy continues after an abort.
   * Permissions, links and earlier versions are not copied.
   */
  async copy(from: string, to: string, options: CopyOptions = {}): Promise<Copied> {
    if (this.#hideName) {
      throw new SkyringError("bad_setting", "Cannot copy a folder whose file names are encrypted");
    }
    const folder = (name: string): string => `${name.replace(/\/+$/, "")}/`;
    return await copyAtNode(this.#connection, { ...options, from: folder(from), to: folder(to) });
  }

  /**
   * Makes a data set: a copy of a folder at one moment, which nobody can change. `to` must be
   * unused. It waits until the node has finished, and the job continues after an abort.
   */
  async freeze(
    from: string,
    to: string,
    { at, onProgress, ...call }: FreezeOptions = {},
  ): Promise<DataSet> {
    if (this.#hideName) {
      const text = "Cannot freeze a folder whose file names are encrypted";
      throw new SkyringError("bad_setting", text);
    }
    const needs = { release: "0.12.0", action: "freeze a folder" };
    const asked = { ...call, needs, json: { from, to, at } };
    const { dataSet } = await runAsJob(
      (query) => callApi(this.#connection, folderApi.freeze, { ...asked, query }),
      onProgress,
    );
    if (dataSet !== undefined) return dataSet;
    throw new SkyringError("bad_message", "Cannot read the node's response: it has no data set");
  }

  /**
   * Moves a folder to the trash, pauses its access, and waits until the node has finished. The
   * deletion continues after an abort. It keeps files that are written after it has started.
   * @returns undefined if names are hidden, because a node cannot do it then
   */
  async delete(
    name: string,
    { detach, keepAccess, pause, until, operation, onProgress, ...call }: DeleteFolderOptions = {},
  ): Promise<DeletedFolder | undefined> {
    if (this.#hideName) return undefined;
    const query = {
      name,
      detach,
      "keep-access": keepAccess,
      pause,
      operation: operation || undefined,
      until,
    };
    const { isDone: _isDone, job: _job, ...deleted } = await runAsJob(
      (wait) =>
        callApi(this.#connection, folderApi.deleteFolder, {
          ...call,
          query: { ...query, ...wait },
        }),
      onProgress,
    );
    return deleted;
  }

  /** Ends what is attached to a folder that has no files. @returns what has ended */
  async detach(folder: string, call: CallOptions = {}): Promise<readonly FolderAttachment[]> {
    const asked = { ...call, query: { folder } };
    return (await callApi(this.#plainConnection(), folderApi.detachFolder, asked)).ended;
  }

  /**
   * Pauses the access to a folder whose files were deleted one by one, or with `early`, will be.
   * @returns the paused items; none if the folder exists and `early` is not set
   */
  async pauseAccess(
    folder: string,
    { early, ...call }: CallOptions & { readonly early?: boolean } = {},
  ): Promise<readonly FolderAttachment[]> {
    const stored = await this.#hideName?.(folder.replace(/\/+$/, "")) ?? folder;
    const asked = { ...call, query: { folder: stored, early } };
    return (await callApi(this.#connection, folderApi.pauseFolderAccess, asked)).changed;
  }

  /**
   * Shares a folder in the same way as the deleted folder that had its name.
   * @returns the resumed items, which are only those that you may grant
   */
  async resumeAccess(folder: string, call: CallOptions = {}): Promise<readonly FolderAttachment[]> {
    const asked = { ...call, query: { folder } };
    return (await callApi(this.#plainConnection(), folderApi.resumeFolderAccess, asked)).changed;
  }

  /**
   * Whether the folder that had this name at a time, in ms since the epoch, was moved since. `to`
   * is its present name, if you may read that.
   */
  async movedSince(
    folder: string,
    at: number,
    call: CallOptions = {},
  ): Promise<Shaped<typeof folderMoveAnswer>> {
    const query = { folder, at: Math.floor(at) };
    return await callApi(this.#plainConnection(), folderApi.findFolderMove, { ...call, query });
  }

  /** The connection, for an operation that needs plain names. */
  #plainConnection(): Connection {
    if (this.#hideName) {
      const text = "Cannot get folder details: nodes cannot read encrypted names";
      throw new SkyringError("bad_setting", text);
    }
    return this.#connection;
  }
}
