// `user`: creates, shows, changes and removes users, and changes one's own password.

import { sharingApi } from "../../../../shared/api/endpoints/sharing_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import type { UserRemoval } from "../../../../shared/api/people_answers.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { readQuota } from "../../../../shared/files/buckets/quota_values.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import {
  failedLoginsText,
  grantsText,
  keysPauseText,
  loginText,
  secondFactorText,
  usedText,
} from "../../../../shared/words/people_words.ts";
import { attachmentLine } from "../../../../shared/jobs/folders/attachment.ts";
import { quotaNotice } from "../../../../shared/words/bucket_losses.ts";
import { callApi, listApi, requestFor, type ResultOf } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import { type Command, sharedLinkIn } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import {
  accessToHome,
  formerAccessOf,
  lastingAttachments,
  withFormerAccessFlag,
} from "../../../command/folder_reports.ts";
import type { NamesIn } from "../../../command/flag_rules.ts";
import { namingEndedKeys } from "./key_reports.ts";
import { type Consent, withConsent } from "../../../command/loss_consent.ts";
import { newPassword } from "../base/new_password.ts";
import { accountOperand, grantOf } from "./account_operands.ts";
import {
  changeOwnFactor,
  changeOwnPassword,
  invite,
  logOut,
  resetFactor,
  setSuspended,
  showOrSetPolicy,
} from "./user_login_orders.ts";
import { type UserFlags, userFlags } from "./user_flags.ts";
import { permanentLinkLines } from "./permanent_links.ts";

const accountFlags = ["--name", "--quota", "--force", "--password | --password-file"] as const;
type AccountFlag = NamesIn<typeof accountFlags[number]>;
type RemoveFlags = Pick<UserFlags, "keep-folder" | "heir" | "trash-folder">;

/** The verb `user`. */
export const userVerb: Verb = defineVerb({
  name: "user",
  group: "Sharing and access",
  help: "manages user accounts and their home folders",
  details: "Without a password, `add` prints an invitation link. `invite` prints a new link, " +
    "which can also reset a password. `suspend` disables a user's login, keys and links until " +
    "`reinstate`. `password` and `second-factor` change your own login; `codes` replaces your " +
    "recovery codes. `policy` shows or changes the rules for all logins. `sharing` " +
    "sets whether members can share their own folders.",
  examples: [
    "user add anna --quota 50GB",
    "user grant anna read reports",
    "user set anna --role admin",
    "user invite anna --revoke-sessions --revoke-keys",
    "user policy --second-factor admins --idle 1h",
    "user remove anna --keep-folder --heir ben",
  ],
  flags: userFlags,
  readOperand: accountOperand,
  modes: (mode) => [
    mode({ selector: "[list]", run: list }),
    mode({
      selector: "add",
      operands: "NAME",
      flags: ["--admin", ...accountFlags, "--take-folder", "--former-access"],
      run: add,
    }),
    mode({ selector: "show", operands: "NAME", run: show }),
    mode({
      selector: "set",
      operands: "NAME",
      flags: ["--role", ...accountFlags, "--seed", "--second-factor", "--revoke-keys"],
      run: set,
    }),
    mode({ selector: "grant", operands: "NAME read|write|none FOLDER", run: grant }),
    mode({
      selector: "remove",
      operands: "NAME",
      flags: ["[--keep-folder] [--heir] | --trash-folder"],
      run: remove,
    }),
    mode({
      selector: "invite",
      operands: "NAME",
      flags: ["--revoke-sessions", "--revoke-keys"],
      run: invite,
    }),
    mode({
      operands: "suspend|reinstate NAME",
      run: (command, [action, name]) => setSuspended(command, name, action === "suspend"),
    }),
    mode({ selector: "logout", operands: "NAME...", run: logOut }),
    mode({ selector: "logout --all", run: (command) => logOut(command, "all") }),
    mode({ selector: "password", flags: ["--revoke-keys"], run: changeOwnPassword }),
    mode({ selector: "second-factor", operands: "on|off|codes", run: changeOwnFactor }),
    mode({ selector: "reset-second-factor", operands: "NAME", run: resetFactor }),
    mode({ selector: "policy", flags: ["--second-factor", "--idle"], run: showOrSetPolicy }),
    mode({ selector: "sharing", operands: "on|off", run: switchSharing }),
  ],
});

