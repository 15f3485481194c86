// `audit`: who changed users, rights, keys and nodes.

import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import { callApi, listApi } from "../../../../web/client/api_call.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { timeText } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const shownMax = 50;

const auditFlags = { "--all": `shows all entries, not only the newest ${shownMax}` };
type AuditFlags = FlagsOf<typeof auditFlags>;

/** The verb `audit`. */
export const auditVerb: Verb = defineVerb({
  name: "audit",
  group: "Sharing and access",
  help: "shows who changed users, permissions, keys and nodes",
  examples: ["audit", "audit --all --json"],
  flags: auditFlags,
  modes: (mode) => [mode({ flags: ["--all"], run: audit })],
});

async function audit({ client, terminal, args }: Command<AuditFlags>): Promise<void> {
  const page = args.flags.has("all")
    ? { items: await listApi(client, userApi.listAuditEntries), next: null }
    : await callApi(client, userApi.listAuditEntries, { query: { limit: shownMax } });
  const { items } = page;
  if (items.length === 0) return terminal.report("the audit log is empty", { items });
  const rows = items.map((
    { at, by, action, subject, detail },
  ) => [timeText(at), by ?? "admin token", action, subject, detail]);
  terminal.table([["time", "by", "action", "subject", "detail"], ...rows], { items });
  if (page.next !== null) terminal.remark("use --all to show older entries");
}
