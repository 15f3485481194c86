// `heal`: makes missing copies now. With --read, all nodes first read their blocks back.

import * as v from "valibot";
import { jobApi } from "../../../../shared/api/endpoints/job_endpoints.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { healProgressShape, healReportShape } from "../../../../shared/api/job_answers.ts";
import { formatDuration } from "../../../../shared/base/units.ts";
import { callApi, requestFor } from "../../../../web/client/api_call.ts";
import type { Job } from "../../../../web/client/jobs.ts";
import { CliFailure, type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { awaitHealth, exitCodeOf, healthRows, readHealth } from "./health_verb.ts";
import { showJob } from "./job_verbs.ts";
import { startProgress } from "../../../command/progress.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

type Report = Shaped<typeof healReportShape>;

const healLine = v.variant("kind", [healProgressShape, healReportShape]);
/** The count of copies follows the last repair within this time. */
const countMsMax = 10_000;

const healFlags = { "--read": "first verifies every block and record, and replaces corrupt ones" };
type HealFlags = FlagsOf<typeof healFlags>;

/** The verb `heal`. */
export const healVerb: Verb = defineVerb({
  name: "heal",
  group: "Pool",
  help: "repairs missing copies",
  examples: ["heal", "heal --read"],
  flags: healFlags,
  modes: (mode) => [mode({ flags: ["--read"], run: heal })],
});

/**
 * The exit code is 1 when a block is lost, when the health report has a fault, or when not all
 * blocks could be read. @throws {CliFailure}
 */
async function heal(command: Command<HealFlags>): Promise<ExitCode> {
  const before = await readHealth(command);
  if (before.problems.some(({ code }) => code === "no_quorum")) {
    // A node without a majority moves no block, so a healing would wait for as long as that lasts.
    const rows = [["heal", "not possible without a majority"], ...healthRows(before)];
    command.terminal.table(rows, { health: before });
    return exitCodes.failed;
  }
  const read = command.args.flags.has("read") ? await readAll(command) : undefined;
  const report = await repair(command);
  const isPassing = (code: string) => ["counting", "copies_missing"].includes(code);
  const health = await awaitHealth(command, { isPassing, withinMs: countMsMax });
  const { blocksShort } = health;
  command.terminal.table([
    ...read === undefined
      ? unreadRows(report, await command.client.now())
      : [["full check", read.note]],
    ["nodes checked", `${report.nodesChecked}, ${report.nodesDead} offline`],
    // The job has replaced what it found, so nothing is left to restore after it.
    ...read === undefined ? [["blocks restored", String(report.blocksRestored)]] : [],
    ...lostRows(report),
    ["blocks with too few copies", String(blocksShort ?? "not known yet")],
    ...healthRows(health),
  ], { ...report, blocksShort, health, ...(read === undefined ? {} : { job: read }) });
  const hasFailed = report.blocksLost > 0 || (read !== undefined && read.state !== "done");
  // Scripts heal between the steps of an upgrade.
  const problems = health.problems.filter(({ code }) => code !== "version_differs");
  return hasFailed ? exitCodes.failed : exitCodeOf({ ...health, problems });
}

async function readAll(command: Command): Promise<Job> {
  const { id } = await callApi(command.client, jobApi.verifyBlocks);
  const ended = await showJob(command, id);
  if (ended.state !== "cancelled") return ended;
  throw new CliFailure(exitCodes.failed, "Cannot read all blocks: the job was cancelled");
}

async function repair({ client, terminal, now }: Command): Promise<Report> {
  const response = await client.request(...requestFor(jobApi.heal));
  const progress = startProgress({ label: "heals", total: undefined, terminal, now });
  try {
    for await (const text of linesOf(response)) {
      const line = v.parse(healLine, JSON.parse(text));
      if (line.kind === "report") return line;
      progress.label(
        `${line.nodesDone} of ${line.nodes} nodes checked, ${line.blocksWanted} blocks ` +
          `missing, ${line.blocksRestored} restored`,
      );
    }
  } finally {
    progress.end();
  }
  throw new CliFailure(exitCodes.failed, "Cannot heal: the response ended before the report");
}

/** What a healing without --read does not know. */
function unreadRows({ lastCheckAt }: Report, now: number): string[][] {
  const ago = (at: number) => `finished ${formatDuration(Math.max(1_000, now - at))} ago`;
  const last = lastCheckAt === null ? "none yet on some nodes" : ago(lastCheckAt);
  return [
    ["not checked", "whether stored blocks are damaged; `skyring heal --read` reads them"],
    ["last full check", last],
  ];
}

function lostRows(report: Report): string[][] {
  const { blocksLost, nodesDead, filesLost, files, complete } = report;
  const atLeast = complete ? "" : "at least ";
  const title = nodesDead > 0 ? "blocks with no online copy" : "blocks lost permanently";
  const blocks = [title, `${atLeast}${blocksLost}`];
  if (blocksLost === 0) return [blocks];
  const more = filesLost - files.length;
  const onlyPast = filesLost === 0 && complete
    ? "; the blocks belong only to earlier versions and deleted files"
    : "";
  return [
    blocks,
    ["affected files", `${atLeast}${filesLost}${onlyPast}`],
    ...files.map((name) => ["", name]),
    ...more > 0 ? [["", `and ${more} more`]] : [],
  ];
}

async function* linesOf(response: Response): AsyncGenerator<string> {
  let rest = "";
  const decoder = new TextDecoder();
  for await (const bytes of response.body ?? []) {
    const parts = (rest + decoder.decode(bytes, { stream: true })).split("\n");
    rest = parts.pop() ?? "";
    yield* parts.filter((part) => part !== "");
  }
  if (rest !== "") yield rest;
}
