// `cluster`: lists and changes the processes of `deno task cluster` through its gateway.

import * as v from "valibot";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { assert } from "../../../../shared/base/assert.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { endedBackupsWarning } from "../../../../shared/words/removal_words.ts";
import { readShape } from "../../../../web/client/answer_shape.ts";
import { processShape } from "../../../../shared/api/cluster_answers.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { requireConsent } from "../../../command/question.ts";
import { shellWord } from "../../../../shared/base/shell.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const root = "/api/cluster/nodes";

const clusterFlags = { "--force": "removes a node even if it runs a backup, or has a last copy" };
type ClusterFlags = FlagsOf<typeof clusterFlags>;

/** The verb `cluster`. */
export const clusterVerb: Verb = defineVerb({
  name: "cluster",
  group: "Nodes",
  help: "lists or controls the nodes of a test pool",
  examples: ["cluster list", "cluster pause node-2"],
  flags: clusterFlags,
  modes: (mode) => [
    mode({ selector: "[list]", run: list }),
    mode({
      selector: "add",
      run: async (command) => tell(command, await command.client.json("POST", root)),
    }),
    mode({
      operands: "start|stop|kill|pause|resume NAME",
      run: async (command, [action, name]) =>
        tell(command, await command.client.json("POST", `${pathOf(name)}/${action}`)),
    }),
    mode({ selector: "remove", operands: "NAME", flags: ["--force"], run: remove }),
  ],
});

function pathOf(name: string): string {
  return `${root}/${encodeURIComponent(name)}`;
}

async function remove(command: Command<ClusterFlags>, [name]: [string]): Promise<void> {
  const { client, terminal } = command;
  await requireCopiesElsewhere(command, name);
  await (await client.request("DELETE", pathOf(name))).body?.cancel();
  terminal.say(`${name} removed`);
  terminal.give({ name, state: "removed" });
}

/** Asks before stopping a node that runs a backup, or has a last copy. @throws {CliFailure} */
async function requireCopiesElsewhere(command: Command<ClusterFlags>, name: string): Promise<void> {
  if (command.args.flags.has("force")) return;
  // Without a process that runs, the others miss nothing more than now.
  const process = (await processes(command)).items.find((one) => one.name === name);
  if (process?.state !== "running") return;
  const what = await missedWithout(command, name);
  if (what === undefined) return;
  await requireConsent(command, {
    text: `${what}. Remove ${name}?`,
    flag: "force",
    refusal: `Cannot remove ${name}: ${what}; run skyring leave ${shellWord(name)} instead`,
    exitCode: exitCodes.notEnough,
  });
}

/** What the pool would miss without a node, in words; undefined: nothing. */
async function missedWithout({ client }: Command, name: string): Promise<string | undefined> {
  const asked = { params: { id: name }, query: { "dry-run": true } };
  try {
    const answer = await callApi(client, nodeApi.leaveNode, asked);
    assert("plan" in answer, "a dry run must return its plan");
    const { lost, codeNeed, endsBackups = [] } = answer.plan;
    if (lost === 0) return endsBackups.length > 0 ? endedBackupsWarning(endsBackups) : undefined;
    if (codeNeed !== undefined) {
      return "too few shards would be left, so files would become unreadable";
    }
    return `the node has the only copy of ${
      counted(lost, "block")
    }, so files would become unreadable`;
  } catch (error) {
    if (!(error instanceof SkyringError)) throw error;
    if (error.code === "not_found") return undefined; // it never joined
    return `the safety check failed (${error.message}), so files might become unreadable`;
  }
}

async function processes({ client }: Command) {
  return readShape(v.object({ items: v.array(processShape) }), await client.json("GET", root));
}

async function list(command: Command): Promise<void> {
  const { terminal } = command;
  const answer = await processes(command);
  const { items } = answer;
  const rows = [["name", "state", "pid", "starts", "address", "line port"]];
  for (const { name, state, pid, starts, http, linePort } of items) {
    rows.push([name, state, pid === null ? "-" : `${pid}`, `${starts}`, http, `${linePort}`]);
  }
  terminal.table(rows, answer);
}

function tell({ terminal }: Command, answer: Record<string, unknown>): void {
  const { name, state } = readShape(processShape, answer);
  terminal.say(`${name} ${state}`);
  terminal.give(answer);
}
