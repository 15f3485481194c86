// Reads a folder with all below it, as `push -r` and `sync` see it. It follows no links. Whatever
// cannot be read or named is left out with its reason, and never stops the rest.

import { join } from "node:path";
import { listed } from "../../../shared/base/words.ts";
import { kindOf } from "../../../shared/files/file_attributes.ts";
import { bare } from "../../../shared/base/paths.ts";
import { readStart } from "../../platform/disk/text_file.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { ignoreBytesMax } from "./ignore_file.ts";
import { ignoreFileName, type IgnoreRules, misnamedIgnoreFiles } from "./ignore_rules.ts";
import {
  entryOf,
  infoAt,
  isAbsence,
  isSpecial,
  leadsToFile,
  type LocalEntry,
  reasonOf,
} from "./local_entry.ts";
import { isOwnName } from "./local_name.ts";
import { readUnsent, type UnsentList, unsentListName } from "./unsent_list.ts";

/** Something below a folder that is not among its entries. */
export interface LeftOut {
  /** Without a slash at its end. */
  readonly inner: string;
  readonly path: string;
  /**
   * Why the entry is skipped. `own`: an unfinished download or the state of `sync`. `special`: a
   * FIFO, socket or device. `nested`: a folder that another `sync` handles.
   */
  readonly kind: "ignored" | "own" | "special" | "unread" | "nested";
  readonly error?: unknown;
  /** Whether the skipped entry is a folder. Set only for `ignored`, `unread` and `nested`. */
  readonly isDirectory?: boolean;
}

/** What lies below a folder. */
export interface LocalTree {
  /** Files, links and folders. A folder follows what lies in it, so the top one is last. */
  readonly entries: readonly LocalEntry[];
  readonly left: readonly LeftOut[];
  /** Lists of names that must not be sent. `entries` still has these names. */
  readonly unsent: readonly UnsentList[];
}

/** What Deno puts in the place of bytes that are not UTF-8. */
const unknownCharacter = "\ufffd";

/**
 * Reads a folder, sorted by name, and adds its ignore files to `rules`. `within` limits it to some
 * subfolders, such as "a/b/", and the folders above them. `onVanished` is called if a listed folder
 * is gone before it can be read.
 * @throws the system's error for the folder itself; {CliFailure} for its ignore file
 */
export function readTree(
  root: string,
  rules: IgnoreRules,
  { within = [""], onVanished }: { within?: readonly string[]; onVanished?: () => void } = {},
): LocalTree {
  const entries: LocalEntry[] = [];
  const left: LeftOut[] = [];
  const unsent: UnsentList[] = [];
  const walk = (entry: LocalEntry) => {
    const [folder, above] = [entry.path, entry.inner === "/" ? "" : entry.inner];
    const found = [...Deno.readDirSync(folder)];
    if (found.some(({ name }) => name === ignoreFileName)) addIgnoreFile(rules, { folder, above });
    for (const { name } of found) rejectIfMisnamed(rules, { above, name });
    if (found.some(({ name }) => name === unsentListName)) {
      unsent.push({ folder, above, ...readUnsent(folder) });
    }
    const wanted = found.filter(({ name }) =>
      within.some((one) =>
        above.startsWith(one) || one.startsWith(`${above}${name.normalize("NFC")}/`)
      )
    );
    const children = readChildren(wanted, { folder, above, rules });
    if (children.length < wanted.length) {
      const paths = new Set(children.map(({ path }) => path));
      if (wanted.some((one) => one.isDirectory && !paths.has(join(folder, one.name)))) {
        onVanished?.();
      }
    }
    for (const child of children) {
      try {
        if ("kind" in child) left.push(child);
        else if (kindOf(child) === "folder") walk(child);
        else entries.push(child);
      } catch (error) {
        const place = { path: child.path, inner: bare(child.inner) };
        if (isAbsence(error)) onVanished?.();
        else left.push({ ...place, kind: "unread", error, isDirectory: true });
      }
    }
    entries.push(entry);
  };
  walk(entryOf(root, { inner: "/", info: Deno.statSync(root) }));
  const twins = twinsIn(entries);
  const isTwin = new Set(twins.map(({ inner }) => inner));
  return {
    entries: entries.filter(({ inner }) => !isTwin.has(bare(inner))),
    left: [...left, ...twins],
    unsent,
  };
}

