// `cp -r`: copies a folder. No content is transferred, and a node does the work as a job.

import { hasCode } from "../../../../shared/base/errors.ts";
import { counted, whole } from "../../../../shared/base/words.ts";
import { CliFailure, exitCodes, misuse } from "../base/cli_failure.ts";
import type { Command } from "../base/command.ts";
import { startProgress } from "../base/progress.ts";
import { checkedName, checkedNewName } from "../base/remote_file.ts";

/** Runs `cp -r OLD NEW`. @throws {CliFailure} */
export async function copyFolder({ args, client, terminal, now, signal }: Command): Promise<void> {
  const [source = "", target = ""] = args.operands.map((name) => name.replace(/\/+$/, ""));
  const [from, to] = [`${checkedName(source)}/`, `${checkedNewName(target)}/`];
  if (from === to) throw misuse("Cannot copy a folder onto itself");
  const progress = startProgress({ label: "0 files", total: undefined, terminal, now });
  let hasStarted = false;
  const copied = await client.folders.copy(from, to, {
    replace: args.flags.has("force"),
    onProgress({ done, total }) {
      hasStarted = true;
      progress.label(`${whole(done)} of ${counted(total, "file")}`);
    },
  }).catch((error) => {
    if (signal.aborted && hasStarted) {
      throw new CliFailure(exitCodes.interrupted, "Interrupted; the node continues the copy");
    }
    if (!hasCode(error, "exists")) throw error;
    const message = `Cannot copy onto ${to}: the folder exists; --force merges the two`;
    throw new CliFailure(exitCodes.failed, message, { cause: error });
  }).finally(progress.end);
  terminal.report(`copied ${counted(copied.files, "file")} from ${from} to ${to}`, copied);
}
