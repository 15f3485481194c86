// Checks that a folder's names can be a data set: anyone must be able to store them on a disk, and
// compute the same CID from what they have stored. Only the open directories are in memory.

import { utf8Of } from "../../base/bytes.ts";
import { segmentFault, windowsFault } from "../../base/local_names.ts";
import { whole } from "../../base/words.ts";
import { foldCase } from "../../sync/name_clashes.ts";

/** The longest file name on common disks. */
const segmentBytesMax = 255;
const levelsMax = 64;
/** A directory's entries must fit in the memory of a small node, and of whoever verifies it. */
const entriesMax = 1_000_000;

/** What is wrong with a path. A warning concerns only some systems. */
export interface NameFinding {
  /** Relative to the folder; that of a subfolder ends with a slash. */
  readonly path: string;
  readonly why: string;
  readonly isWarning: boolean;
}

interface Directory {
  /** As it is stored. */
  readonly name: string;
  /** Its entries in NFC, and without case. */
  readonly entries: Set<string>;
  readonly folded: Set<string>;
}

/** Checks the names of one folder, in the order of a listing. */
export class FrozenNames {
  readonly #open: Directory[] = [directoryOf("")];

  /** Checks a relative path, and its new subfolders. The path of a folder ends with a slash. */
  *check(path: string): Generator<NameFinding> {
    const open = this.#open;
    const segments = path.split("/");
    let level = 0;
    while (level < segments.length - 1 && open[level + 1]?.name === segments[level]) level++;
    open.length = level + 1;
    for (; level < segments.length; level++) {
      const [segment = "", isLast] = [segments[level], level === segments.length - 1];
      if (isLast && segment === "") return;
      const finding = enter(open[level] as Directory, { segment, level });
      if (finding !== undefined) {
        yield { ...finding, path: isLast ? path : `${segments.slice(0, level + 1).join("/")}/` };
      }
      if (!isLast) open.push(directoryOf(segment));
    }
  }
}

function directoryOf(name: string): Directory {
  return { name, entries: new Set(), folded: new Set() };
}

function enter(
  { entries, folded }: Directory,
  { segment, level }: { readonly segment: string; readonly level: number },
): Omit<NameFinding, "path"> | undefined {
  const name = segment.normalize("NFC");
  const key = foldCase(name);
  const [isTaken, hasTwin] = [entries.has(name), folded.has(key)];
  const isOverLimit = !isTaken && entries.size === entriesMax;
  // One finding is enough for a directory that is too large, and its memory stops growing.
  if (entries.size <= entriesMax) {
    entries.add(name);
    folded.add(key === name ? name : key);
  }
  const fault = isTaken
    ? "a file or folder beside it has the same name"
    : isOverLimit
    ? `its folder has more than ${whole(entriesMax)} entries`
    : level === levelsMax
    ? `it is more than ${levelsMax} levels deep`
    : utf8Of(name).length > segmentBytesMax
    ? `its name is longer than ${segmentBytesMax} bytes`
    : segmentFault(name);
  if (fault !== undefined) return { why: fault, isWarning: false };
  const why = hasTwin
    ? "another name differs from it only in case, which Windows and macOS cannot store"
    : windowsFault(name);
  return why === undefined ? undefined : { why, isWarning: true };
}
