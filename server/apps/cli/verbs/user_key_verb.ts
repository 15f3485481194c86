// `key`: the access keys of a user. One key serves S3, WebDAV, the API and `login`.

import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import { durationAdvice, parseDuration } from "../../../../shared/base/units.ts";
import { linesToPaste, placeToShow } from "../../../../shared/words/access_lines.ts";
import { keyRightsText, limitsOfChoice, pausedText } from "../../../../shared/words/key_words.ts";
import { callApi, listApi, requestFor } from "../../../../web/client/api_call.ts";
import { keyOwner, namingEndedKeys, remarkOnExpiry } from "./key_reports.ts";
import { grantsOfUserKey } from "../../../../shared/access/people/key_grants.ts";
import { isNever, timeAfter } from "../../../../shared/base/times.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { timeText } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { permanentLinkLines } from "./permanent_links.ts";

const userKeyFlags = {
  "--user NAME": "key owner, for admins (default: you)",
  "--read": "makes it read-only",
  "--append-only": "the key cannot overwrite or delete files",
  "--allow ACTIONS:PREFIX...": "additional grant, as in `access`; repeatable",
  "--folder FOLDER": "limits the key to a folder, or to buckets such as 'logs-*'",
  "--expires TIME": "the key expires after this time (default: never)",
};
type UserKeyFlags = FlagsOf<typeof userKeyFlags>;

/** The verb `key`. */
export const userKeyVerb: Verb = defineVerb({
  name: "key",
  group: "Sharing and access",
  help: "manages a user's keys for S3, WebDAV, the API and login",
  examples: ["key create laptop", "key create backup --user anna --folder anna/restic"],
  takesTexts: true,
  flags: userKeyFlags,
  modes: (mode) => [
    mode({ selector: "[list]", flags: ["--user"], run: list }),
    mode({
      selector: "create",
      operands: "LABEL",
      flags: ["--user", "--read | --append-only", "--allow", "--folder", "--expires"],
      run: create,
    }),
    mode({ selector: "revoke", operands: "ID", flags: ["--user"], run: revoke }),
  ],
});

/** @param id the key that is meant, if it exists already */
async function ownerOf(command: Command<{ user: string }>, id?: string): Promise<string> {
  const { client, args } = command;
  const name = args.flags.get("user") ?? (id ? await keyOwner(command, id) : undefined) ??
    (await callApi(client, loginApi.getCaller)).name;
  if (name === undefined && id !== undefined) {
    const text = `Cannot find key ${id}: no user has it; for an access key, use access --revoke`;
    throw new CliFailure(exitCodes.notFound, text);
  }
  if (name === undefined) {
    throw misuse("The admin token does not belong to a user: specify the key owner with --user");
  }
  return name;
}

async function list(command: Command<{ user: string }>): Promise<void> {
  const { client, terminal } = command;
  const name = await ownerOf(command);
  const items = await listApi(client, userApi.listUserKeys, { params: { name } });
  if (items.length === 0) return terminal.report("no keys", { items });
  const rows = items.map((key) => [
    key.id,
    key.state ? `${key.label} (${key.state})` : key.label,
    keyRightsText(grantsOfUserKey(key)) + pausedText(key),
    ...[key.usedAt, key.expires].map((at) => at === null || isNever(at) ? "never" : timeText(at)),
    key.madeWith ?? key.madeBy ?? "",
  ]);
  terminal.table([["id", "label", "access", "last used", "expires", "revoked with"], ...rows], {
    items,
  });
}

async function create(
  command: Command<UserKeyFlags>,
  [label]: [string],
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const [time, folder] = [flags.get("expires"), flags.get("folder")];
  const ms = time === undefined ? undefined : parseDuration(time);
  if (time !== undefined && !ms) {
    throw misuse(
      `Cannot use --expires ${time}: ${durationAdvice(time)}. For no expiry, omit the flag`,
    );
  }
  const name = await ownerOf(command);
  const [level] = flags.among(["read", "append-only"]);
  const places = folder === undefined ? [] : [folder];
  const limits = limitsOfChoice({ level, places, allowed: flags.get("allow")?.join("\n") ?? "" });
  const json = { label, ...limits, expires: ms && timeAfter(await client.now(), ms) };
  const made = await callApi(client, userApi.createUserKey, { params: { name }, json });
  remarkOnExpiry(terminal, { asked: json.expires, got: made.expires });
  const key = { endpoint: client.url, id: made.id, secret: made.secret };
  terminal.table(Object.entries(key), { ...made, ...key });
  const lines = linesToPaste({ ...key, bucket: placeToShow(grantsOfUserKey(made)) ?? name });
  const uses = "The secret is also the token for login and the API, and the password for WebDAV.";
  for (const line of ["", uses, "", ...lines]) terminal.say(line);
}

async function revoke(command: Command<{ user: string }>, [id]: [string]): Promise<void> {
  const user = await ownerOf(command, id);
  const end = () =>
    command.client.request(...requestFor(userApi.revokeUserKey, { params: { name: user, id } }));
  const published = await permanentLinkLines(command, user);
  await namingEndedKeys(command, { user, key: id, end });
  command.terminal.report(`revoked ${id} and the links that were created with it`, { revoked: id });
  published.forEach(command.terminal.warn);
}
