// Reads a folder with all below it, as `push -r` and `sync` see it. It follows no links. Whatever
// cannot be read or named is left out with its reason, and never stops the rest.

import { join } from "node:path";
import { listed } from "../../../../shared/base/words.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { bare } from "../../../../shared/sync/sides.ts";
import { readStart } from "../../../platform/disk/text_file.ts";
import { CliFailure, exitCodes } from "../base/cli_failure.ts";
import { ignoreBytesMax } from "./ignore_file.ts";
import { ignoreFileName, type IgnoreRules } from "./ignore_rules.ts";
import { diskIdOf, mountPointsIn } from "./local_disk.ts";
import { entryOf, infoAt, isAbsence, isSpecial, type LocalEntry, reasonOf } from "./local_entry.ts";
import { isOwnName } from "./local_name.ts";
import { readUnsent, type UnsentList, unsentListName } from "./unsent_list.ts";

/** Something below a folder that is not among its entries. */
export interface LeftOut {
  /** Without a slash at its end. */
  readonly inner: string;
  readonly path: string;
  /** own: unfinished pulls and the state of `sync`. special: FIFOs, sockets and devices. */
  readonly kind: "ignored" | "own" | "special" | "unread";
  readonly error?: unknown;
  /** Set only for the kinds `ignored` and `unread`. */
  readonly isDirectory?: boolean;
}

/** What lies below a folder. */
export interface LocalTree {
  /** Files, links and folders. A folder follows what lies in it, so the top one is last. */
  readonly entries: readonly LocalEntry[];
  readonly left: readonly LeftOut[];
  /** Folders at which a disk is mounted, each with the id of that disk. */
  readonly mounts: ReadonlyMap<string, string>;
  /** Lists of names that must not be sent. `entries` still has these names. */
  readonly unsent: readonly UnsentList[];
}

/** What Deno puts in the place of bytes that are not UTF-8. */
const unknownCharacter = "\ufffd";

/**
 * Reads a folder, sorted by name, and adds its ignore files to `rules`.
 * @throws the system's error for the folder itself; {CliFailure} for its ignore file
 */
export function readTree(root: string, rules: IgnoreRules): LocalTree {
  const entries: LocalEntry[] = [];
  const left: LeftOut[] = [];
  const mounts = new Map<string, string>();
  const unsent: UnsentList[] = [];
  const mountPoints = mountPointsIn(root);
  const walk = (folder: string, { above, info }: { above: string; info: Deno.FileInfo }) => {
    const found = [...Deno.readDirSync(folder)].sort((a, b) => a.name < b.name ? -1 : 1);
    if (found.some(({ name }) => name === ignoreFileName)) addIgnoreFile(rules, { folder, above });
    if (found.some(({ name }) => name === unsentListName)) {
      unsent.push({ folder, above, names: readUnsent(folder) });
    }
    for (const [at, { name, isDirectory }] of found.entries()) {
      const place = { path: join(folder, name), inner: above + name.normalize("NFC") };
      try {
        if (isOwnName(name)) left.push({ ...place, kind: "own" });
        else if (rules.ignores(place.inner + (isDirectory ? "/" : ""))) {
          left.push({ ...place, kind: "ignored", isDirectory });
        } else if (name === found[at - 1]?.name) throw notUtf8();
        else visit(place, info);
      } catch (error) {
        // What has vanished since the folder was listed is simply not there.
        if (!isAbsence(error)) left.push({ ...place, kind: "unread", error, isDirectory });
      }
    }
    entries.push(entryOf(folder, { inner: above || "/", info }));
  };
  const visit = (place: Pick<LeftOut, "path" | "inner">, parent: Deno.FileInfo) => {
    const { path, inner } = place;
    const info = infoAt(path);
    if (info === undefined) {
      if (inner.includes(unknownCharacter)) throw notUtf8();
    } else if (info.isDirectory) {
      if (info.dev !== parent.dev || mountPoints.has(path)) mounts.set(`${inner}/`, diskIdOf(info));
      walk(path, { above: `${inner}/`, info });
    } else if (isSpecial(info)) left.push({ ...place, kind: "special" });
    else entries.push(entryOf(path, { inner, info }));
  };
  walk(root, { above: "", info: Deno.statSync(root) });
  const twins = twinsIn(entries);
  const isTwin = new Set(twins.map(({ inner }) => inner));
  return {
    entries: entries.filter(({ inner }) => !isTwin.has(bare(inner))),
    left: [...left, ...twins],
    mounts,
    unsent,
  };
}

/** Adds the ignore file of a local folder. @returns whether it has one @throws {CliFailure} */
export function addIgnoreFile(
  rules: IgnoreRules,
  { folder, above }: { readonly folder: string; readonly above: string },
): boolean {
  const path = join(folder, ignoreFileName);
  const info = infoAt(path);
  if (info === undefined) return false;
  try {
    if (info.isFile || leadsToFile(path)) rules.add(above, readStart(path, ignoreBytesMax));
    else rules.warnings.push(`${above}${ignoreFileName} is not used: it is not a file`);
    return true;
  } catch (cause) {
    throw new CliFailure(exitCodes.failed, `Cannot read ${path}: ${reasonOf(cause)}`, { cause });
  }
}

function leadsToFile(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch (error) {
    // Patterns that only this user cannot read must not count as absent.
    if (error instanceof Deno.errors.PermissionDenied) throw error;
    return false;
  }
}

function notUtf8(): Error {
  return new Error("its name is not in UTF-8; rename it");
}

/** Names that exist in two Unicode forms. Two such folders count as one. */
function twinsIn(entries: readonly LocalEntry[]): LeftOut[] {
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
