// A command or the sync engine passes this context to the transfer or comparison of one file.

import type { SkyringClient } from "../../web/client/skyring_client.ts";
import type { Command } from "../command/command.ts";
import { type Progress, type ProgressOptions, startProgress } from "../command/progress.ts";

/** Starts reporting the progress of a long task. */
export type StartProgress = (task: Pick<ProgressOptions, "label" | "total">) => Progress;

export interface TransferContext {
  readonly client: SkyringClient;
  readonly signal: AbortSignal;
  readonly startProgress: StartProgress;
}

/** A context that shows progress in the command's terminal. */
export function transferContextOf({ client, signal, terminal, now }: Command): TransferContext {
  return { client, signal, startProgress: (task) => startProgress({ ...task, terminal, now }) };
}
