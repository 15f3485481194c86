// `records`: lists the internal records that a node cannot read, and resets them.

import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";

/** The subcommand `records`, which lists and resets unreadable internal records. */
export const recordsVerb: Verb = defineVerb({
  name: "records",
  group: "Pool",
  help: "lists unreadable or damaged records, or resets one",
  details: "The list says what each reset would change.",
  examples: ["records"],
  modes: (mode) => [mode({ run: list }), mode({ selector: "reset", operands: "ID", run: reset })],
});

async function reset({ client, terminal }: Command, [id]: [string]): Promise<void> {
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
