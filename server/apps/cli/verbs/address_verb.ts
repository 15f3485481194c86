// `address`: shows or sets the address at which people reach the pool.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";
import { adviceRows } from "./health_verb.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const addressFlags = { "--unset": "removes the URL" };
type AddressFlags = FlagsOf<typeof addressFlags>;

/** The verb `address`. */
export const addressVerb: Verb<typeof addressFlags> = {
  group: "Pool",
  usage: "address [URL | NAME.local | --unset]",
  help: "shows or sets the pool's address for links",
  details: "NAME.local replaces the pool's mDNS name, so links with the old name stop working.",
  examples: ["address", "address https://files.example.org"],
  operands: [0, 1],
  flags: addressFlags,
  run: address,
};

async function address({ args, client, terminal }: Command<AddressFlags>): Promise<void> {
  const [given, unsets] = [args.operands[0], args.flags.has("unset")];
  if (given !== undefined && unsets) throw misuse("Cannot use --unset with an address");
  const status = given === undefined && !unsets
    ? await callApi(client, settingApi.getAddress)
    : await callApi(client, settingApi.setAddress, { json: { address: given ?? null } });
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
