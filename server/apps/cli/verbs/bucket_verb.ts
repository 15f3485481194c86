// `bucket`: lists buckets, and shows and changes the settings of one.

import { resolve } from "node:path";
import { bucketApi } from "../../../../shared/api/endpoints/bucket_endpoints.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { settingOptions } from "../../../../shared/files/buckets/bucket_settings.ts";
import { publicWords } from "../../../../shared/files/buckets/public_access.ts";
import { quotaNotice } from "../../../../shared/words/bucket_losses.ts";
import { settingRows, settingsLine } from "../../../../shared/words/bucket_words.ts";
import { callApi, listApi, type ResultOf } from "../../../../web/client/api_call.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import {
  formerAccessOf,
  lastingAttachments,
  withFormerAccessFlag,
} from "../../../command/folder_reports.ts";
import { type Consent, withConsent } from "../../../command/loss_consent.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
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

const settingRules = settingFlags.map(({ usage }) => usage.replace(/ .*/, "") as `--${string}`);

/** The verb `bucket`. */
export const bucketVerb: Verb = defineVerb({
  name: "bucket",
  group: "Sharing and access",
  help: "lists buckets, or shows and changes a bucket's settings",
  details: "To remove a setting, set it to `none`.",
  examples: [
    "bucket media --create --public download",
    "bucket logs --create --expire 30d --trash 1d",
    "bucket backups --lock governance:30d --quota 50GiB",
  ],
  flags: bucketFlags,
  modes: (mode) => [
    mode({ run: list }),
    mode({ operands: "NAME", run: show }),
    mode({
      selector: settingRules.map((flag) => `[${flag}]`).join(" "),
      operands: "NAME",
      flags: ["--force"],
      run: change,
    }),
    mode({
      selector: "--create",
      operands: "NAME",
      flags: ["--force", "--former-access", ...settingRules],
      run: create,
    }),
    mode({ selector: "--delete", operands: "NAME", run: deleteBucket }),
  ],
});

async function show(command: Command, [name]: [string]): Promise<void> {
  print(command, await callApi(command.client, bucketApi.getBucket, { params: paramsOf(name) }));
}

async function change(command: Command<{ force: true }>, [name]: [string]): Promise<void> {
  const [params, json] = [paramsOf(name), changeIn(command)];
  const send = ({ force }: Consent) =>
    callApi(command.client, bucketApi.changeBucket, { params, query: { force }, json });
  const view = await withConsent(command, send);
  print(command, view);
  if ("quota" in json && typeof view.quota === "number") {
    command.terminal.remark(quotaNotice(view.quota));
  }
}

async function create(
  command: Command<Pick<BucketFlags, "force" | "former-access">>,
  [name]: [string],
): Promise<void> {
  const [params, json] = [paramsOf(name), changeIn(command)];
  const send = ({ force }: Consent) => {
    const query = { ...formerAccessOf(command), force };
    return callApi(command.client, bucketApi.putBucket, { params, query, json })
      .catch((error) => Promise.reject(withFormerAccessFlag(error)));
  };
  print(command, await withConsent(command, send));
}

async function deleteBucket(command: Command, [name]: [string]): Promise<void> {
  const { client, terminal } = command;
  const params = paramsOf(name);
  const before = await lastingAttachments(command, `${params.bucket}/`);
  await callApi(client, bucketApi.deleteBucket, { params });
  const after = await lastingAttachments(command, `${params.bucket}/`);
  for (const one of before) {
    terminal.remark(`${after.includes(one) ? "still attached" : "removed"}: ${one}`);
  }
  terminal.report(`deleted bucket ${name}`, { deleted: name });
}

function paramsOf(name: string): { readonly bucket: string } {
  return { bucket: name.replace(/\/$/, "") };
}

function print({ terminal }: Command, view: ResultOf<typeof bucketApi.getBucket>): void {
  terminal.table(
    [["bucket", view.name], ["size", formatSize(view.used)], ...settingRows(view)],
    view,
  );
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
