// `bucket`: lists buckets, and shows and changes the settings of one.

import { resolve } from "node:path";
import { bucketApi } from "../../../../shared/api/endpoints/bucket_endpoints.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { settingOptions } from "../../../../shared/files/buckets/bucket_settings.ts";
import { publicWords } from "../../../../shared/files/buckets/public_access.ts";
import { quotaNotice } from "../../../../shared/words/bucket_losses.ts";
import { settingRows, settingsLine } from "../../../../shared/words/bucket_words.ts";
import { callApi, listApi } from "../../../../web/client/api_call.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import {
  formerAccessOf,
  lastingAttachments,
  withFormerAccessFlag,
} from "../../../command/folder_reports.ts";
import { type Consent, withConsent } from "../../../command/loss_consent.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const settingFlags = settingOptions.map(({ flag }) => flag);

const bucketFlags = {
  "--create": "creates the bucket",
  "--delete": "deletes an empty bucket, with its settings, permissions and links, and pauses " +
    "its access keys",
  "--force": "confirms a quota or a period that would delete existing data",
  "--former-access keep|end":
    "keeps or revokes the keys of a deleted bucket that had the same name",
  // changeIn() converts these, because a value can name a file in the user's folder.
  ...Object.fromEntries(
    settingFlags.map(({ usage, help }) => [usage, { help, read: String, expected: usage }]),
  ),
};
type BucketFlags = FlagsOf<typeof bucketFlags>;

/** The verb `bucket`. */
export const bucketVerb: Verb<typeof bucketFlags> = {
  group: "Sharing and access",
  usage: "bucket [NAME] [--create | --delete] [--force] " +
    settingFlags.map(({ usage }) => `[${usage}]`).join(" "),
  help: "lists buckets, or shows and changes a bucket's settings",
  details: "To remove a setting, set it to `none`.",
  examples: [
    "bucket media --create --public download",
    "bucket logs --create --expire 30d --trash 1d",
    "bucket backups --lock governance:30d --quota 50GiB",
  ],
  operands: [0, 1],
  flags: bucketFlags,
  run: bucket,
};

async function bucket(command: Command<BucketFlags>): Promise<void> {
  const { client, terminal, args: { flags, operands: [name] } } = command;
  const change = changeIn(command);
  const isChange = Object.keys(change).length > 0 || flags.has("create");
  if (name === undefined) {
    if (isChange || flags.has("delete")) throw misuse("Cannot change a bucket: specify its name");
    return await list(command);
  }
  const params = { bucket: name.replace(/\/$/, "") };
  if (flags.has("delete")) {
    if (isChange) throw misuse("Cannot use --delete together with flags that change settings");
    const before = await lastingAttachments(command, `${name.replace(/\/$/, "")}/`);
    await callApi(client, bucketApi.deleteBucket, { params });
    const after = await lastingAttachments(command, `${name.replace(/\/$/, "")}/`);
    for (const one of before) {
      terminal.remark(`${after.includes(one) ? "still attached" : "removed"}: ${one}`);
    }
    return terminal.report(`deleted bucket ${name}`, { deleted: name });
  }
  const endpoint = flags.has("create") ? bucketApi.putBucket : bucketApi.changeBucket;
  const send = ({ force }: Consent) => {
    const query = { ...formerAccessOf(command), force };
    return callApi(client, endpoint, { params, query, json: change })
      .catch((error) => Promise.reject(withFormerAccessFlag(error)));
  };
  const view = isChange
    ? await withConsent(command, send)
    : await callApi(client, bucketApi.getBucket, { params });
  terminal.table(
    [["bucket", view.name], ["size", formatSize(view.used)], ...settingRows(view)],
    view,
  );
  if ("quota" in change && !flags.has("create") && typeof view.quota === "number") {
    terminal.remark(quotaNotice(view.quota));
  }
}

async function list({ client, terminal }: Command): Promise<void> {
  const items = await listApi(client, bucketApi.listBuckets);
  terminal.table(items.map((one) => [one.name, publicWords[one.public], settingsLine(one)]), {
    items,
  });
}

/** The request's body for the flags that change settings. */
function changeIn({ args: { texts }, userFolder }: Command): Record<string, unknown> {
  const change: Record<string, unknown> = {};
  for (const { field, flag: { usage, read } } of settingOptions) {
    const name = usage.slice("--".length, usage.indexOf(" "));
    const text = texts.get(name);
    if (text === undefined) continue;
    const reading = read(text, (path) => readTextFile(resolve(userFolder, path)));
    if ("advice" in reading) throw misuse(`Cannot use --${name} ${text}: ${reading.advice}`);
    change[field] = reading.value;
  }
  return change;
}
