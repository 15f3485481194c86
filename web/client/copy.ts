// Copies a file or a folder on a node, and waits for the job that copies a folder.

import * as v from "valibot";
import { folderApi } from "../../shared/api/endpoints/folder_endpoints.ts";
import { fieldsOf } from "../../shared/api/fields.ts";
import { jobAnswer } from "../../shared/api/job_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { readShape } from "./answer_shape.ts";
import { requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { type JobProgress, pollJob } from "./operations.ts";

const jobShape = fieldsOf(jobAnswer, ["id", "state", "blocks", "error"]);
const startShape = v.object({ job: v.nullable(jobShape) });

/** How a file or a folder is copied. */
export interface CopyOptions extends CallOptions {
  /** Replaces existing files, and merges two folders. By default an existing target is an error. */
  readonly replace?: boolean | undefined;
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
  { from, to, replace, onProgress, ...call }: CopyOptions & {
    readonly from: string;
    readonly to: string;
  },
): Promise<Copied> {
  const started = await connection.askJson(
    ...requestFor(folderApi.copy, { ...call, json: { from, to, replace } }),
  );
  let { job } = readShape(startShape, started.value);
  if (job === null) return { files: 1 };
  job = await pollJob(connection, {
    ...call,
    job,
    read: (value) => readShape(jobShape, value),
    onAnswer: ({ id, blocks }) => onProgress?.({ id, ...blocks }),
  });
  onProgress?.({ id: job.id, ...job.blocks });
  if (job.state === "done") return { files: job.blocks.done };
  const outcome = job.state === "failed" ? "failed" : `was ${job.state}`;
  const text = job.error?.detail ?? `Cannot copy ${from}: the job ${outcome}`;
  throw new SkyringError("conflict", text, { data: { id: job.id } });
}
