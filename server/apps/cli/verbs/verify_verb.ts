// `verify`: checks a local folder against the CID of a data set. It needs no pool.

import { resolve } from "node:path";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { codecOf, isCid } from "../../../../shared/blocks/cid.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { startProgress } from "../../../command/progress.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { hashFolder } from "../../../transfer/data_sets/local_cid.ts";
import { infoAt, realPathOf } from "../../../transfer/local/local_entry.ts";

/** The verb `verify`. */
export const verifyVerb: Verb = defineVerb({
  name: "verify",
  group: "Data for programs",
  help: "checks a local folder against the CID of a data set",
  details: "It reads every file, needs no login, and exits with 1 if anything differs.",
  examples: ["verify survey bafybeie4tco6l4n3t42ucjxgdknsvq6vxs6xmh7cp5gddcnx33oznd3fou"],
  modes: (mode) => [mode({ operands: "DIR CID", isLocal: true, run: verify })],
});

async function verify(command: Command, [folder, wanted]: [string, string]): Promise<void> {
  const { terminal, signal, now } = command;
  if (!isCid(wanted) || codecOf(wanted) === "raw") {
    throw misuse("Cannot verify: expected the CID of a data set, which begins with bafy");
  }
  const path = realPathOf(resolve(command.userFolder, folder));
  if (!infoAt(path)?.isDirectory) {
    throw new CliFailure(exitCodes.notFound, `Cannot verify ${folder}: there is no such folder`);
  }
  const progress = startProgress({ label: "verifying", total: undefined, terminal, now });
  const found = await hashFolder(path, { signal, onRead: progress.add }).finally(progress.end);
  if (found.cid !== wanted) {
    const text = `Cannot verify ${folder}: it differs from the data set; its CID is ${found.cid}`;
    throw new CliFailure(exitCodes.failed, text, { problem: { cid: found.cid, expected: wanted } });
  }
  const totals = `${counted(found.files, "file")}, ${formatSize(found.bytes)}`;
  terminal.report(`verified ${folder}  ${totals}  ${found.cid}`, { ...found, path });
}
