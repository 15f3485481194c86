// `backup`: copies a whole pool to a folder or an S3 store, and lists, prunes or restores its runs.

import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { backupIdOf } from "../../../../shared/backup/backup_report.ts";
import { parseKeepRule } from "../../../../shared/backup/keep_rule.ts";
import { assert } from "../../../../shared/base/assert.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { isStoreUrl } from "../../../transfer/s3/store_login.ts";
import type { ExitCode } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import {
  type BackupFlags,
  backupFlags,
  backupPortsOf,
  keepRuleOf,
  readRunOptions,
  type RunFlags,
  runTimeOf,
  type TargetFlags,
  targetOf,
} from "./backup_flags.ts";
import { backUp, failureAt, requireOwnRuns } from "../../../backup/backup_job.ts";
import { withStaleFlag } from "../../../command/remote_file.ts";
import { listRuns } from "./backup_list.ts";
import { pruneBackup } from "../../../backup/backup_prune.ts";
import { reportedName, Reporter } from "../../../backup/backup_reporter.ts";
import { restoreBackup } from "../../../backup/backup_restore.ts";
import { backUpRegularly } from "../../../backup/backup_schedule.ts";
import {
  lockBackup,
  placeOf,
  readBackup,
  type Target,
  withCacheFallback,
} from "../../../backup/backup_target.ts";
import { cacheFolderOf, removeCacheFolder } from "../../../backup/local_state.ts";
import { backupStopMsMax } from "../../../../shared/backup/run_times.ts";

const storeFlags = ["--id", "--secret-file", "--region", "--limit-rate"] as const;
const reachFlags = ["--key-file", ...storeFlags] as const;

/** The verb `backup`. */
export const backupVerb: Verb = defineVerb({
  name: "backup",
  group: "Backup",
  help: "backs up the pool to a folder or an S3 store, or restores it",
  details: "TARGET is a folder or https://HOST/BUCKET/PREFIX. A key file encrypts the backup." +
    " Later runs copy only what has changed.",
  examples: [
    "backup --new-key --key-file key /mnt/usb/pool",
    "backup --key-file key --keep 7d,4w,12mo --id ID --secret-file secret https://host/bucket",
    "backup --restore --replace --at 2d --key-file key /mnt/usb/pool photos",
  ],
  flags: backupFlags,
  endMsMax: backupStopMsMax,
  modes: (mode) => [
    mode({
      operands: "TARGET",
      flags: [
        ...storeFlags,
        "--files-only | [--key-file] [--new-key]",
        "--check",
        "--sample",
        // Pruning after a forced or stale run could delete another pool's runs, or the good ones.
        "[--keep] [--every] | [--force] [--stale]",
      ],
      keepsRunning: (flags) => flags.has("every"),
      run: withStaleFlag(runBackup),
    }),
    mode({ selector: "--list", operands: "TARGET", flags: reachFlags, isLocal: true, run: list }),
    mode({
      selector: "--prune --keep",
      operands: "TARGET",
      flags: [...reachFlags, "--force"],
      run: prune,
    }),
    mode({
      selector: "--restore",
      operands: "TARGET [NAME]",
      flags: [...reachFlags, "--at", "--replace"],
      run: restore,
    }),
    mode({ selector: "--forget", operands: "TARGET", run: forgetBackup }),
  ],
});

async function runBackup(command: Command<RunFlags>): Promise<ExitCode | void> {
  const options = readRunOptions(command.args);
  const { everyMs } = options;
  const order = { ...options, target: targetOf(command, options) };
  const ports = { ...command, ...backupPortsOf(command) };
  if (everyMs === undefined) return await backUp(ports, order);
  return await backUpRegularly(ports, { ...order, everyMs });
}

function list(command: Command<TargetFlags>): Promise<ExitCode | void> {
  return withTarget(command, async (target) => {
    using backup = await readBackup(target, Date.now());
    return await listRuns(command, backup);
  });
}

function prune(
  command: Command<TargetFlags & Pick<BackupFlags, "keep" | "force">>,
): Promise<ExitCode | void> {
  const { args: { flags }, client, terminal } = command;
  const [rule, isForced] = [keepRuleOf(flags), flags.has("force")];
  const [ports, keep] = [backupPortsOf(command), parseKeepRule(rule ?? "")];
  return withTarget(command, async (target) => {
    const { cacheFolder, stopping, encrypted } = target;
    assert(keep !== undefined && encrypted !== undefined, "--prune has a rule and a key file");
    const now = laterTime(await client.now());
    const options = { isForPrune: true, now, cacheFolder, stopping };
    await using locked = await lockBackup(ports, { ...encrypted, ...options });
    const reporter = new Reporter(ports, { target, keep: rule });
    if (!isForced) await requireOwnRuns(ports, { backup: locked.backup, reporter, now });
    terminal.give({ pruned: await pruneBackup(ports, { ...locked, keep, isForced, now }) });
    return await reporter.pruned();
  });
}

function restore(
  command: Command<TargetFlags & Pick<BackupFlags, "at" | "replace">>,
  [, folder]: [string, string?],
): Promise<ExitCode | void> {
  const { args: { flags }, client } = command;
  return withTarget(command, async (target) => {
    const poolTime = await client.now();
    const now = laterTime(poolTime);
    using backup = await readBackup(target, now);
    const choice = { folder, until: runTimeOf(flags, poolTime), replaces: flags.has("replace") };
    return await restoreBackup(backupPortsOf(command), { ...choice, backup, now });
  });
}

/** If this computer's clock is behind, the newest runs must not count as dated in the future. */
function laterTime(poolTime: number): number {
  return Math.max(Date.now(), poolTime);
}

/** Works on an existing backup, and names it in any failure. */
async function withTarget(
  command: Command<TargetFlags>,
  work: (target: Target) => Promise<ExitCode | void>,
): Promise<ExitCode | void> {
  const target = targetOf(command);
  const ports = { ...command, ...backupPortsOf(command), target };
  return await withCacheFallback(ports, work).catch((error) => {
    throw failureAt(target, error);
  });
}

/** `backup --forget`: the pool no longer expects runs to a target. @throws as the client */
async function forgetBackup(command: Command, [given]: [string]): Promise<void> {
  const { client, terminal, userFolder, cacheRoot } = command;
  // Health names the folder of any computer as HOST:PATH.
  const isReported = !isStoreUrl(given) && /^[^/\\]{2,}:/.test(given);
  const target = isReported ? given : reportedName(placeOf(given, userFolder));
  if (cacheRoot !== undefined && !isReported) {
    await removeCacheFolder(cacheFolderOf(cacheRoot, placeOf(given, userFolder).name));
  }
  await callApi(client, backupApi.forgetBackup, { params: { id: backupIdOf(target) } });
  terminal.report(`the pool no longer monitors the backup to ${target}; its data is kept`, {
    target,
  });
}
