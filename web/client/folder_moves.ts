// Moves a folder. A node does it, unless names are hidden: each of those depends on its folder, so
// the client renames file by file.

import { folderApi } from "../../shared/api/endpoints/folder_endpoints.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import type { movedAnswer } from "../../shared/api/file_answers.ts";
import { hasCode, SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import { overlaps } from "../../shared/base/paths.ts";
import { callApi } from "./api_call.ts";
import { type RenameCondition, renameHeaders } from "./changes.ts";
import type { CallOptions, Connection } from "./connection.ts";
import type { FileInfo } from "./file_info.ts";
import { type JobProgress, runAsJob, type Stayed } from "./jobs.ts";

/** How a file or a folder is moved. */
export interface MoveOptions extends CallOptions, RenameCondition {
  /** Replaces a file that has the new name, and merges two folders. Default: it is refused. */
  readonly replace?: boolean | undefined;
  /**
   * Goes on although something that is attached to a folder cannot move. That then ends. Default:
   * the error `conflict` names those things in `data.obstacles`.
   */
  readonly confirm?: boolean | undefined;
  /** Called with the number of files that are done, and the job of a large folder. */
  readonly onProgress?: ((files: number, job?: JobProgress) => void) | undefined;
}

/** What became of a move. */
export type Moved = Omit<Shaped<typeof movedAnswer>, "isDone" | "job">;

interface FolderMove extends MoveOptions {
  /** Folder names end with a slash. */
  readonly from: string;
  readonly to: string;
}

/** Asks a node to move a folder or a file. */
export async function moveAtNode(
  connection: Connection,
  { from, to, replace = false, confirm, onProgress, unlessRenamed, ...call }: FolderMove,
): Promise<Moved> {
  const [headers, json] = [renameHeaders(unlessRenamed), { from, to, replace, confirm }];
  const { files, stayed, failed, carried = [], ended = [] } = await runAsJob(
    (query) => callApi(connection, folderApi.move, { ...call, headers, json, query }),
    (job) => onProgress?.(job.done, job),
  );
  onProgress?.(files);
  const attached = carried.length + ended.length > 0 && { carried, ended };
  return { files, stayed, ...failed !== undefined && { failed }, ...attached };
}

/** Renames each file of the folder by `rename`. After a break, `replace` lets it go on. */
export async function moveEach(
  { files, rename }: {
    readonly files: {
      list(prefix: string, options: CallOptions): AsyncGenerator<FileInfo>;
      delete(name: string, options: CallOptions): Promise<void>;
    };
    readonly rename: (file: FileInfo, to: string) => Promise<unknown>;
  },
  { from, to, replace = false, confirm: _confirm, onProgress, ...call }: FolderMove,
): Promise<Moved> {
  if (overlaps(to, from)) {
    throw new SkyringError(
      "bad_request",
      `Cannot move or copy ${from} to ${to}: one folder contains the other`,
    );
  }
  const listed = { ...call, copies: false };
  if (!replace && !(await files.list(to, listed).next()).done) {
    throw new SkyringError("exists", `Cannot move or copy to ${to}: the name is taken`);
  }
  const stayed: Stayed[] = [];
  // A node also lists the folder in its other Unicode form, which has another length.
  const depth = from.split("/").length - 1;
  let [count, isThere] = [0, false];
  for await (const file of files.list(from, listed)) {
    isThere = true;
    try {
      await rename(file, to + file.name.split("/").slice(depth).join("/"));
      if (!file.name.endsWith("/")) count++;
      onProgress?.(count);
    } catch (error) {
      if (!hasCode(error, "exists", "precondition_failed", "bad_name")) throw error;
      stayed.push({ name: file.name, code: error.code, detail: error.message });
    }
  }
  if (!isThere) throw new SkyringError("not_found", `Cannot find folder ${from}: it has no files`);
  // The pool keeps a bucket whose files go, and shows that in no list.
  const mark = { ...call, moved: true };
  if (stayed.length === 0) await undefinedIf("not_found", files.delete(from, mark));
  return { files: count, stayed };
}