async function list({ client, terminal }: Command): Promise<void> {
  const items = await listApi(client, userApi.listUsers);
  if (items.length === 0) return terminal.report("no users", { items });
  const rows = items.map((
    user,
  ) => [user.name, user.role, usedText(user), loginText(user), user.groups.join(", ")]);
  terminal.table([["name", "role", "used", "login", "groups"], ...rows], { items });
}

async function add(
  command: Command<Pick<UserFlags, AccountFlag | "admin" | "take-folder" | "former-access">>,
  [name]: [string],
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const quota = quotaOf(command);
  const password = newPassword(command, `Password for ${name}`);
  const role = flags.has("admin") ? "admin" : "member";
  const json = {
    name,
    role,
    password,
    displayName: flags.get("name"),
    takesFolder: flags.has("take-folder"),
    ...formerAccessOf(command),
    ...quota,
  } as const;
  const send = ({ force }: Consent) =>
    callApi(client, userApi.createUser, { query: { force }, json });
  const user = await withConsent(command, send).catch((error) => {
    if (error?.data?.folder === undefined) throw withFormerAccessFlag(error);
    throw new CliFailure(exitCodes.failed, `${error.message} with --take-folder`);
  });
  for (const item of await accessToHome(command, name)) {
    if (item.folder === "") terminal.remark(`also applies to ${name}/: ${attachmentLine(item)}`);
  }
  const created = `created ${name}, with the folder ${name}/`;
  if (password !== undefined) return terminal.report(created, user);
  const invited = await undefinedIf(
    "conflict",
    callApi(client, userApi.inviteUser, { params: { name } }),
  );
  if (invited === undefined) {
    return terminal.report(
      `${created}. Password login is disabled: link the user to the provider with \`sso link\``,
      user,
    );
  }
  const link = sharedLinkIn(invited, command);
  terminal.report(`${created}. Send ${name} this link to choose a password:`, { ...user, link });
  terminal.say(link);
}

async function show(command: Command, [name]: [string]): Promise<void> {
  await print(command, await callApi(command.client, userApi.getUser, { params: { name } }));
}

async function set(
  command: Command<
    Pick<UserFlags, AccountFlag | "role" | "seed" | "second-factor" | "revoke-keys">
  >,
  [name]: [string],
): Promise<void> {
  const { client, args: { flags } } = command;
  const [role, seed, factor] = [flags.get("role"), flags.get("seed"), flags.get("second-factor")];
  if (![undefined, "required", "optional"].includes(factor)) {
    throw misuse("Expected --second-factor required or optional");
  }
  const password = newPassword(command, `Password for ${name}`);
  const [displayName, maySeed] = [flags.get("name"), seed ? seed === "yes" : undefined];
  const json = {
    role,
    password,
    displayName,
    maySeed,
    ...quotaOf(command),
    requiresSecondFactor: factor ? factor === "required" : undefined,
    revokeKeys: flags.has("revoke-keys") || undefined,
  };
  if (Object.values(json).every((value) => value === undefined)) {
    throw misuse(
      "Nothing to change: give --name, --role, --quota, --seed, --second-factor or --password",
    );
  }
  const send = ({ force }: Consent) =>
    callApi(client, userApi.changeUser, { params: { name }, query: { force }, json });
  const change = async () => print(command, await withConsent(command, send));
  await (role === "member"
    ? namingEndedKeys(command, { user: name, isDemotion: true, end: change })
    : change());
  if (typeof json.quota === "number") command.terminal.remark(quotaNotice(json.quota));
}

