// `backup --list`: the runs of a backup, which `--at` chooses from.

import { formatSize } from "../../../../shared/base/units.ts";
import { type Backup, unlessDamaged } from "../../../engine/upkeep/rescue/backup_port.ts";
import { type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { timeText } from "../../../command/terminal.ts";
import { noRunIn } from "../../../backup/chosen_run.ts";
import { fileCountOf } from "../../../engine/upkeep/rescue/run_totals.ts";

/** Lists the runs, the oldest first. @throws {CliFailure} without any */
export async function listRuns({ terminal }: Command, backup: Backup): Promise<ExitCode> {
  if (backup.runs.length === 0) throw noRunIn(backup);
  const rows = [["RUN", "FILES", "SIZE", "STATE"]];
  const items = [];
  for (const at of backup.runs.toReversed()) {
    const totals = await unlessDamaged(backup.totalsOf(at));
    const state = !totals ? "damaged" : totals.failed > 0 ? "incomplete" : "complete";
    const sizes = totals ? [String(fileCountOf(totals)), formatSize(totals.bytes)] : ["-", "-"];
    rows.push([timeText(at), ...sizes, state]);
    items.push({ at, ...totals && { ...totals, files: fileCountOf(totals) }, state });
  }
  terminal.table(rows, { items });
  return items.some(({ state }) => state === "damaged") ? exitCodes.notEnough : exitCodes.done;
}
