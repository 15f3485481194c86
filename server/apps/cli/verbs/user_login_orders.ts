// The subcommands of `user` that manage logins: passwords, second factors, suspension and policy.

import { renderUnicodeCompact } from "uqr";
import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { attachmentLine, isRight } from "../../../../shared/jobs/folders/attachment.ts";
import { parseDuration } from "../../../../shared/base/units.ts";
import {
  idleMinutesRange,
  secondFactorRules,
} from "../../../../shared/access/people/login_policy.ts";
import { loginPolicyText } from "../../../../shared/words/people_words.ts";
import { callApi, requestFor, type ResultOf } from "../../../../web/client/api_call.ts";
import { misuse } from "../../../command/cli_failure.ts";
import { type Command, sharedLinkIn } from "../../../command/command.ts";
import { accessToHome } from "../../../command/folder_reports.ts";
import { askNewPassword } from "../base/new_password.ts";
import { askHidden } from "../../../command/secrets.ts";
import type { UserFlags } from "./user_flags.ts";
import { tryEach } from "../../../command/each_operand.ts";
import { permanentLinkLines } from "./permanent_links.ts";

/** Prints a link with which a user chooses a password. */
export async function invite(
  command: Command<Pick<UserFlags, "revoke-sessions" | "revoke-keys">>,
  [name]: [string],
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const [revokeSessions, revokeKeys] = [flags.has("revoke-sessions"), flags.has("revoke-keys")];
  const { hasPassword, sso } = await callApi(client, userApi.getUser, { params: { name } });
  // Read this first, since the reset may revoke the caller's own key.
  const attached = revokeSessions && revokeKeys ? await accessToHome(command, name) : [];
  const published = revokeKeys ? await permanentLinkLines(command, name) : [];
  const json = { revokeSessions, revokeKeys };
  const answer = revokeSessions || revokeKeys
    ? await callApi(client, userApi.resetPassword, { params: { name }, json })
    : await callApi(client, userApi.inviteUser, { params: { name } });
  const link = sharedLinkIn(answer, command);
  terminal.say(link);
  terminal.give({ ...answer, link });
  if (revokeKeys) terminal.remark(`revoked the keys of ${name}`);
  if (revokeSessions) terminal.remark(`revoked the password and sessions of ${name}`);
  else if (hasPassword) {
    terminal.remark(
      "the old password works until the link is used; if someone else knows it, run the command " +
        "again with --revoke-sessions --revoke-keys",
    );
  }
  published.forEach(terminal.warn);
  if (answer.revokedLinks === undefined) return;
  terminal.remark(`revoked ${counted(answer.revokedLinks, "link")} of ${name}`);
  if (sso) terminal.remark(`unlinked the single sign-on account of ${name}`);
  for (const item of attached.filter(({ folder }) => folder !== "").filter(isRight)) {
    terminal.remark(`still shared: ${attachmentLine(item)}`);
  }
}

/** Suspends or reinstates a user. */
export async function setSuspended(
  command: Command,
  name: string,
  suspended: boolean,
): Promise<void> {
  const published = suspended ? await permanentLinkLines(command, name) : [];
  const user = await callApi(command.client, userApi.changeUser, {
    params: { name },
    json: { suspended },
  });
  const others = user["role"] === "admin" ? ", including keys that they created for others" : "";
  const line = suspended
    ? `suspended ${name}; their login, links and keys no longer work${others}`
    : `reinstated ${name}; their login, links and keys work again`;
  command.terminal.report(line, user);
  published.forEach(command.terminal.warn);
}

/** Ends the sessions of these users, or of all. */
export async function logOut(
  command: Command,
  users: readonly string[] | "all",
): Promise<void> {
  const { client, terminal } = command;
  const [all, names] = users === "all" ? [true, []] : [false, users];
  if (all) await client.request(...requestFor(userApi.logOutEveryone, { query: { all: true } }));
  const failure = await tryEach(command, {
    operands: names,
    words: ["log out", "logged out", "users"],
    attempt: (name) => client.request(...requestFor(userApi.logOutUser, { params: { name } })),
  });
  if (failure) throw failure;
  terminal.report(`logged out ${all ? "all users" : names.join(", ")}`, { all, names });
}

/** Removes another user's second factor. */
export async function resetFactor(command: Command, [name]: [string]): Promise<void> {
  await command.client.request(...requestFor(userApi.resetSecondFactor, { params: { name } }));
  command.terminal.report(`removed the second factor of ${name}, and logged them out`, { name });
}

