// `leave`, `stop`, `forget`, `resize`: orders to nodes. The command shows the progress of a job
// until its end. Ctrl-C stops only the command; `jobs --cancel ID` stops the job.

import * as v from "valibot";
import type { Input } from "../../../../shared/api/endpoint.ts";
import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import {
  durationAdvice,
  formatDuration,
  formatSize,
  parseDuration,
  parseSize,
  sizeAdvice,
} from "../../../../shared/base/units.ts";
import { allFieldsOf } from "../../../../shared/api/fields.ts";
import { planShape } from "../../../../shared/api/job_answers.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import { agreeing, nounFor } from "../../../../shared/base/plurals.ts";
import { listed } from "../../../../shared/base/words.ts";
import { type ApiRequest, callApi, listApi, requestFor } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes, failureOf, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { followErasure } from "./erasure_wait.ts";
import { followJob, showJobDuring } from "./job_verbs.ts";
import {
  forgottenAccessWarning,
  unreadCopiesWarning,
} from "../../../../shared/words/removal_words.ts";
import { downtimeShape } from "../../../../shared/upkeep/admin/drill.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { warningOf } from "../../../../shared/base/consent.ts";
import { requireConsent } from "../../../command/question.ts";
import { describeGain, describeLostCopies } from "../../../../shared/words/plan_words.ts";

const planSchema = allFieldsOf(planShape);

type Plan = v.InferOutput<typeof planSchema>;

const dryRunFlags = { "--dry-run": "shows the plan and changes nothing" };

const handOverFlags = {
  ...dryRunFlags,
  "--force": "accepts too few copies or too little space, as long as no block is lost",
  "--detach": "prints the job's ID without waiting for it",
};
type HandOverFlags = FlagsOf<typeof handOverFlags>;

const yesFlags = {
  "--yes": "confirms that the backups which this node runs will stop; skips no safety check",
};

const leaveFlags = {
  ...handOverFlags,
  ...yesFlags,
  "--erase": "also deletes the node's blocks and databases",
};
type LeaveFlags = FlagsOf<typeof leaveFlags>;

/** The verb `leave`. */
export const leaveVerb: Verb = defineVerb({
  name: "leave",
  group: "Nodes",
  help: "moves a node's blocks to other nodes, then removes the node",
  examples: ["leave --dry-run node-3", "leave node-3"],
  flags: leaveFlags,
  modes: (mode) => [
    mode({
      operands: "NODE",
      flags: ["--dry-run", "--erase", "--force", "--yes", "--detach"],
      run: leave,
    }),
  ],
});

async function leave(command: Command<LeaveFlags>): Promise<void> {
  if (!command.args.flags.has("erase")) {
    return withBackupConsent(
      command,
      (target) => order(command, requestFor(nodeApi.leaveNode, target)),
    );
  }
  const { id: servedBy } = await callApi(command.client, nodeApi.getStatus);
  const follow = (leaveId: string): Promise<void> => followErasure(command, { leaveId, servedBy });
  return withBackupConsent(
    command,
    (target) => order(command, requestFor(nodeApi.eraseNode, target), follow),
  );
}

/** Sends a node's removal, and again with consent if that would end a backup. */
async function withBackupConsent<Result>(
  command: Command<ForgetFlags>,
  send: (target: Input<typeof nodeApi.leaveNode>) => Promise<Result>,
): Promise<Result> {
  const target = targetOf(command);
  try {
    return await send(target);
  } catch (error) {
    const warning = warningOf(error);
    if (warning === undefined) throw error;
    const { message: refusal, problem } = failureOf(error);
    const question = { text: `${warning} Continue?`, refusal, problem };
    await requireConsent(command, { ...question, flag: "yes", exitCode: exitCodes.notEnough });
    if (command.args.flags.has("yes")) command.terminal.warn(warning);
    return await send({ ...target, query: { ...target.query, yes: true } });
  }
}

