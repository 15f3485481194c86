// `records`: lists the internal records that a node cannot read, and resets them.

import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";

/** The subcommand `records`, which lists and resets unreadable internal records. */
export const recordsVerb: Verb = {
  group: "Pool",
  usage: "records [reset ID]",
  help: "lists unreadable or damaged records, or resets one",
  details: "The list says what each reset would change.",
  examples: ["records"],
  operands: [0, 2],
  run: records,
};

async function records(command: Command): Promise<void> {
  const { client, terminal, args: { operands: [action, id] } } = command;
  if (action === undefined) return await list(command);
  if (action !== "reset" || id === undefined) {
    throw misuse(`Cannot run records: usage is ${recordsVerb.usage}`);
  }
  const row = await callApi(client, backupApi.resetUnreadableRecord, { params: { id } });
  terminal.report(`reset the record of ${row.subject}. ${row.effect}`, row);
}

async function list({ client, terminal }: Command): Promise<void> {
  const { items } = await callApi(client, backupApi.listUnreadableRecords);
  if (items.length === 0) return terminal.report("all internal records are readable", { items });
  const lines = items.flatMap(({ id, subject, fields, effect, obstacle }, index) => [
    ...index === 0 ? [] : [""],
    `${subject}: cannot read ${fields.join(", ") || "any field"}`,
    obstacle === null ? `  skyring records reset ${id}` : `  Cannot reset it: ${obstacle}.`,
    `  ${effect}`,
  ]);
  for (const line of lines) terminal.say(line);
  terminal.give({ items });
}