/** Changes the caller's password. */
export async function changeOwnPassword(
  command: Command<Pick<UserFlags, "revoke-keys">>,
): Promise<void> {
  const old = askCurrentPassword();
  const revokeKeys = command.args.flags.has("revoke-keys") || undefined;
  const password = askNewPassword("New password");
  const json = { old, password, revokeKeys };
  await withCode((code) =>
    command.client.request(...requestFor(loginApi.changePassword, { json: { ...json, code } }))
  );
  const line = `changed your password${revokeKeys ? ", and revoked your keys" : ""}`;
  command.terminal.report(line, { changed: true });
}

/** Turns the caller's second factor on or off, or renews its recovery codes. */
export async function changeOwnFactor(
  command: Command,
  [word]: ["on" | "off" | "codes"],
): Promise<void> {
  const { client, terminal } = command;
  const password = askCurrentPassword();
  if (word === "off") {
    await withCode((code) =>
      client.request(...requestFor(loginApi.disableSecondFactor, { json: { password, code } }))
    );
    return terminal.report("turned off your second factor", { isEnabled: false });
  }
  const asked = (code: string | undefined) => ({ json: { password, code } });
  const answer = word === "on"
    ? await setUpApp(
      command,
      await withCode((code) => callApi(client, loginApi.beginSecondFactor, asked(code))),
    )
    : await withCode((code) => callApi(client, loginApi.renewRecoveryCodes, asked(code)));
  const { recoveryCodes } = answer;
  terminal.report("your second factor is on. Save these recovery codes; each works once:", answer);
  for (const code of recoveryCodes) terminal.say(code);
}

async function setUpApp(
  { client, terminal }: Command,
  setup: ResultOf<typeof loginApi.beginSecondFactor>,
): Promise<ResultOf<typeof loginApi.enableSecondFactor>> {
  const { challenge, secret, uri = "" } = setup;
  // Draw the QR code with half-block characters, so that it fits in 80 columns. Force white on
  // black, since a light terminal theme would invert it.
  const picture = renderUnicodeCompact(uri, { border: 2 }).replace(/.+/g, "\x1b[97;40m$&\x1b[0m");
  terminal.complain(
    `${picture}\nScan this with an authenticator app, or enter the key ${secret}\n`,
  );
  for (;;) {
    const code = askHidden("Code from the new app: ");
    try {
      return await callApi(client, loginApi.enableSecondFactor, { json: { challenge, code } });
    } catch (error) {
      if (code === "" || !hasReason(error, "wrong_code")) throw error;
      terminal.warn("the code is wrong; try again");
    }
  }
}

/** Shows the rules for all logins, after any change that the flags ask for. */
export async function showOrSetPolicy(
  { client, terminal, args: { flags } }: Command<Pick<UserFlags, "second-factor" | "idle">>,
): Promise<void> {
  const [word, idle] = [flags.get("second-factor"), flags.get("idle")];
  const secondFactor = secondFactorRules.find((rule) => rule === word);
  if (secondFactor !== word) {
    throw misuse("Expected --second-factor optional, admins or all");
  }
  const json = { secondFactor, idleMinutes: idle === undefined ? undefined : parseIdle(idle) };
  const answer = (secondFactor ?? idle) === undefined
    ? await callApi(client, loginApi.getLoginPolicy)
    : await callApi(client, loginApi.changeLoginPolicy, { json });
  terminal.report(loginPolicyText(answer), answer);
}

function parseIdle(text: string): number | null {
  if (text === "none") return null;
  const minutes = Math.round((parseDuration(text) ?? 0) / 60_000);
  if (minutes >= idleMinutesRange.min && minutes <= idleMinutesRange.max) return minutes;
  throw misuse(`Cannot use --idle ${text}: expected none, or a duration from 5min to 7d`);
}

function askCurrentPassword(): string {
  if (!Deno.stdin.isTerminal()) throw misuse("Cannot ask for a password without a terminal");
  return askHidden("Current password: ");
}

/** Sends a request. If the node requires a second-factor code, prompts for one and retries. */
async function withCode<Result>(send: (code?: string) => Promise<Result>): Promise<Result> {
  try {
    return await send();
  } catch (error) {
    if (!hasReason(error, "code_required")) throw error;
    return await send(askHidden("Code from your app, or a recovery code: "));
  }
}

function hasReason(error: unknown, reason: string): boolean {
  return hasCode(error, "forbidden") && error.data["reason"] === reason;
}
