// `health`, and the health report for the other verbs that give a verdict: `status`, `doctor` and
// `heal`.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { healthAnswer } from "../../../../shared/api/health_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { formWords } from "../../../../shared/upkeep/policies/form.ts";
import { isFault } from "../../../../shared/upkeep/health/problem.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { describeScrubPeriods } from "../../../../shared/upkeep/health/schedule_problems.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

/** A health report of any release. */
export type Health = Shaped<typeof healthAnswer>;

const askEveryMs = 300;

const healthFlags = {
  "--accept": "dismisses the warnings about the pool's layout and about removed nodes",
  "--unaccept": "undoes --accept",
};
type HealthFlags = FlagsOf<typeof healthFlags>;

/** The verb `health`. */
export const healthVerb: Verb = defineVerb({
  name: "health",
  group: "Pool",
  help: "lists the pool's problems and suggests fixes",
  examples: ["health", "health --json", "health --accept"],
  flags: healthFlags,
  modes: (mode) => [mode({ flags: ["--accept | --unaccept"], run: health })],
});

async function health(command: Command<HealthFlags>): Promise<ExitCode> {
  const { args: { flags }, terminal } = command;
  const isChange = flags.has("accept") || flags.has("unaccept");
  const report = isChange ? await accept(command, flags.has("accept")) : await readHealth(command);
  const { free, copies, need, limitedBy } = report.room;
  const limit = limitedBy === null ? "" : `; ${limitedBy} limits it`;
  const rows = [
    ...healthRows(report),
    ...report.accepted.map(({ message }) => ["accepted", message]),
    ...adviceRows(report.advice),
    ...report.scrubs ? [["scrub", describeScrubPeriods(report.scrubs)]] : [],
    ["space", `${formatSize(free)} free with ${formWords({ need, replicas: copies })}${limit}`],
  ];
  terminal.table(rows, report);
  return isChange ? exitCodes.done : exitCodeOf(report);
}

async function accept({ client }: Command, isOn: boolean): Promise<Health> {
  const endpoint = isOn ? healthApi.dismissWarnings : healthApi.showWarnings;
  return await callApi(client, endpoint);
}

/** The verdict and each problem with its advice, as rows of two columns. */
export function healthRows({ status, summary, problems }: Health): string[][] {
  if (problems.length === 0) return [["health", `ok: ${summary}`]];
  return [
    ["health", status],
    ...problems.flatMap((
      { code, message, action },
    ) => [["problem", `${message} (${code})`], ["", `-> ${action}`]]),
  ];
}

/** Each recommendation, as rows of two columns. */
export function adviceRows(advice: Health["advice"] = []): string[][] {
  return advice.flatMap(({ message, action }) => [["advice", message], ["", `-> ${action}`]]);
}

/** The exit code of a verb that judges the pool. */
export function exitCodeOf({ problems }: Health): ExitCode {
  return problems.some(isFault) ? exitCodes.failed : exitCodes.done;
}

/** The health of the pool. @throws {SkyringError} as the client */
export async function readHealth({ client }: Pick<Command, "client">): Promise<Health> {
  return await callApi(client, healthApi.getHealth);
}

/** The health once it is no longer `isPassing`, or after `withinMs`. @throws as readHealth() */
export async function awaitHealth(
  command: Command,
  { isPassing, withinMs }: { isPassing: (code: string) => boolean; withinMs: number },
): Promise<Health> {
  const deadline = command.now() + withinMs;
  for (;;) {
    const report = await readHealth(command);
    const passes = report.problems.some(({ code }) => isPassing(code));
    if (!passes || command.now() >= deadline) return report;
    await waitFor(askEveryMs, command.signal);
    command.signal.throwIfAborted();
  }
}