const stopFlags = { ...dryRunFlags, "--force": "stops the node even if it is the only relay" };
type StopFlags = FlagsOf<typeof stopFlags>;

/** The verb `stop`. */
export const stopVerb: Verb = defineVerb({
  name: "stop",
  group: "Nodes",
  help: "stops a node without removing it",
  examples: ["stop node-3"],
  flags: stopFlags,
  modes: (mode) => [
    mode({
      operands: "NODE",
      flags: ["--dry-run", "--force"],
      run: (command) => order(command, requestFor(nodeApi.stopNode, targetOf(command))),
    }),
  ],
});

const killFlags = {
  ...dryRunFlags,
  "--force": "continues even if reads or writes would then fail",
  "--for TIME": "starts the node again after this time, at most one day",
};
type KillFlags = FlagsOf<typeof killFlags>;

/** The verb `kill`. */
export const killVerb: Verb = defineVerb({
  name: "kill",
  group: "Nodes",
  help: "stops a node as if it had crashed, as a failure drill",
  examples: ["kill --dry-run node-3", "kill --dry-run --for 15m node-3"],
  flags: killFlags,
  modes: (mode) => [
    mode({ operands: "NODE", flags: ["--dry-run", "--force", "--for"], run: kill }),
  ],
});

async function kill(command: Command<KillFlags>): Promise<void> {
  const downtime = command.args.flags.get("for");
  if (downtime !== undefined) return await killFor(command, downtime);
  await order(command, requestFor(nodeApi.killNode, targetOf(command)));
  if (command.args.flags.has("dry-run")) return;
  command.terminal.remark(
    "Watch the repair with `skyring health` on another node. To start the node again, restart " +
      "its command, service or container, or run `skyring cluster start` in a cluster.",
  );
}

/** The verb `resize`. */
export const resizeVerb: Verb = defineVerb({
  name: "resize",
  group: "Nodes",
  help: "changes a node's storage capacity",
  examples: ["resize node-3 50GiB"],
  flags: handOverFlags,
  modes: (mode) => [
    mode({ operands: "NODE SIZE", flags: ["--dry-run", "--force", "--detach"], run: resize }),
  ],
});

async function resize(command: Command<HandOverFlags>, [, text]: [string, string]): Promise<void> {
  const bytes = parseSize(text);
  if (bytes === undefined || bytes < 1) {
    throw misuse(`Cannot use size ${text}: ${sizeAdvice(text)}, at least 1 MiB`);
  }
  const request = requestFor(nodeApi.resizeNode, { ...targetOf(command), json: { bytes } });
  await order(command, request).catch((error) => {
    if (!hasCode(error, "full")) throw error;
    // The usual advice frees space in the pool, which does not make this node's disk larger.
    const { exitCode, problem } = failureOf(error);
    throw new CliFailure(exitCode, error.message, { problem, cause: error });
  });
  const { args: { flags }, terminal } = command;
  if (flags.has("dry-run") || flags.has("detach")) return;
  const warning = await placementWarning(command).catch((error) =>
    `The node was resized, but its effect on the copies is unknown: ${failureOf(error).message}. ` +
    "Run `skyring health`."
  );
  if (warning !== undefined) terminal.warn(warning);
}

/** The pool's warning that its capacities put too many copies or shards on one machine, if any. */
async function placementWarning({ client }: Command): Promise<string | undefined> {
  const members = await listApi(client, nodeApi.listNodes);
  // If all nodes are in one zone, no capacity would separate the copies.
  if (new Set(members.map(({ zone }) => zone)).size < 2) return undefined;
  const health = await callApi(client, healthApi.getHealth);
  const warning = health.problems
    .find(({ code }) => code === "single_zone" || code === "zone_breaks_code");
  return warning && `${warning.message} ${warning.action}`;
}

const forgetFlags = {
  "--dry-run": "lists the files that would be lost, and changes nothing",
  "--force": "continues even if files, versions or trash would be lost, or there is no quorum",
  ...yesFlags,
};
type ForgetFlags = FlagsOf<typeof forgetFlags>;

