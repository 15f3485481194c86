// Where an upload-only sync stores a local file. Its "namesakes" in the pool are the files with its
// name or a numbered form of it, such as `run.csv` and `run (2).csv`. In order of preference:
//
//   1. nowhere, if this content was uploaded before, even if someone has since moved or deleted it
//   2. nowhere, if a namesake has this content
//   3. over a namesake whose whole content is the beginning of the file, as when a log has grown
//   4. under the first name that is free
//
// Invariant: no byte of a current file in the pool is ever replaced by another.

import { isFolder, numberedName, outermostIn, splitExtension } from "../base/paths.ts";
import { kindOf } from "../files/file_attributes.ts";
import { type Content, isSameStamp, type Sides } from "./sides.ts";

/** The contents that a local file may equal, or begin with. */
export interface UploadCheck {
  readonly name: string;
  readonly contents: readonly Content[];
  readonly beginnings: readonly Content[];
}

/** Both sides after those checks. */
interface CheckedUploads extends Sides {
  readonly cids: ReadonlyMap<string, readonly string[]>;
  readonly beginnings: ReadonlyMap<string, readonly string[]>;
}

/** The pool's name for each file to upload, and the stored content of each other file. */
export interface UploadPlaces {
  readonly targets: ReadonlyMap<string, string>;
  readonly stored: ReadonlyMap<string, Content>;
}

type Namesake = readonly [name: string, file: Content];

/** The inverse of numberedName(). @returns undefined for a name without a number */
export function unnumberedName(name: string): string | undefined {
  const [stem, extension] = splitExtension(name);
  const plain = stem.replace(/(?<=[^/]) \([1-9]\d*\)$/, "");
  return plain === stem ? undefined : plain + extension;
}

/** Lists what must be read from the new and changed files. */
export function uploadChecks(sides: Sides): UploadCheck[] {
  const namesakesOf = namesakeFinder(sides);
  return [...sides.here].flatMap(([name, local]) => {
    const base = sides.common.get(name);
    if (isFolder(name) || outermostIn(name, sides.held) !== undefined) return [];
    if (base !== undefined && isSameStamp(local, base)) return [];
    const namesakes = namesakesOf(name).map(([, file]) => file);
    const contents = [...base ? [base] : [], ...namesakes]
      .filter((file) => file.size === local.size && kindOf(file) === kindOf(local));
    // Each candidate costs a read of the file, and a reused name can have thousands of namesakes.
    const own = namesakes.find(({ cid }) => cid === base?.cid);
    const beginnings = (own ? [own] : namesakes.slice(-1)).filter((file) =>
      file.size < local.size && kindOf(file) === "file" && kindOf(local) === "file"
    );
    return contents.length + beginnings.length > 0 ? [{ name, contents, beginnings }] : [];
  });
}

/**
 * Decides where these local files go.
 * @param irreplaceable the files for which the pool has refused to replace a namesake
 */
export function placeUploads(
  names: readonly string[],
  { sides, irreplaceable }: { sides: CheckedUploads; irreplaceable: ReadonlySet<string> },
): UploadPlaces {
  const { here, there, common, cids, beginnings } = sides;
  const namesakesOf = namesakeFinder(sides);
  const [targets, stored] = [new Map<string, string>(), new Map<string, Content>()];
  const claimed = new Set<string>();
  for (const name of names) {
    const [local, base, namesakes] = [here.get(name), common.get(name), namesakesOf(name)];
    if (local === undefined) continue;
    const has = (file: Content) =>
      kindOf(file) === kindOf(local) && cids.get(name)?.includes(file.cid) === true;
    const same = base && (isSameStamp(local, base) || has(base))
      ? base
      : namesakes.find(([, file]) => has(file))?.[1];
    if (same !== undefined) {
      stored.set(name, same);
      continue;
    }
    // A local file such as `run (2).csv` keeps its own name.
    const isOpen = (one: string) => !claimed.has(one) && (one === name || !here.has(one));
    let target = namesakes.findLast(([one, { cid }]) =>
      !irreplaceable.has(name) && isOpen(one) && beginnings.get(name)?.includes(cid)
    )?.[0];
    for (let number = 1; target === undefined; number++) {
      const next = number === 1 ? name : numberedName(name, number);
      if (isOpen(next) && !there.has(next)) target = next;
    }
    claimed.add(target);
    targets.set(name, target);
  }
  return { targets, stored };
}

/** Returns a function that lists a name's namesakes, with the highest number last. */
function namesakeFinder({ there }: Sides): (name: string) => Namesake[] {
  const numbered = Map.groupBy(there, ([name]) => unnumberedName(name));
  return (name) => {
    const own = there.get(name);
    const others = (numbered.get(name) ?? [])
      .sort(([one], [other]) => one.length - other.length || (one < other ? -1 : 1));
    return own === undefined ? others : [[name, own], ...others];
  };
}