async function grant(
  command: Command,
  [name, ...right]: [string, "read" | "write" | "none", string],
): Promise<void> {
  await print(
    command,
    await callApi(command.client, userApi.changeUser, { params: { name }, json: grantOf(right) }),
  );
}

async function remove(command: Command<RemoveFlags>, [name]: [string]): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const heir = flags.get("heir");
  const folder = await fateOfFolder(command, name);
  const before = folder === "trash" ? await lastingAttachments(command, `${name}/`, name) : [];
  // An interrupted removal can be repeated after the user is gone.
  const user = await undefinedIf(
    "not_found",
    callApi(client, userApi.getUser, { params: { name } }),
  );
  const removal = { params: { name }, query: { folder, heir: heir || undefined } };
  const end = () => client.request(...requestFor(userApi.removeUser, removal));
  await namingEndedKeys(command, { user: name, end });
  const fate = folder === "trash" ? "is in the trash" : heir ? `now belongs to ${heir}` : "stays";
  const line = `removed ${name} with their keys and links; ${name}/ ${fate}`;
  const attached = await lastingAttachments(command, `${name}/`);
  terminal.report(line, { removed: name, folder, heir });
  for (const one of user?.inherited ?? []) {
    terminal.remark(
      `${one}, which ${name} had inherited, ${heir ? fate : "stays without an owner"}`,
    );
  }
  const ended = before.filter((one) => !attached.includes(one));
  for (const one of ended) terminal.remark(`removed: ${one}`);
  for (const one of attached) terminal.remark(`still attached: ${one}`);
  (await permanentLinkLines(command, name)).forEach(terminal.warn);
}

async function fateOfFolder(
  { client, terminal, signal, args: { flags } }: Command<RemoveFlags>,
  name: string,
): Promise<UserRemoval["folder"]> {
  const [keeps, trashes] = [
    flags.has("keep-folder") || flags.has("heir"),
    flags.has("trash-folder"),
  ];
  if (keeps || trashes) return keeps ? "keep" : "trash";
  const { used } = await callApi(client, userApi.getUser, { params: { name } });
  const question = `${name}/ contains ${formatSize(used)}. Keep it, or move it to the trash? `;
  const answer = (await terminal.ask(`${question}[keep/trash] `, signal))?.trim().toLowerCase();
  if (answer === "keep" || answer === "trash") return answer;
  throw misuse(`Choose what happens to the folder ${name}/: add --keep-folder or --trash-folder`);
}

async function switchSharing(
  { client, terminal }: Command,
  [word]: ["on" | "off"],
): Promise<void> {
  const json = { isOn: word === "on" };
  await client.request(...requestFor(sharingApi.setSharing, { json }));
  const line = json.isOn
    ? "members may share from their own folders"
    : "members can no longer share; existing shares are kept";
  terminal.report(line, json);
}

function quotaOf({ args: { flags } }: Command<{ quota: string }>): { quota?: number | null } {
  const text = flags.get("quota");
  if (text === undefined) return {};
  const quota = readQuota(text);
  if ("advice" in quota) throw misuse(`Cannot use --quota ${text}: ${quota.advice}`);
  return { quota: quota.value };
}

async function print(
  { client, terminal }: Command,
  user: ResultOf<typeof userApi.getUser>,
): Promise<void> {
  terminal.table([
    ["name", user.displayName ? `${user.name} (${user.displayName})` : user.name],
    ["role", user.role + (user.maySeed ? ", may seed" : "")],
    ["login", [loginText(user), failedLoginsText(user)].filter(Boolean).join("; ")],
    ["second factor", secondFactorText(user)],
    ...user.sso
      ? [[
        "subject",
        [user.sso.subject, keysPauseText(user, await client.now())].filter(Boolean).join(". "),
      ]]
      : [],
    ["used", usedText(user)],
    ["folders", grantsText(user.grants)],
    ["groups", user.groups.join(", ") || "none"],
  ], user);
}
