// `jobs`, `collect`, `lookup`: long work with its result, and short questions.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { jobApi } from "../../../../shared/api/endpoints/job_endpoints.ts";
import { isFileJob } from "../../../../shared/upkeep/admin/pool_job.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import { formatDuration, formatSize } from "../../../../shared/base/units.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { callApi, listApi } from "../../../../web/client/api_call.ts";
import { awaitJob, type Job } from "../../../../web/client/jobs.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { startProgress } from "../../../command/progress.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const pollMs = 300;
/** How long requests may fail before the job counts as lost. */
const silenceMs = 10_000;
/** Jobs with several steps, each with its own progress. Their note names the current one. */
const kindsWithSteps: ReadonlySet<string> = new Set(["leave", "capacity"]);
const notEnough: ReadonlySet<string> = new Set(["conflict", "full", "no_quorum", "read_only"]);

const jobsFlags = { "--cancel": "cancels the job with this ID" };

/** The verb `jobs`. */
export const jobsVerb: Verb = defineVerb({
  name: "jobs",
  group: "Pool",
  help: "lists background jobs, shows one, or cancels it",
  examples: ["jobs"],
  flags: jobsFlags,
  modes: (mode) => [
    mode({ operands: "[ID]", run: jobs }),
    mode({ selector: "--cancel", operands: "ID", run: cancel }),
  ],
});

async function cancel({ client, terminal }: Command, [id]: [string]): Promise<void> {
  const answer = await callApi(client, jobApi.cancelJob, { params: { id } });
  terminal.table(rowsOf([answer]), answer);
}

async function jobs({ client, terminal }: Command, [id]: [string?]): Promise<void> {
  if (id !== undefined) {
    const answer = await callApi(client, jobApi.getJob, { params: { id } });
    return terminal.table(rowsOf([answer]), answer);
  }
  const items = await listApi(client, jobApi.listJobs, { query: { ended: true } });
  terminal.table(rowsOf(items), { items, next: null });
}

const collectFlags = { "--force": "also deletes the blocks of files whose metadata was lost" };
type CollectFlags = FlagsOf<typeof collectFlags>;

/** The verb `collect`. */
export const collectVerb: Verb = defineVerb({
  name: "collect",
  group: "Pool",
  help: "deletes unused blocks now",
  details: "Every node must be online.",
  examples: ["collect"],
  flags: collectFlags,
  modes: (mode) => [mode({ flags: ["--force"], run: collect })],
});

async function collect(command: Command<CollectFlags>): Promise<void> {
  const query = { force: command.args.flags.has("force") };
  const answer = await callApi(command.client, jobApi.collect, { query });
  return await followJob(command, answer.id);
}

/** Shows a job until its end. @returns 0 when it succeeded @throws {CliFailure} */
export async function followJob(command: Command, id: string): Promise<void> {
  const job = await showJob(command, id);
  command.terminal.give(job);
  endOf(command, job);
}

/** Shows a job until its end, good or bad. */
export async function showJob(command: Command, id: string): Promise<Job> {
  const { client, terminal, now, signal } = command;
  let progress = startProgress({ label: "waiting", total: undefined, terminal, now });
  let shown = 0;
  let total = 0;
  const onState = (job: Job): void => {
    const hasSteps = kindsWithSteps.has(job.kind);
    // The steps after a pass over the blocks still report its figures, and must not show them.
    const isBetweenPasses = hasSteps && job.bytes.done >= job.bytes.total;
    const bytes = isBetweenPasses ? { done: 0, total: 0 } : job.bytes;
    const isNewStep = hasSteps && (bytes.done < shown || bytes.total < 0.98 * total);
    // A job of several nodes learns its size from one after the other.
    if (isNewStep || bytes.total > 1.02 * total) {
      progress.end();
      total = bytes.total;
      shown = bytes.done;
      progress = startProgress({ label: job.what, total: total || undefined, terminal, now });
      progress.skip(shown);
    }
    if (total > 0) progress.add(Math.max(0, bytes.done - shown));
    const step = hasSteps || job.state === "waiting" ? job.note : job.what;
    progress.label(printable(total === 0 ? noteOf(job) : step));
    shown = Math.max(shown, bytes.done);
  };
  try {
    return await awaitJob(client, id, { onState, waitMs: pollMs, silenceMs, signal });
  } finally {
    progress.end();
  }
}

