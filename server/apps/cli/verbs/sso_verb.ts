// `sso`: the login with the team's own accounts, by OpenID Connect.

import { resolve } from "node:path";
import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import type { SsoSetting } from "../../../../shared/api/sso_answers.ts";
import { counted } from "../../../../shared/base/words.ts";
import { callApi, requestFor, type ResultOf } from "../../../../web/client/api_call.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { accountOperand } from "./account_operands.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const ssoFlags = {
  "--client ID": "client ID at the provider",
  "--secret-file FILE": "file containing the client secret",
  "--url URL": "public URL of this pool",
  "--allow-group NAME...": "provider group allowed to log in; repeatable",
  "--admin-group NAME...": "a group whose members are admins; repeatable; '' for none",
  "--everybody": "allows every account at the provider to log in",
  "--passwords on|off": "whether password login is also allowed (default on)",
  "--key-days N": {
    help: "days without single sign-on until a user's keys pause; 0: never (default 30)",
    read: (text: string) => /^\d{1,4}$/.test(text) ? Number(text) : undefined,
    expected: "a number of days",
  },
  "--label TEXT": "provider name on the login button",
  "--groups-claim NAME": "claim that lists groups (default groups)",
  "--scope TEXT": "scopes to request instead of the default ones",
};
type SsoFlags = FlagsOf<typeof ssoFlags>;

/** The verb `sso`. */
export const ssoVerb: Verb = defineVerb({
  name: "sso",
  group: "Sharing and access",
  help: "configures single sign-on (OpenID Connect)",
  details: "The first `set` requires --client, --secret-file, --url, and a group or --everybody." +
    " Later calls with the same issuer change only the given settings.",
  examples: [
    "sso set https://id.example --client skyring --secret-file secret --url https://files.example --allow-group office",
    "sso set https://id.example --passwords off",
  ],
  takesTexts: true,
  flags: ssoFlags,
  readOperand: accountOperand,
  modes: (mode) => [
    mode({
      selector: "[list]",
      run: async (command) => print(command, await callApi(command.client, loginApi.getSso)),
    }),
    mode({
      selector: "set",
      operands: "ISSUER",
      flags: [
        "--client",
        "--secret-file",
        "--url",
        "--allow-group",
        "--admin-group",
        "--everybody",
        "--passwords",
        "--key-days",
        "--label",
        "--groups-claim",
        "--scope",
      ],
      run: set,
    }),
    mode({ selector: "remove", run: remove }),
    mode({ selector: "link", operands: "USER SUBJECT", run: link }),
    mode({ selector: "unlink", operands: "USER", run: unlink }),
  ],
});

async function remove({ client, terminal }: Command): Promise<void> {
  await client.request(...requestFor(loginApi.removeSso));
  const line = "turned off single sign-on; run `user invite` for users without a password";
  terminal.report(line, { removed: true });
}

async function link(
  { client, terminal }: Command,
  [name, subject]: [string, string],
): Promise<void> {
  await client.request(
    ...requestFor(userApi.linkSsoAccount, { params: { name }, json: { subject } }),
  );
  terminal.report(`linked ${name} to ${subject}`, { name, subject });
}

async function unlink({ client, terminal }: Command, [name]: [string]): Promise<void> {
  await client.request(...requestFor(userApi.unlinkSsoAccount, { params: { name } }));
  terminal.report(`${name} is not linked to an account at the provider`, { name, subject: null });
}

async function set(command: Command<SsoFlags>, [issuer]: [string]): Promise<void> {
  const { client, terminal, userFolder, args: { flags } } = command;
  const [file, passwords] = [flags.get("secret-file"), flags.get("passwords")];
  const secret = file === undefined ? undefined : readTextFile(resolve(userFolder, file))?.trim();
  if (file !== undefined && !secret) {
    throw misuse(`Cannot use --secret-file ${file}: it is missing or empty`);
  }
  const groups = (flag: "allow-group" | "admin-group") => flags.get(flag)?.filter(Boolean);
  const namesWho = flags.has("everybody") || flags.has("allow-group");
  const json = {
    issuer,
    secret,
    client: flags.get("client"),
    url: flags.get("url"),
    label: flags.get("label"),
    // Each of the two replaces the other, so that --allow-group also ends an earlier --everybody.
    ...namesWho && { everybody: flags.has("everybody"), allowGroups: groups("allow-group") ?? [] },
    adminGroups: groups("admin-group"),
    groupsClaim: flags.get("groups-claim"),
    scope: flags.get("scope"),
    passwords: passwords === undefined ? undefined : passwords === "on",
    keyDays: flags.get("key-days"),
  };
  const answer = await callApi(client, loginApi.configureSso, { json });
  print(command, answer);
  // The name of a group from LDAP has commas of its own: cn=it,dc=example.
  for (const name of [...groups("allow-group") ?? [], ...groups("admin-group") ?? []]) {
    if (!/^[^=]*,/.test(name)) continue;
    terminal.warn(`${name} is treated as a single group name. For several groups, repeat the flag`);
  }
  const { setting } = answer;
  if (setting !== null) await warnOfUnlinked(command, setting);
  if (flags.has("url")) {
    terminal.remark(
      'Register the redirect address with the provider, then use "Test a login" on the ' +
        "People page.",
    );
  }
}

/** Names the users whom the provider cannot log in. After a change of the issuer, that is all. */
async function warnOfUnlinked(
  { client, terminal }: Command,
  { passwords }: SsoSetting,
): Promise<void> {
  const { items } = await callApi(client, userApi.listUsers);
  const names = items.filter(({ sso }) => sso === undefined).map(({ name }) => name);
  if (names.length === 0) return;
  const result = passwords
    ? "An unlinked user who logs in through the provider gets a second account"
    : "Password login is disabled, so unlinked users cannot log in";
  terminal.warn(`not linked to the provider: ${names.join(", ")}. ${result}; see \`sso link\``);
}

function print({ terminal }: Command, answer: ResultOf<typeof loginApi.getSso>): void {
  const { setting, redirect } = answer;
  if (setting === null) return terminal.report("no single sign-on", answer);
  const { allowGroups, adminGroups, keyDays } = setting;
  terminal.table([
    ["issuer", setting.issuer],
    ["client", setting.client],
    ["redirect address", redirect ?? ""],
    ["button", `Log in with ${setting.label}`],
    [
      "admitted",
      setting.everybody ? "everybody" : [...new Set([...allowGroups, ...adminGroups])].join(", "),
    ],
    ["admins", adminGroups.join(", ") || "as set in this pool"],
    ["groups claim", setting.groupsClaim],
    ["scope", setting.scope || "the default"],
    ["passwords", setting.passwords ? "on" : "off"],
    ["keys pause", keyDays === 0 ? "never" : `${counted(keyDays, "day")} after the last login`],
  ], answer);
}