/** The verb `forget`. */
export const forgetVerb: Verb = defineVerb({
  name: "forget",
  group: "Nodes",
  help: "removes a permanently lost node",
  details: "Its credentials stay valid, so use `revoke` if someone else may have its disk.",
  examples: ["forget --dry-run node-3"],
  flags: forgetFlags,
  modes: (mode) => [
    mode({ operands: "NODE", flags: ["--dry-run", "--force", "--yes"], run: forget }),
  ],
});

async function forget(command: Command<ForgetFlags>): Promise<void> {
  const { client, terminal } = command;
  const answer = await withBackupConsent(
    command,
    (target) =>
      showJobDuring(command, {
        kind: "forget",
        request: callApi(client, nodeApi.forgetNode, target),
      }),
  ).catch((error) => {
    const { message, problem } = failureOf(error);
    const isLost = typeof (problem?.["blocksLost"] ?? problem?.["historiesLost"]) === "number";
    if (!isLost && typeof problem?.["filesUnknown"] !== "number") throw error;
    const advice = isLost
      ? ". --dry-run lists the files, and --force accepts their loss"
      : "; use --force to continue without this check";
    throw new CliFailure(exitCodes.notEnough, `${message}${advice}`, { problem });
  });
  const { done, forced, mayBeLost: lost } = answer;
  const node = command.args.operands[0] ?? "";
  const needsForce = forced || !lost.complete ||
    lost.blocksLost + lost.filesUnknown + lost.historiesLost > 0;
  if (done) terminal.say(`${node} is forgotten${forced ? " by force" : ""}`);
  else terminal.say(`${node} would be forgotten${needsForce ? ", but only with --force" : ""}`);
  const checked = `${lost.blocksChecked}${lost.complete ? "" : " and more"}`;
  terminal.table([
    ["blocks that no node has", `${lost.blocksLost} of ${checked}`],
    ["affected files", String(lost.filesLost)],
    ...lost.files.map((name) => ["", name]),
    ...lost.filesUnknown
      ? [[
        `files with blocks that only ${listed(lost.silent, "or")} may have`,
        String(lost.filesUnknown),
      ]]
      : [],
    ...lost.historiesLost
      ? [["files that may lose earlier versions or trash", String(lost.historiesLost)]]
      : [],
    ...lost.histories.map((name) => ["", name]),
    ["ring slots that may lose recent metadata changes", `${lost.slotsUndecided} of ${lost.slots}`],
    ...backupRows(answer),
  ], answer);
  terminal.say(unreadCopiesWarning);
  if (lost.waitsFor.length > 0) {
    const count = lost.waitsFor.length;
    const them = agreeing(count, "it");
    terminal.say(
      `some files cannot be changed while ${listed(lost.waitsFor)} ${agreeing(count, "is")} ` +
        `offline: start ${them}, or forget ${them} too`,
    );
  }
  terminal.say(forgottenAccessWarning(node));
  if (lost.complete) return;
  const text = "The node did not check all files, so more may be affected";
  if (!command.args.flags.has("force")) throw new CliFailure(exitCodes.notEnough, text);
  terminal.warn(text);
}

async function killFor(command: Command<KillFlags>, time: string): Promise<void> {
  const downtimeMs = parseDuration(time);
  if (downtimeMs === undefined) throw misuse(`Cannot use --for: ${durationAdvice(time)}`);
  const [issue] = v.safeParse(downtimeShape, downtimeMs).issues ?? [];
  if (issue !== undefined) throw misuse(`Cannot use --for: it ${issue.message}`);
  const json = { downtimeMs };
  await order(command, requestFor(nodeApi.drillNode, { ...targetOf(command), json }));
  if (command.args.flags.has("dry-run")) return;
  command.terminal.remark(
    `It starts again in ${formatDuration(downtimeMs)}. Watch the pool with \`skyring health\`.`,
  );
}