/** Awaits a request that the node runs as a job of this kind, and shows that job's progress. */
export async function showJobDuring<Result>(
  { client, terminal, now }: Command,
  { kind, request }: { readonly kind: string; readonly request: Promise<Result> },
): Promise<Result> {
  const progress = startProgress({ label: kind, total: undefined, terminal, now });
  let job: Job | undefined;
  try {
    while (await within(request, pollMs) === undefined) {
      const items = await listApi(client, jobApi.listJobs).catch(() => []);
      job = items.findLast((one) => one.kind === kind && one.state === "running") ?? job;
      if (job !== undefined) progress.label(printable(`${job.what}: ${noteOf(job)}`));
    }
    return await request;
  } catch (error) {
    progress.end();
    if (job !== undefined && !hasCode(error, "conflict")) {
      terminal.warn(`job ${job.id} may still be running; check with skyring jobs`);
    }
    throw error;
  } finally {
    progress.end();
  }
}

/** Says how a job has ended. @throws {CliFailure} unless it succeeded */
export function endOf({ terminal }: Command, job: Job): void {
  if (job.state === "done") {
    if (!terminal.quiet) terminal.say(`${job.what}: ${job.note}`);
    return;
  }
  const detail = job.error?.detail ?? `it was ${job.state}`;
  const code = notEnough.has(job.error?.code ?? "") ? exitCodes.notEnough : exitCodes.failed;
  throw new CliFailure(code, printable(detail));
}

/** The verb `lookup`. */
export const lookupVerb: Verb = defineVerb({
  name: "lookup",
  group: "Pool",
  help: "shows which nodes own and store a file or block",
  details: "KEY is a file name or a CID.",
  examples: ["lookup photo.jpg"],
  modes: (mode) => [mode({ operands: "KEY", run: lookup })],
});

async function lookup(command: Command, [key]: [string]): Promise<void> {
  const { client, terminal } = command;
  const answer = await callApi(client, healthApi.lookUpKey, { query: { key } });
  const { slot, owners, content, kind, path } = answer;
  const names = await nodeNames(command);
  const shown = (ids: readonly string[]) => ids.map((id) => names.get(id) ?? id).join(" ");
  const rows = [["slot", String(slot)], ["owners", shown(owners)]];
  const asked = path.map(({ node, ms, answered }) =>
    `${shown([node])} ${answered ? formatDuration(ms) : "no answer"}`
  );
  if (asked.length > 0) rows.push(["path", asked.join(" -> ")]);
  if (content !== null) {
    if (kind === "file") {
      rows.push(["content", content.cid], ["its slot", String(content.slot)]);
      rows.push(["its owners", shown(content.owners)]);
    }
    rows.push(["holders", shown(content.holders)]);
  }
  terminal.table(rows, answer);
}

async function nodeNames({ client }: Command): Promise<Map<string, string>> {
  return new Map((await client.nodes.list()).map(({ id, name }) => [id, name]));
}

/** A job's current step, with its remaining time if that is known. */
function noteOf({ note, state, timeLeftMs }: Job): string {
  const isKnown = state === "running" && timeLeftMs !== null && timeLeftMs >= 1_000;
  return isKnown ? `${note}, ${formatDuration(timeLeftMs)} left` : note;
}

function rowsOf(list: readonly Job[]): string[][] {
  const rows = list.map((job) => {
    const { id, name, state, blocks, bytes, what } = job;
    // A job on files moves no blocks, and its note has the counts.
    const progress = isFileJob(job)
      ? ["-", "-"]
      : [`${blocks.done}/${blocks.total}`, `${formatSize(bytes.done)}/${formatSize(bytes.total)}`];
    return [id, name, state, ...progress, `${what}: ${noteOf(job)}`];
  });
  return [["id", "node", "state", "blocks", "bytes", "what"], ...rows];
}
