// The subcommands `download URL DIR` and `verify`, which anyone can run without a login.

import { resolve } from "node:path";
import type { Cid } from "../../../../shared/base/ids.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { codecOf, isCid } from "../../../../shared/blocks/cid.ts";
import { CliFailure, exitCodes, failureOf, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { askHidden } from "../../../command/secrets.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { downloadDataSet } from "../../../transfer/data_sets/data_set_download.ts";
import { type DataSetLink, dataSetLinkOf } from "../../../transfer/data_sets/data_set_stream.ts";
import { compareWithLink, type Entries } from "../../../transfer/data_sets/differences.ts";
import { type FolderSum, hashFolder } from "../../../transfer/data_sets/local_cid.ts";
import { infoAt, realPathOf } from "../../../transfer/local/local_entry.ts";
import { isUrl, linkPasswordFlags } from "../../../transfer/pull_flags.ts";
import { transferContextOf } from "../../../transfer/transfer_context.ts";
import { newPassword } from "../base/new_password.ts";

type LinkCommand = Command<FlagsOf<typeof linkPasswordFlags>>;

/** The verb `verify`. */
export const verifyVerb: Verb = defineVerb({
  name: "verify",
  group: "Data for programs",
  help: "checks a local folder against the CID or the link of a data set",
  details:
    "It reads every file, and exits with 1 if anything differs. With a link, it also lists " +
    "the differences.",
  examples: ["verify survey bafybeie4tco6l4n3t42ucjxgdknsvq6vxs6xmh7cp5gddcnx33oznd3fou"],
  flags: linkPasswordFlags,
  modes: (mode) => [
    mode({ operands: "DIR CID", isLocal: true, run: verifyByCid }),
    mode({
      operands: "DIR URL",
      when: ([, source = ""]) => isUrl(source),
      flags: ["--password | --password-file"],
      isLocal: true,
      run: verifyByLink,
    }),
  ],
});

/** Runs `download URL DIR`. @throws {CliFailure} */
export async function downloadLink(
  command: LinkCommand,
  [url, folder]: [string, string],
): Promise<void> {
  if (folder === "-") throw misuse("Cannot write a data set to standard output: name a folder");
  const link = linkOf(command, url);
  const path = resolve(command.userFolder, folder);
  const found = await downloadDataSet(link, { ...transferContextOf(command), target: path })
    .catch((error) => Promise.reject(asVisitor(error)));
  const resumed = found.resumedBytes > 0 ? ` (${formatSize(found.resumedBytes)} resumed)` : "";
  const line = `downloaded and verified ${folder}  ${totalsOf(found)}${resumed}  ${found.cid}`;
  command.terminal.report(line, { ...found, path });
}

async function verifyByCid(command: Command, [folder, wanted]: [string, string]): Promise<void> {
  if (!isCid(wanted) || codecOf(wanted) === "raw") {
    throw misuse("Cannot verify: expected a data set's link, or its CID, which begins with bafy");
  }
  const found = await hashLocal(command, folder);
  if (found.cid !== wanted) throw mismatch(folder, { cid: found.cid, expected: wanted });
  reportVerified(command, folder, found);
}

async function verifyByLink(command: LinkCommand, [folder, url]: [string, string]): Promise<void> {
  const { terminal, signal } = command;
  const link = linkOf(command, url);
  const local: Entries = new Map();
  const found = await hashLocal(command, folder, local);
  const { cid } = found;
  const isRoot = link.segments.length === 0;
  if (isRoot && cid === link.root) return reportVerified(command, folder, found);
  const { expected, differences } = await compareWithLink(local, { link, signal }).catch(
    (error) => {
      if (!isRoot || signal.aborted) throw asVisitor(error);
      // The CID in the URL has decided already.
      terminal.warn(`cannot list the differences. ${asVisitor(error).message}`);
      return { expected: link.root, differences: [] };
    },
  );
  if (cid === expected) return reportVerified(command, folder, found);
  for (const { kind, name } of differences) terminal.say(`${kind.padEnd(7)}  ${name}`);
  throw mismatch(folder, { cid, expected, differences });
}

async function hashLocal(command: Command, folder: string, entries?: Entries): Promise<FolderSum> {
  const path = realPathOf(resolve(command.userFolder, folder));
  if (!infoAt(path)?.isDirectory) {
    throw new CliFailure(exitCodes.notFound, `Cannot verify ${folder}: there is no such folder`);
  }
  const { signal, startProgress } = transferContextOf(command);
  const progress = startProgress({ label: "verifying", total: undefined });
  const onEntry = (name: string, cid: Cid | undefined): void => void entries?.set(name, cid);
  return await hashFolder(path, { signal, onRead: progress.add, onEntry }).finally(progress.end);
}

function linkOf(command: LinkCommand, url: string): DataSetLink {
  const password = newPassword(command, "Password of the link", (text) => askHidden(`${text}: `));
  return dataSetLinkOf(url, password);
}

function reportVerified({ terminal, userFolder }: Command, folder: string, found: FolderSum): void {
  const path = resolve(userFolder, folder);
  terminal.report(`verified ${folder}  ${totalsOf(found)}  ${found.cid}`, { ...found, path });
}

function totalsOf({ files, bytes }: FolderSum): string {
  return `${counted(files, "file")}, ${formatSize(bytes)}`;
}

function mismatch(folder: string, problem: { cid: Cid } & Record<string, unknown>): CliFailure {
  const text =
    `Cannot verify ${folder}: it differs from the data set, and has the CID ${problem.cid}`;
  return new CliFailure(exitCodes.failed, text, { problem });
}

/** A visitor needs the link's password, and not the login that a 401 usually calls for. */
function asVisitor(error: unknown): CliFailure {
  return failureOf(error, { ifUnauthorized: "use --password or --password-file" });
}
