// `group`: groups of users, and the folders that they share.

import { sharingApi } from "../../../../shared/api/endpoints/sharing_endpoints.ts";
import type { GroupRow } from "../../../../shared/api/people_answers.ts";
import { grantsText } from "../../../../shared/words/people_words.ts";
import { callApi, listApi, requestFor } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { accountOperand, grantOf } from "./account_operands.ts";

const head = ["group", "members", "folders"];

/** The verb `group`. */
export const groupVerb: Verb = defineVerb({
  name: "group",
  group: "Sharing and access",
  help: "manages groups and their permissions",
  details: "`add` also creates the group. `follow` names the single sign-on provider's " +
    "groups whose members join GROUP.",
  examples: ["group add office anna ben", "group grant office write shared"],
  readOperand: accountOperand,
  modes: (mode) => [
    mode({ selector: "[list]", run: list }),
    mode({ selector: "add", operands: "GROUP [USER...]", run: addMembers }),
    mode({
      selector: "remove",
      operands: "GROUP USER...",
      run: (command, [name, ...remove]) => change(command, { name, json: { remove } }),
    }),
    mode({
      selector: "grant",
      operands: "GROUP read|write|none FOLDER",
      run: (command, [name, ...right]) => change(command, { name, json: grantOf(right) }),
    }),
    mode({
      selector: "follow",
      operands: "GROUP [PROVIDER_GROUP...]",
      run: (command, [name, ...follows]) => change(command, { name, json: { follows } }),
    }),
    mode({ selector: "delete", operands: "GROUP", run: deleteGroup }),
  ],
});

async function groupsOf({ client }: Command): Promise<GroupRow[]> {
  return await listApi(client, sharingApi.listGroups);
}

async function list(command: Command): Promise<void> {
  const items = await groupsOf(command);
  if (items.length === 0) return command.terminal.report("no groups", { items });
  command.terminal.table([head, ...items.map(rowOf)], { items });
}

/** A new group that is typed as `Sales Team` follows exactly that group at the provider. */
async function addMembers(command: Command, [name, ...add]: [string, ...string[]]): Promise<void> {
  const typed = command.args.operands[1]?.trim() ?? name;
  const isDerived = typed.toLowerCase() !== name;
  const known = isDerived && (await groupsOf(command)).find((group) => group.name === name);
  const json = { add, ...isDerived && !known && { follows: [typed] } };
  await change(command, { name, json, creates: true });
  if (!known || known.follows?.some((one) => one.toLowerCase() === typed.toLowerCase())) return;
  command.terminal.remark(
    `${name} does not follow the provider group ${typed}; to map it, use skyring group follow`,
  );
}

async function deleteGroup({ client, terminal }: Command, [name]: [string]): Promise<void> {
  await client.request(...requestFor(sharingApi.removeGroup, { params: { name } }));
  terminal.report(`deleted the group ${name}`, { deleted: name });
}

async function change(
  command: Command,
  { name, json, creates = false }: { name: string; json: object; creates?: boolean },
): Promise<void> {
  // The API would create a group of a mistyped name.
  if (!creates && !(await groupsOf(command)).some((group) => group.name === name)) {
    throw new CliFailure(exitCodes.notFound, `Cannot find group ${name}`);
  }

  const answer = await callApi(command.client, sharingApi.changeGroup, { params: { name }, json });
  command.terminal.table([head, rowOf(answer)], answer);
}

function rowOf({ name, members, grants, follows, isUnreadable }: GroupRow): string[] {
  const source = follows ? ` (follows ${follows.join(", ") || "no provider group"})` : "";
  const state = isUnreadable ? " (unreadable record)" : "";
  return [name + source + state, members.join(", ") || "none", grantsText(grants)];
}
