// Copies a file or a folder on a node, and waits for the job that copies a folder.

import { folderApi } from "../../shared/api/endpoints/folder_endpoints.ts";
import { callApi } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { awaitJob, type Job, type JobProgress, requireDone } from "./jobs.ts";

/** How a file or a folder is copied. */
export interface CopyOptions extends CallOptions {
  /** Replaces existing files, and merges two folders. By default an existing target is an error. */
  readonly replace?: boolean | undefined;
  /** Copies a folder as it was at this time, in ms since the epoch. */
  readonly at?: number | undefined;
  /** Called while a folder is copied, with the number of copied files and of all files. */
  readonly onProgress?: ((job: JobProgress) => void) | undefined;
}

/** The result of a copy. */
export interface Copied {
  readonly files: number;
}

/** Copies on a node. @throws {SkyringError} conflict if some files of a folder were not copied */
export async function copyAtNode(
  connection: Connection,
  { from, to, replace, at, onProgress, ...call }: CopyOptions & {
    readonly from: string;
    readonly to: string;
  },
): Promise<Copied> {
  const json = { from, to, replace, at };
  const needs = at === undefined
    ? undefined
    : { release: "0.12.0", action: "copy an earlier state" };
  const { job: started } = await callApi(connection, folderApi.copy, { ...call, json, needs });
  if (started === null) return { files: 1 };
  const onState = ({ id, blocks }: Job) => onProgress?.({ id, ...blocks });
  onState(started);
  const job = await awaitJob(connection, started.id, { ...call, onState });
  onState(job);
  requireDone(job, `copy ${from}`);
  return { files: job.blocks.done };
}
