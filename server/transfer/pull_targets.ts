// Gives the files of `download -r` their local paths, except those that --exclude matches. A name
// that this disk cannot store, or cannot distinguish from another one, fails without the others.

import { kindOf } from "../../shared/files/file_attributes.ts";
import { clashWith, foldCase } from "../../shared/sync/name_clashes.ts";
import { bare, foldersAboveAll } from "../../shared/base/paths.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import type { Command, FailedFile } from "../command/command.ts";
import { excludesOf, ignoreRulesOf } from "./local/ignore_rules.ts";
import { habitsOf, pathFinder } from "./local/local_disk.ts";
import { infoAt } from "./local/local_entry.ts";
import type { Target } from "./pull_plan.ts";
import { checkedName } from "../command/remote_file.ts";
import type { PullFlags } from "./pull_flags.ts";

interface Folder {
  readonly files: readonly KnownFile[];
  /** Its name in the pool. */
  readonly folder: string;
  readonly root: string;
}

/** The files with their paths, and those that can have none. @throws {SkyringError} */
export function targetsOf(
  command: Command<PullFlags>,
  { files, folder, root }: Folder,
): { readonly targets: readonly Target[]; readonly refused: readonly FailedFile[] } {
  const rules = ignoreRulesOf(excludesOf(command, root), { hasLitter: false });
  for (const line of rules.warnings) command.terminal.warn(line);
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
