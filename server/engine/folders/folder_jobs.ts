// Finishes the rename or deletion of a folder as a job, when it takes longer than its request may.
// Each turn runs with the current permissions of the user who asked.

import * as v from "valibot";
import type { JobSnapshot } from "../../../shared/admin/job.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { counted } from "../../../shared/base/words.ts";
import type { Caller } from "../../../shared/people/rights.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { BulkJobs, BulkRun } from "../bulk/bulk_jobs.ts";
import { retryUntilReady } from "../bulk/runner.ts";
import { moveBegunAt, type Order, type Outcome, timeLimit } from "../files/moves.ts";
import type { FolderPorts } from "./attachments.ts";
import { deleteAll } from "./folder_removal.ts";
import { renameAll } from "./folder_renames.ts";

const moveShape = v.object({
  from: v.string(),
  to: v.string(),
  onTaken: v.picklist(["refuse", "keep", "replace"]),
  isConfirmed: v.boolean(),
});
const deleteShape = v.object({ names: v.array(v.string()), startedAt: v.number() });

/** What is left of a request. `startedAt` is when the request began, in ms since the epoch. */
export type FolderJob =
  | { readonly kind: "move" } & v.InferOutput<typeof moveShape>
  | { readonly kind: "delete" } & v.InferOutput<typeof deleteShape>;

/** What these jobs need of their node. */
export interface FolderJobPorts {
  readonly portsOf: (caller: Caller) => FolderPorts;
  readonly clock: Pick<Clock, "sleep">;
}

/** Permissions are checked between turns. Each turn lists the folder, so short ones are slow. */
const turnMs = 20_000;
/** A job's title has room for two names of this length. */
const shownNameMax = 100;

/** Lets a node run these jobs. */
export function registerFolderJobs(jobs: Pick<BulkJobs, "register">, node: FolderJobPorts): void {
  jobs.register("move", (run) => {
    const { from, to, ...options } = v.parse(moveShape, JSON.parse(String(run.params["job"])));
    return runTurns(run, { ...node, done: "moved" }, async (ports, limits) => {
      // Somebody else may have finished the move, and the old name may be in use again.
      if (await moveBegunAt(ports.pool, { from, to }) === undefined) {
        return { files: 0, stayed: [], isDone: true };
      }
      return await renameAll(ports, { ...options, ...limits, pairs: [{ from, to }] });
    });
  });
  jobs.register("delete", (run) => {
    const job = v.parse(deleteShape, JSON.parse(String(run.params["job"])));
    return runTurns(
      run,
      { ...node, done: "deleted" },
      (ports, limits) => deleteAll(ports, { ...job, ...limits }),
    );
  });
}

/** Starts a job. @throws as BulkJobs.start() */
export function startFolderJob(
  { bulkJobs, caller }: { readonly bulkJobs: Pick<BulkJobs, "start">; readonly caller: Caller },
  job: FolderJob,
): Promise<JobSnapshot> {
  const short = (name: string): string => name.slice(0, shownNameMax);
  const what = job.kind === "move"
    ? `move ${short(job.from)} to ${short(job.to)}`
    : `delete ${short(job.names.join(", "))}`;
  return bulkJobs.start(job.kind, { what, caller, params: { job: JSON.stringify(job) } });
}

async function runTurns(
  run: BulkRun,
  { portsOf, clock, done }: FolderJobPorts & { readonly done: string },
  turn: (ports: FolderPorts, limits: Order) => Promise<Outcome>,
): Promise<void> {
  const { signal } = run;
  let files = 0;
  const attempt = async (): Promise<Outcome> => {
    const ports = portsOf(await run.activeCaller());
    const outcome = await turn(ports, { caller: { signal }, goesOn: timeLimit(turnMs) });
    files += outcome.files;
    run.report({ note: `${done} ${counted(files, "more file")}` });
    const temporary = outcome.stayed.find(({ error }) => error.retriable);
    if (temporary !== undefined) throw temporary.error;
    return outcome;
  };
  let outcome: Outcome;
  do outcome = await retryUntilReady(attempt, { clock, signal }); while (!outcome.isDone);
  const [first] = outcome.stayed;
  if (first === undefined) return;
  const text = `${counted(outcome.stayed.length, "file")} could not be ${done}. ` +
    `The first is ${first.name}: ${first.error.message}`;
  throw new SkyringError("conflict", text);
}
