// `backup`: copies a whole pool to a folder or an S3 store, and lists, prunes or restores its runs.

import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { backupIdOf } from "../../../../shared/backup/backup_report.ts";
import { parseKeepRule } from "../../../../shared/backup/keep_rule.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { isStoreUrl } from "../../../transfer/s3/store_login.ts";
import type { ExitCode } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";
import {
  type BackupFlags,
  backupFlags,
  backupPortsOf,
  type BackupWish,
  readBackupWish,
  runTimeOf,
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

/** The verb `backup`. */
export const backupVerb: Verb<typeof backupFlags> = {
  group: "Backup",
  usage: "backup [--list | --prune | --forget] TARGET | backup --restore TARGET [NAME]",
  help: "backs up the pool to a folder or an S3 store, or restores it",
  details: "TARGET is a folder or https://HOST/BUCKET/PREFIX. A key file encrypts the backup and" +
    " is required for S3. Later runs copy only what has changed.",
  examples: [
    "backup --new-key --key-file key /mnt/usb/pool",
    "backup --key-file key --keep 7d,4w,12mo --id ID --secret-file secret https://host/bucket",
    "backup --restore --replace --at 2d --key-file key /mnt/usb/pool photos",
  ],
  operands: [1, 2],
  flags: backupFlags,
  endMsMax: backupStopMsMax,
  waitsForNode: (args) => readBackupWish(args).everyMs !== undefined,
  run: withStaleFlag(async (command) => {
    const { everyMs, ...wish } = readBackupWish(command.args);
    if (wish.action === "forget") return await forgetBackup(command);
    const order = { ...wish, everyMs, target: targetOf(command, { ...wish, everyMs }) };
    const ports = { ...command, ...backupPortsOf(command) };
    if (everyMs !== undefined) return await backUpRegularly(ports, { ...order, everyMs });
    if (wish.action === "run") return await backUp(ports, order);
    const work = (target: Target) => useRuns(command, { ...order, target });
    return await withCacheFallback({ ...ports, target: order.target }, work).catch((error) => {
      throw failureAt(order.target, error);
    });
  }),
};

async function useRuns(
  command: Command<BackupFlags>,
  { action, keep: rule, isForced = false, target }: BackupWish & { readonly target: Target },
): Promise<ExitCode | void> {
  const { args: { flags, operands: [, folder] }, terminal } = command;
  const [ports, keep] = [backupPortsOf(command), parseKeepRule(rule ?? "")];
  // If this computer's clock is behind, the newest runs must not count as dated in the future.
  const poolTime = action === "list" ? Date.now() : await command.client.now();
  const now = Math.max(Date.now(), poolTime);
  if (keep !== undefined && target.encrypted !== undefined) {
    const { cacheFolder, stopping } = target;
    const options = { isForPrune: true, now, cacheFolder, stopping };
    await using locked = await lockBackup(ports, { ...target.encrypted, ...options });
    const reporter = new Reporter(ports, { target, keep: rule });
    if (!isForced) await requireOwnRuns(ports, { backup: locked.backup, reporter, now });
    terminal.give({ pruned: await pruneBackup(ports, { ...locked, keep, isForced, now }) });
    return await reporter.pruned();
  }
  using backup = await readBackup(target, now);
  if (action === "list") return await listRuns(command, backup);
  const choice = { folder, until: runTimeOf(flags, poolTime), replaces: flags.has("replace") };
  return await restoreBackup(ports, { ...choice, backup, now });
}

/** `backup --forget`: the pool no longer expects runs to a target. @throws as the client */
async function forgetBackup(command: Command): Promise<void> {
  const { args: { operands: [given = ""] }, client, terminal, userFolder, cacheRoot } = command;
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
