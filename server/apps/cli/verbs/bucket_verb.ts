// `bucket`: lists buckets, and shows and changes the settings of one.

import { resolve } from "node:path";
import * as v from "valibot";
import {
  bucketAnswer,
  type BucketChange,
  bucketListAnswer,
} from "../../../../shared/api/bucket_answers.ts";
import { formatSize, parseDuration } from "../../../../shared/base/units.ts";
import { readQuota } from "../../../../shared/files/buckets/quota_values.ts";
import { dayMs } from "../../../../shared/files/buckets/lifecycle.ts";
import { publicLevels } from "../../../../shared/files/buckets/policy.ts";
import { readShape } from "../../../../web/client/answer_shape.ts";
import { quotaNotice } from "../../../../shared/words/bucket_losses.ts";
import { publicWords, settingRows, settingsLine } from "../../../../shared/words/bucket_words.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import {
  formerAccessOf,
  lastingAttachments,
  withFormerAccessFlag,
} from "../../../command/folder_reports.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";

/** What each flag changes. */
const changes: Readonly<Record<string, (text: string, command: Command) => BucketChange>> = {
  "public": (text) => ({ public: oneOf("public", { text, choices: publicLevels }) }),
  "policy": (text, { userFolder }) => {
    const policy = readTextFile(resolve(userFolder, text));
    if (policy === undefined) throw misuse(`Cannot use --policy ${text}: no such file`);
    return { policy };
  },
  "expire": (text) => ({ expireDays: daysOf("expire", text) }),
  "expire-versions": (text) => ({ expireVersionDays: daysOf("expire-versions", text) }),
  "trash": (text) => ({ trashDays: daysOf("trash", text) }),
  "versioning": (text) => ({
    versioning: oneOf("versioning", { text, choices: ["on", "off"] }) === "on"
      ? "Enabled"
      : "Suspended",
  }),
  "lock": (text) => ({ lock: lockOf(text) }),
  "quota": (text) => {
    const quota = readQuota(text);
    if ("advice" in quota) throw misuse(`Cannot use --quota ${text}: ${quota.advice}`);
    return { quota: quota.value };
  },
  "hold": (text) => ({ hold: oneOf("hold", { text, choices: ["on", "off"] }) === "on" }),
  "website": (text) => {
    const [index = "", error] = text.split(",");
    return { website: text === "none" ? null : { index, error } };
  },
};

/** The verb `bucket`. */
export const bucketVerb: Verb = {
  group: "Sharing and access",
  usage: "bucket [NAME] [--create | --delete] [--public LEVEL | --policy FILE] [--expire DAYS] " +
    "[--expire-versions DAYS] [--trash DAYS] [--versioning on|off] [--lock MODE:DAYS] " +
    "[--quota SIZE] [--hold on|off] [--website INDEX,ERROR]",
  help: "lists buckets, or shows and changes a bucket's settings",
  details: "To remove a setting, set it to `none`.",
  examples: [
    "bucket media --create --public download",
    "bucket logs --expire 30d --trash 1d",
    "bucket backups --lock governance:30d --quota 50GiB",
  ],
  operands: [0, 1],
  flagHelp: {
    "--create": "creates the bucket",
    "--delete": "deletes an empty bucket, with its settings, permissions and links",
    "--former-access keep|end":
      "keeps or revokes the keys of a deleted bucket that had the same name",
    "--public LEVEL": "anonymous access: none, download, list, upload or public",
    "--policy FILE": "sets an S3 bucket policy for anonymous access",
    "--expire DAYS": "deletes files at this age",
    "--expire-versions DAYS": "deletes kept versions this long after they were replaced",
    "--trash DAYS": "shortens the retention of deleted files and earlier versions",
    "--versioning on|off": "keeps every version of each file",
    "--quota SIZE": "size limit; earlier versions and trash beyond the same size are purged",
    "--website INDEX,ERROR": "serves public files as a website, with these index and error pages",
    "--hold on|off": "protects earlier versions after a mass change (default on)",
    "--lock MODE:DAYS": "locks each new version; MODE is governance or compliance",
  },
  run: bucket,
};

async function bucket(command: Command): Promise<void> {
  const { client, terminal, args: { flags, operands: [name] } } = command;
  const asked = Object.entries(changes).flatMap(([flag, read]) => {
    const text = flags.get(flag);
    return text === undefined ? [] : [read(text, command)];
  });
  const isChange = asked.length > 0 || flags.has("create");
  if (name === undefined) {
    if (isChange || flags.has("delete")) throw misuse("Cannot change a bucket: specify its name");
    return await list(command);
  }
  const path = `/api/buckets/${encodeURIComponent(name.replace(/\/$/, ""))}`;
  if (flags.has("delete")) {
    if (isChange) throw misuse("Cannot use --delete together with flags that change settings");
    const before = await lastingAttachments(command, `${name.replace(/\/$/, "")}/`);
    await client.json("DELETE", path);
    const after = await lastingAttachments(command, `${name.replace(/\/$/, "")}/`);
    for (const one of before) {
      terminal.remark(`${after.includes(one) ? "still attached" : "removed"}: ${one}`);
    }
    return terminal.report(`deleted bucket ${name}`, { deleted: name });
  }
  const former = String(new URLSearchParams(formerAccessOf(command)));
  const answer = isChange
    ? await client.json(flags.has("create") ? "PUT" : "PATCH", path + (former && `?${former}`), {
      json: Object.assign({}, ...asked),
    }).catch((error) => Promise.reject(withFormerAccessFlag(error)))
    : await client.json("GET", path);
  const view = readShape(bucketAnswer, answer);
  terminal.table(
    [["bucket", view.name], ["size", formatSize(view.used)], ...settingRows(view)],
    view,
  );
  if (flags.has("quota") && !flags.has("create") && typeof view.quota === "number") {
    terminal.remark(quotaNotice(view.quota));
  }
}

async function list({ client, terminal }: Command): Promise<void> {
  const items = readShape(
    v.array(bucketListAnswer.entries.items.item),
    await client.items("/api/buckets"),
  );
  terminal.table(items.map((one) => [one.name, publicWords[one.public], settingsLine(one)]), {
    items,
  });
}

function oneOf<const Choice extends string>(
  flag: string,
  { text, choices }: { readonly text: string; readonly choices: readonly Choice[] },
): Choice {
  const choice = choices.find((one) => one === text);
  if (choice !== undefined) return choice;
  throw misuse(`Cannot use --${flag} ${text}: expected ${choices.join(", ")}`);
}

function daysOf(flag: string, text: string): number | null {
  if (text === "none") return null;
  const days = /^\d+$/.test(text) ? Number(text) : (parseDuration(text) ?? NaN) / dayMs;
  if (Number.isInteger(days)) return days;
  throw misuse(
    `Cannot use --${flag} ${text}: expected a whole number of days, such as 30d, or none`,
  );
}

function lockOf(text: string): NonNullable<BucketChange["lock"]> {
  if (text === "on") return {};
  const [, mode, time = ""] = /^(governance|compliance):(.+)$/.exec(text) ?? [];
  const days = mode === undefined ? null : daysOf("lock", time);
  if (days === null) {
    throw misuse(`Cannot use --lock ${text}: expected on, governance:30d or compliance:30d`);
  }
  return { retention: { mode: mode === "governance" ? "GOVERNANCE" : "COMPLIANCE", days } };
}
