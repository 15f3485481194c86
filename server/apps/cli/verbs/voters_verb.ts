// `voters`: shows and changes how many nodes vote on each name, and so how many may fail while
// writes go on. A change shows its plan, and waits until the new voters have read their names.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { votersRemarks, writingRows } from "../../../../shared/words/policy_words.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { tableLines } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const pollMs = 300;

const votersFlags = {
  "--dry-run": "shows the plan and changes nothing",
  "--detach": "does not wait for the new voters to synchronize",
};
type VotersFlags = FlagsOf<typeof votersFlags>;

/** The verb `voters`. */
export const votersVerb: Verb = defineVerb({
  name: "voters",
  group: "Pool",
  help: "shows or sets the number of voters for each write",
  details: "Each file name has three or five voters, and a change needs a quorum. Five voters " +
    "require five nodes and tolerate any two being offline. Setting either number also " +
    "spreads voters across zones, regardless of zone capacity.",
  examples: ["voters", "voters 5 --dry-run", "voters 5"],
  flags: votersFlags,
  modes: (mode) => [
    mode({ run: show }),
    mode({
      operands: "3|5",
      flags: ["--dry-run", "--detach"],
      run: (command, [count]) => change(command, count === "3" ? 3 : 5),
    }),
  ],
});

async function show(command: Command): Promise<void> {
  const state = await stateOf(command);
  command.terminal.table(writingRows([state.writing]), state);
  for (const remark of votersRemarks(state)) command.terminal.say(`${remark}.`);
}

async function stateOf({ client }: Command) {
  return await callApi(client, settingApi.getVoters);
}

async function change(command: Command<VotersFlags>, count: 3 | 5): Promise<void> {
  const { client, terminal, signal, args: { flags } } = command;
  const isDry = flags.has("dry-run");
  const { plan } = await callApi(client, settingApi.setVoters, {
    query: { "dry-run": isDry },
    json: { count },
  });
  if (isDry || !terminal.quiet) {
    const heads = isDry ? ["", "now", "afterwards"] : ["", "before", "now"];
    const rows = [heads, ...writingRows([plan.before, plan.after])];
    for (const line of tableLines(rows)) terminal.say(line);
  }
  for (const note of plan.notes) terminal.remark(`${note}.`);
  if (isDry || flags.has("detach")) return terminal.give({ plan });
  for (;;) {
    const state = await stateOf(command);
    if (state.waitsFor.length > 0 || state.writing.voters !== count) {
      const why = votersRemarks(state).join(". ") ||
        "Another command has changed the number of voters in the meantime";
      throw new CliFailure(exitCodes.notEnough, why);
    }
    if (state.pending.length === 0) {
      return terminal.report(`each name has ${count} voters`, { plan });
    }
    await waitFor(pollMs, signal);
    signal.throwIfAborted();
  }
}