async function order(
  command: Command,
  request: ApiRequest,
  follow = (job: string): Promise<void> => followJob(command, job),
): Promise<void> {
  const { client, terminal, args } = command;
  const answer = await client.json(...request).catch((error) => {
    throw withForceAdvice(error);
  });
  const plan = v.safeParse(planSchema, answer["plan"]);
  if (plan.success) return terminal.table(rowsOf(plan.output), answer);
  const { job } = answer;
  if (typeof job === "string" && !args.texts.has("detach")) return await follow(job);
  const [_method, path] = request;
  const outcome = /\/(kill|drill)(\?|$)/.test(path)
    ? "is being killed, as if it had crashed"
    : "stops";
  terminal.say(typeof job === "string" ? job : `${args.operands[0]} ${outcome}`);
  terminal.give(answer);
}

/** The refusal of an unsafe operation has exit code 4 and says how to continue anyway. */
function withForceAdvice(error: unknown): unknown {
  if (warningOf(error) !== undefined) return error;
  const { message, problem } = failureOf(error);
  if (problem?.["needs"] === "confirmation") {
    return new CliFailure(exitCodes.notEnough, `${message}; --force continues anyway`, { problem });
  }
  const plan = v.safeParse(planSchema, problem);
  if (!plan.success) return error;
  const { lost, keptBytes, action } = plan.output;
  const isTooSmall = action === "capacity" && problem?.["needed"] === keptBytes;
  const fewer = plan.output.codeNeed === undefined ? "copies" : "shards";
  const advice = lost > 0 || isTooSmall ? "" : `; --force continues with fewer ${fewer}`;
  return new CliFailure(exitCodes.notEnough, `${message}${advice}`, { problem });
}

function rowsOf(plan: Plan): string[][] {
  // Scripts read these numbers, so they have no thousands separators.
  const blocks = (count: number): string => `${count} ${nounFor(count, "block")}`;
  const rows = [
    ["held here", `${blocks(plan.held)}, ${formatSize(plan.heldBytes)}`],
    ["will move", `${blocks(plan.blocks)}, ${formatSize(plan.bytes)}`],
    ["with too few copies afterwards", blocks(plan.below)],
    ["without any copy afterwards", blocks(plan.lost)],
    ["free space on the others", formatSize(plan.freeBytes)],
    ["nodes afterwards", String(plan.remaining)],
  ];
  if (plan.action === "capacity") rows.push(["stays here", formatSize(plan.keptBytes)]);
  if (plan.roomBytes !== undefined && plan.roomAfterBytes !== undefined) {
    const [now, then] = [formatSize(plan.roomBytes), formatSize(plan.roomAfterBytes)];
    rows.push(["free space for files", `${now} now, ${then} afterwards`]);
  }
  if (plan.lost === 0 && plan.remaining < (plan.codeShards ?? 0)) {
    const shards = `${plan.remaining} of ${plan.codeShards}`;
    rows.push(["shards afterwards", `${shards}, and a read needs ${plan.codeNeed}: add a node`]);
  }
  const [copies, gain] = [describeLostCopies(plan), describeGain(plan)];
  if (copies !== undefined) rows.push(["copies afterwards", copies]);
  if (gain !== undefined) rows.push(["will fetch", gain]);
  rows.push(...backupRows(plan));
  if (plan.estimated) rows.push(["accuracy", "estimated, since an exact count takes too long"]);
  if (plan.refusal !== undefined) rows.push(["it would be refused", plan.refusal]);
  return rows;
}

function backupRows({ endsBackups = [] }: Pick<Plan, "endsBackups">): string[][] {
  return endsBackups.map((target) => ["backup without a node afterwards", target]);
}

/** The node that a command names, and its switches. */
function targetOf(
  { args: { flags, operands: [id = ""] } }: Command<StopFlags>,
): Input<typeof nodeApi.stopNode> {
  return { params: { id }, query: { "dry-run": flags.has("dry-run"), force: flags.has("force") } };
}