/**
 * Reads the metadata of a folder's entries, sorted by name. It omits entries that no longer exist.
 */
export function readChildren(
  children: readonly Pick<Deno.DirEntry, "name" | "isDirectory">[],
  { folder, above, rules }: { folder: string; above: string; rules: IgnoreRules },
): (LocalEntry | LeftOut)[] {
  const sorted = children.toSorted((a, b) => a.name < b.name ? -1 : 1);
  return sorted.flatMap(({ name, isDirectory }, at): (LocalEntry | LeftOut)[] => {
    const [path, inner] = [join(folder, name), above + name.normalize("NFC")];
    try {
      if (isOwnName(name)) return [{ path, inner, kind: "own" }];
      if (rules.ignores(isDirectory ? `${inner}/` : inner)) {
        return [{ path, inner, kind: "ignored", isDirectory }];
      }
      const info = infoAt(path);
      if (name === sorted[at - 1]?.name || !info && inner.includes(unknownCharacter)) {
        throw notUtf8();
      }
      if (info === undefined) return [];
      if (isSpecial(info)) return [{ path, inner, kind: "special" }];
      return [entryOf(path, { inner: info.isDirectory ? `${inner}/` : inner, info })];
    } catch (error) {
      return isAbsence(error) ? [] : [{ path, inner, kind: "unread", error, isDirectory }];
    }
  });
}

/** Lists the paths of ignored folders. It reads only listings and ignore files. @throws never */
export function findIgnoredFolders(folder: string, rules: IgnoreRules, above = ""): string[] {
  try {
    const found = [...Deno.readDirSync(folder)];
    if (found.some(({ name }) => name === ignoreFileName)) addIgnoreFile(rules, { folder, above });
    return found.filter(({ name, isDirectory }) => isDirectory && !isOwnName(name)).flatMap(
      ({ name }) => {
        const [path, inner] = [join(folder, name), `${above}${name.normalize("NFC")}/`];
        return rules.ignores(inner) ? [path] : findIgnoredFolders(path, rules, inner);
      },
    );
  } catch {
    return []; // A scan reports why the folder is unreadable.
  }
}

/** Adds the ignore file of a local folder. @returns whether it has one @throws {CliFailure} */
export function addIgnoreFile(
  rules: Pick<IgnoreRules, "add" | "reject">,
  { folder, above }: { readonly folder: string; readonly above: string },
): boolean {
  const path = join(folder, ignoreFileName);
  const info = infoAt(path);
  if (info === undefined) return false;
  try {
    if (info.isFile || leadsToFile(path)) rules.add(above, readStart(path, ignoreBytesMax), folder);
    else rules.reject(above + ignoreFileName, "it is not a file");
    return true;
  } catch (cause) {
    throw new CliFailure(exitCodes.failed, `Cannot read ${path}: ${reasonOf(cause)}`, { cause });
  }
}

/** Makes a folder's patterns unusable if an editor has saved them under another name. */
export function rejectIfMisnamed(
  rules: Pick<IgnoreRules, "reject">,
  { above, name }: { readonly above: string; readonly name: string },
): void {
  if (!misnamedIgnoreFiles.includes(name)) return;
  rules.reject(above + name, `save it as plain text, with the name ${ignoreFileName}`);
}

function notUtf8(): Error {
  return new Error("its name is not in UTF-8; rename it, for example with convmv");
}

/** Names that exist in two Unicode forms. Two such folders count as one. */
export function twinsIn(entries: readonly LocalEntry[]): LeftOut[] {
  return [...Map.groupBy(entries, ({ inner }) => bare(inner))].flatMap(([inner, all]) => {
    if (all.length === 1 || all.every((entry) => kindOf(entry) === "folder")) return [];
    const paths = all.map(({ path }) => path);
    const error = new Error(
      `Cannot store ${paths.length === 2 ? "both " : "all of "}${listed(paths)}: their names ` +
        "differ only in their Unicode form; rename one",
    );
    return [{ inner, path: paths[0] ?? "", kind: "unread" as const, error }];
  });
}
