// `access`: makes, lists and revokes keys for programs that speak S3, and prints what to paste.

import * as v from "valibot";
import { durationAdvice, parseDuration } from "../../../shared/base/units.ts";
import { readShape } from "../../../web/client/answer_shape.ts";
import { linesToPaste } from "../../../web/pages/access_lines.ts";
import { accessKeyAnswer, accessKeyListAnswer } from "../../../shared/api/access_answers.ts";
import { fieldsOf } from "../../../shared/api/fields.ts";
import { misuse } from "./cli_failure.ts";
import type { Command, Verb } from "./command.ts";
import { timeText } from "./terminal.ts";

const keyList = v.array(
  fieldsOf(accessKeyListAnswer.entries.items.item, ["id", "bucket", "rights", "expires"]),
);

/** The verb `access`. */
export const accessVerb: Verb = {
  usage: "access [--read] [--expires TIME] [BUCKET] | access --list | access --revoke ID",
  help: "makes a key for S3 programs (restic, rclone, aws), with lines to paste",
  examples: ["access backups", "access --read --expires 30d photos"],
  operands: [0, 1],
  flags: { read: "switch", expires: "value", list: "switch", revoke: "value" },
  run: access,
};

/** Runs `access [BUCKET]`, `access --list` and `access --revoke ID`. @throws {CliFailure} */
async function access(command: Command): Promise<void> {
  const { client, terminal, args: { flags, operands } } = command;
  const revoked = flags.get("revoke");
  if (revoked !== undefined) {
    await client.json("DELETE", `/api/access/${encodeURIComponent(revoked)}`);
    return terminal.report(`revoked ${revoked}`, { revoked });
  }
  if (flags.has("list")) return await list(command);
  const [bucket = null] = operands;
  const rights = flags.has("read") ? "read" : "write";
  const wish = { bucket, rights, expires: expiryOf(flags.get("expires")) };
  const made = await client.json("POST", "/api/access", { json: wish });
  const key = {
    endpoint: client.url,
    ...readShape(fieldsOf(accessKeyAnswer, ["id", "secret"]), made),
  };
  terminal.table(Object.entries(key), key);
  for (const line of ["", ...linesToPaste({ ...key, bucket })]) terminal.say(line);
}

async function list({ client, terminal }: Command): Promise<void> {
  const keys = readShape(keyList, await client.items("/api/access"));
  const rows = keys.map(({ id, bucket, rights, expires }) => [
    id,
    rights,
    bucket ?? "all buckets",
    expires === null ? "for ever" : `until ${timeText(expires).slice(0, 10)}`,
  ]);
  terminal.table(rows, { items: keys });
}

function expiryOf(text: string | undefined): number | null {
  if (text === undefined) return null;
  const ms = parseDuration(text);
  if (ms !== undefined && ms > 0) return Date.now() + ms;
  throw misuse(`Cannot use --expires ${text}: ${durationAdvice(text)}`);
}
