// `address`: shows or sets the address at which people reach the pool.

import { addressAnswer } from "../../../../shared/api/address_answers.ts";
import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { allFieldsOf } from "../../../../shared/api/fields.ts";
import { readShape } from "../../../../web/client/answer_shape.ts";
import { requestFor } from "../../../../web/client/api_call.ts";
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
  const response = given === undefined && !unsets
    ? client.json(...requestFor(settingApi.getAddress))
    : client.json(...requestFor(settingApi.setAddress, { json: { address: given ?? null } }));
  const status = readShape(allFieldsOf(addressAnswer), await response);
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
