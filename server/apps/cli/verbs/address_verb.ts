// `address`: shows or sets the address at which people reach the pool.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { adviceRows } from "./health_verb.ts";

const addressFlags = { "--unset": "removes the URL" };

/** The verb `address`. */
export const addressVerb: Verb = defineVerb({
  name: "address",
  group: "Pool",
  help: "shows or sets the pool's address for links",
  details: "NAME.local replaces the pool's mDNS name, so links with the old name stop working.",
  examples: ["address", "address https://files.example.org"],
  flags: addressFlags,
  modes: (mode) => [
    mode({ operands: "[URL|NAME.local]", run: (command, [given]) => address(command, given) }),
    mode({ selector: "--unset", run: (command) => address(command, null) }),
  ],
});

/** Shows the address, after setting it if one is given. `null` removes it. */
async function address(
  { client, terminal }: Command,
  given: string | null | undefined,
): Promise<void> {
  const status = given === undefined
    ? await callApi(client, settingApi.getAddress)
    : await callApi(client, settingApi.setAddress, { json: { address: given } });
  const { customUrl, lanUrl, answering, standby, advice } = status;
  const rows = [
    ["address", customUrl ?? lanUrl ?? "none; links use the address of a node or gateway"],
    ["mDNS name", (customUrl && lanUrl) ?? ""],
    ["answered by", answering.join(", ")],
    ["standby", standby.join(", ")],
    ...adviceRows(advice),
  ];
  terminal.table(rows.filter(([, value]) => value !== ""), status);
}
