// Gives the files of `pull -r` their local paths. Ignored files get none. A name that this disk
// cannot have, or cannot tell from another one, fails alone.

import { dirname, join } from "node:path";
import { messageOf } from "../../shared/base/errors.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { clashWith, foldCase } from "../../shared/sync/name_clashes.ts";
import { bare, foldersAboveAll } from "../../shared/base/paths.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import { type Command, type FailedFile, isFailureOfPool } from "../command/command.ts";
import { ignoreBytesMax } from "./local/ignore_file.ts";
import {
  excludesOf,
  ignoreFileName,
  type IgnoreRules,
  ignoreRulesOf,
} from "./local/ignore_rules.ts";
import { habitsOf, pathFinder } from "./local/local_disk.ts";
import { infoAt } from "./local/local_entry.ts";
import { addIgnoreFile } from "./local/local_tree.ts";
import type { Target } from "./pull_plan.ts";
import { checkedName } from "../command/remote_file.ts";
import { decryptionOf } from "../command/secrets.ts";
import type { PullFlags } from "./pull_flags.ts";

interface Folder {
  readonly files: readonly KnownFile[];
  /** Its name in the pool. */
  readonly folder: string;
  readonly root: string;
}

/** The files with their paths, and those that can have none. @throws {SkyringError} */
export async function targetsOf(
  command: Command<PullFlags>,
  { files, folder, root }: Folder,
): Promise<{ readonly targets: readonly Target[]; readonly refused: readonly FailedFile[] }> {
  const rules = await rulesOf(command, { files, folder, root });
  const { ignoresCase, system } = habitsOf(root);
  const pathOf = pathFinder(root);
  const innerOf = ({ name }: KnownFile) => name.slice(folder.length + 1);
  const wanted = files.filter((file) => innerOf(file) === "" || !rules.ignores(innerOf(file)));
  const folders = foldersAboveAll(wanted.map(innerOf));
  const taken = new Map<string, string>();
  const targets: Target[] = [];
  const refused: FailedFile[] = [];
  for (const file of wanted) {
    const [{ name, size }, inner] = [file, innerOf(file)];
    try {
      const path = inner === "" ? root : pathOf(checkedName(bare(inner)), system);
      if (kindOf(file) !== "folder") {
        if (folders.has(`${inner}/`) && infoAt(path)?.isFile !== true) {
          throw new Error(
            "the pool also has a folder with this name; download this file separately",
          );
        }
        const key = ignoresCase ? foldCase(path) : path;
        const other = taken.get(key);
        if (other !== undefined) throw new Error(clashWith(other));
        taken.set(key, name);
      }
      targets.push({ file, name, size, path });
    } catch (error) {
      refused.push({ name, error });
    }
  }
  return { targets, refused };
}

/** The ignore files on this disk count. Where there is none yet, the one that will come does. */
async function rulesOf(
  command: Command<PullFlags>,
  { files, folder, root }: Folder,
): Promise<IgnoreRules> {
  const rules = ignoreRulesOf(excludesOf(command, root), { hasLitter: false });
  const byInner = new Map(files.map((file) => [file.name.slice(folder.length + 1), file]));
  const pathOf = pathFinder(root);
  const hasLocal = (above: string) => {
    let path: string;
    try {
      path = pathOf(above + ignoreFileName);
      infoAt(path);
    } catch {
      return false; // this disk cannot have the folder, and its files will say so
    }
    return addIgnoreFile(rules, { folder: dirname(path), above: above.normalize("NFC") });
  };
  const add = async (above: string) => {
    if ((above !== "" && rules.ignores(above)) || hasLocal(above)) return;
    const file = byInner.get(above + ignoreFileName);
    if (file === undefined || kindOf(file) !== "file") return;
    if (file.size > ignoreBytesMax) throw new Error("it is too large");
    const content = await command.client.files.get(file.name, {
      decrypt: decryptionOf(command),
      at: file.at,
    });
    rules.add(above.normalize("NFC"), await content.bytes(), join(root, above));
  };
  for (const above of ["", ...foldersAboveAll(byInner.keys())].sort()) {
    await add(above).catch((error) => {
      if (isFailureOfPool(error) || command.signal.aborted) throw error;
      command.terminal.warn(`${above}${ignoreFileName} is not used: ${messageOf(error)}`);
    });
  }
  for (const line of rules.warnings) command.terminal.warn(line);
  return rules;
}
