// `access`: makes, lists and revokes keys for programs that speak S3, and prints what to paste.

import { asGrant, checkedGrants } from "../../../../shared/access/people/key_grants.ts";
import { resolve } from "node:path";
import { accessKeyApi } from "../../../../shared/api/endpoints/access_key_endpoints.ts";
import { durationAdvice, parseDuration } from "../../../../shared/base/units.ts";
import { linesToPaste, placeToShow } from "../../../../shared/words/access_lines.ts";
import {
  grantsOfAccessChoice,
  keyRightsText,
  pausedText,
} from "../../../../shared/words/key_words.ts";
import { callApi, listApi } from "../../../../web/client/api_call.ts";
import { remarkOnExpiry } from "./key_reports.ts";
import { isNever, timeAfter } from "../../../../shared/base/times.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { importKeys } from "../../../transfer/import/import_keys.ts";
import { timeText } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { tryEach } from "../../../command/each_operand.ts";

const accessFlags = {
  "--read": "allows list and read",
  "--append-only": "allows list, read and create, but not overwrite or delete",
  "--write": "allows reading, writing and deleting (the default with a BUCKET)",
  "--admin": "also allows changing bucket settings (the default without a BUCKET)",
  "--allow ACTIONS:PREFIX...": "additional grant: list, read, create, replace, delete; repeatable",
  "--label TEXT": "description of the key, shown by --list",
  "--expires TIME": "the key expires after this time (default: never)",
  "--list": "lists the access keys",
  "--revoke ID...": "revokes access keys",
  "--id ID": "custom access key ID",
  "--secret-file FILE": "file containing that key's secret",
  "--import FILE.zip": "imports keys from the output of `mc admin cluster iam export`",
  "--root NAME": "also imports the service accounts of this MinIO root user",
};
type CreateFlags = Omit<FlagsOf<typeof accessFlags>, "list" | "revoke" | "import" | "root">;

/** The verb `access`. */
export const accessVerb: Verb = defineVerb({
  name: "access",
  group: "Sharing and access",
  help: "creates an access key for S3 clients (restic, rclone, aws)",
  details: "BUCKET may also be a prefix such as media/uploads/, or a pattern such as 'logs-*'. " +
    "Without BUCKET, the key covers all buckets, unless --allow is its only permission.",
  examples: [
    "access backups",
    "access --append-only backups --allow delete:backups/restic/locks/",
    "access --read --expires 30d photos",
    "access --id app --secret-file app.secret media uploads",
  ],
  flags: accessFlags,
  modes: (mode) => [
    mode({
      operands: "[BUCKET...]",
      flags: [
        "--read | --append-only | --write | --admin",
        "--allow",
        "--label",
        "--expires",
        "--id --secret-file",
      ],
      run: create,
    }),
    mode({ selector: "--list", run: list }),
    mode({ selector: "--revoke", operands: "[ID...]", run: revoke }),
    mode({
      selector: "--import",
      flags: ["--root"],
      run: (command) => importKeys(command, command.args.flags.required("import")),
    }),
  ],
});

async function create(command: Command<CreateFlags>, operands: string[]): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const [bucket = null, ...others] = operands;
  const [asked] = flags.among(["read", "append-only", "write", "admin"]);
  const allowed = flags.get("allow")?.join("\n") ?? "";
  const grants = grantsOfAccessChoice({ level: asked, places: operands, allowed });
  // Append-only access is always expressed by grants.
  const level = asked === "append-only" ? undefined : asked;
  const reach = grants ? { grants, rights: asked === "admin" ? "admin" : "write" } as const : {
    bucket,
    ...(others.length > 0 && { buckets: others }),
    rights: level ?? (bucket === null ? "admin" : "write"),
  } as const;
  const expires = await expiryOf(command, flags.get("expires"));
  const json = { ...reach, ...chosenKey(command), label: flags.get("label"), expires };
  const made = await callApi(client, accessKeyApi.createAccessKey, { json });
  remarkOnExpiry(terminal, { asked: expires, got: made.expires });
  const key = { endpoint: client.url, id: made.id, secret: made.secret };
  if (flags.has("id")) {
    return terminal.report(`stored the key ${key.id}`, { ...key, secret: undefined });
  }
  terminal.table(Object.entries(key), key);
  for (
    const line of [
      "",
      ...linesToPaste({
        ...key,
        bucket: grants ? placeToShow(checkedGrants(grants).map(asGrant)) : bucket,
      }),
    ]
  ) terminal.say(line);
}

function chosenKey(
  { args: { flags }, userFolder }: Command<CreateFlags>,
): { id?: string; secret?: string } {
  if (!flags.has("id")) return {};
  const [id, file] = [flags.required("id"), flags.required("secret-file")];
  const secret = readTextFile(resolve(userFolder, file));
  if (secret === undefined) throw misuse(`Cannot use --secret-file ${file}: no such file`);
  return { id, secret: secret.trim() };
}

/** Tries every key, so that one mistyped ID does not leave the others active. */
async function revoke(
  command: Command<{ revoke: readonly string[] }>,
  more: string[],
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const operands = [...new Set([...flags.required("revoke"), ...more])];
  const items: { revoked: string }[] = [];
  const failure = await tryEach(command, {
    operands,
    words: ["revoke", "revoked", "keys"],
    async attempt(id) {
      await callApi(client, accessKeyApi.revokeAccessKey, { params: { id } });
      items.push({ revoked: id });
      if (!terminal.quiet) terminal.say(`revoked ${id}`);
    },
  });
  if (failure) throw failure;
  terminal.give(operands.length === 1 ? items[0] : { items });
}

async function list({ client, terminal }: Command): Promise<void> {
  const keys = await listApi(client, accessKeyApi.listAccessKeys);
  const rows = keys.map(({ id, bucket, rights, admin, expires, grants, ...more }) => [
    id,
    admin ? "admin" : grants ? "limited" : rights,
    (grants ? keyRightsText(grants.map(asGrant)) : bucket ?? "all buckets") + pausedText(more),
    expires === null || isNever(expires) ? "no expiry" : `until ${timeText(expires).slice(0, 10)}`,
    more.usedAt === undefined ? "never used" : `used ${timeText(more.usedAt).slice(0, 10)}`,
    [more.label, more.madeBy && `made by ${more.madeBy}`, more.state].filter(Boolean).join(", "),
  ]);
  terminal.table(rows, { items: keys });
}

async function expiryOf({ client }: Command, text: string | undefined): Promise<number | null> {
  if (text === undefined) return null;
  const ms = parseDuration(text);
  if (ms !== undefined && ms > 0) return timeAfter(await client.now(), ms);
  throw misuse(
    `Cannot use --expires ${text}: ${durationAdvice(text)}. For no expiry, omit the flag`,
  );
}
