// What simulated users do, on a disk or directly in the pool. Each top folder has an anchor file
// that shows whether it is the shared one. Users never touch anchors, and never knowingly put a
// secret into the shared folder, so any secret that arrives there was misplaced by sync.

import { bare, isFolder, parentOf } from "../../../shared/base/paths.ts";
import { real } from "../world/inodes.ts";
import type { Machine } from "../world/world.ts";
import { bytesOf, type Ledger, textOf } from "./ledger.ts";

/** The files that one user sees, and the operations on them. Names are relative. */
export interface Place {
  readonly owner: string;
  contents(): Map<string, string>;
  write(name: string, text: string): void;
  remove(name: string): void;
  /** Performs renames one after the other. */
  rename(...pairs: readonly (readonly [string, string])[]): void;
  /** Deletes files, then writes their contents under new names, as unpacking an archive does. */
  recreate(...pairs: readonly (readonly [string, string])[]): void;
  /** Makes this user's earlier changes survive a power failure. */
  flush(): void;
}

export const [ignoreFile, pattern] = [".skyringignore", "*.env"];
/** The pattern of the ignore files in subfolders. It matches names that `pattern` does not. */
export const nestedPattern = "*.key";
export const sharedAnchor = "anchor-shared";
/** The user actions that sync should replicate without transferring file content. */
export const renameActs = [
  "move file",
  "move folder",
  "rename top",
  "swap",
  "flatten",
  "wrap",
  "copy",
  "duplicate",
  "rename all",
] as const;
/** Another computer that syncs in the middle of these renames may download a file again. */
export const chainActs = ["shift names", "rotate names"] as const;
export const allActs = [
  ...renameActs,
  ...chainActs,
  "swap",
  "rename top",
  "create",
  "create",
  "create",
  "edit",
  "edit",
  "save",
  "save with backup",
  "reuse name",
  "replace file",
  "revise all",
  "extract again",
  "delete",
  "delete folder",
  "make folder",
  "ignore",
  "ignore",
  "ignore",
  "ignore nested",
  "ignore nested",
  "edit ignore file",
  "edit ignore file",
] as const;
export type Act = typeof allActs[number];

export function isIgnored(name: string): boolean {
  return name.includes(".env");
}

/** The files below `root`. Like most programs, the user's never flush what they write. */
export function onDisk(machine: Machine, root: string): Place {
  let process = machine.spawn();
  const flushes: (() => void)[] = [];
  const run = (action: () => void) => {
    if (!process.isAlive) process = machine.spawn();
    flushes.push(machine.disk.track(() => process.run(action)));
  };
  const path = (name: string) => bare(`${root}/${name}`);
  const makeParent = (name: string) => Deno.mkdirSync(path(parentOf(name)), { recursive: true });
  const walk = (folder: string): [string, string][] =>
    [...real.readDirSync(path(folder))].flatMap(({ name: child, isDirectory }) => {
      const name = folder + child;
      if (child.startsWith(".skyring-")) return [];
      if (isDirectory) return [[`${name}/`, ""], ...walk(`${name}/`)];
      return [[name, textOf(real.readFileSync(path(name)))]];
    });
  return {
    owner: machine.name,
    flush: () => flushes.splice(0).forEach((flush) => flush()),
    contents: () => new Map(walk("").sort()),
    write: (name, text) =>
      run(() => {
        makeParent(`${name}.`);
        if (!isFolder(name)) Deno.writeFileSync(path(name), bytesOf(text));
      }),
    remove: (name) => run(() => Deno.removeSync(path(name), { recursive: true })),
    rename: (...pairs) =>
      run(() => {
        for (const [from, to] of pairs) {
          makeParent(to);
          Deno.renameSync(path(from), path(to));
        }
      }),
    recreate: (...pairs) =>
      run(() => {
        const files = pairs.map(([from, to]) => ({ to, bytes: real.readFileSync(path(from)) }));
        for (const [, to] of pairs) makeParent(to);
        // Deleting in another order lets the files exchange their inode numbers.
        for (const [from] of pairs.toSorted()) Deno.removeSync(path(from));
        machine.disk.flushAll();
        for (const { to, bytes } of files) Deno.writeFileSync(path(to), bytes);
        machine.disk.flushAll();
      }),
  };
}

/** Performs a random user action from `acts`, unless the current files make it impossible. */
export function act(ledger: Ledger, given: Place, acts: readonly Act[]): void {
  const { prng } = ledger.world;
  const pick = (items: readonly string[]) => {
    const hot = items.filter((name) => ledger.hotName.startsWith(name));
    return prng.pick(hot.length > 0 && prng.chance(0.5) ? hot : items) ?? "";
  };
  const contents = given.contents();
  const place = recording(ledger, given);
  const names = [...contents.keys()].filter((name) => !isIgnored(name)).sort();
  const anchors = names.filter((name) => name.includes("anchor"));
  const tops = anchors.map(topOf);
  const isPrivate = (name: string) => !contents.has(topOf(name) + sharedAnchor);
  const usable = names.filter((name) => tops.includes(topOf(name)) && !anchors.includes(name));
  const files = usable.filter((name) =>
    !isFolder(name) && !name.endsWith("~") && !name.includes(ignoreFile)
  );
  const file = pick(files);
  const folder = pick(usable.filter((name) => isFolder(name) && !tops.includes(name)));
  const parent = pick(usable.filter((name) => isFolder(name) && name.split("/").length < 5));
  const [newFile, newFolder] = [parent + pick(["f", "g", "h"]), parent + pick(["x/", "y/", "z/"])];
  const canMove = (from: string, to: string) =>
    from !== "" && !contents.has(to) && !to.startsWith(from) && (isPrivate(to) || !isPrivate(from));
  const inside = names.filter((name) => name.startsWith(folder));
  const newText = (name: string) =>
    ledger.newText(isPrivate(name) ? "secret" : "public", {
      isLarge: ledger.allowsLargeFiles && prng.chance(0.12),
    });
  const spare = `t${ledger.counts["user operation"] ?? 0}`;
  const [top, otherTop, newTop] = [
    pick(tops),
    prng.pick(tops) ?? "",
    pick(["a/", "b/", "c/", "d/", "e/"]),
  ];
  const [above, between] = [parentOf(folder), `${topOf(folder)}${spare}/`];
  const perform: Record<Act, () => unknown> = {
    ...fileActs(ledger, { place, contents, files, file, spare, newText }),
    "create": () => place.write(pick([newFile, `${newFolder}f`]), newText(parent)),
    "delete folder": () => folder && place.remove(folder),
    "make folder": () => contents.has(newFolder) || place.write(newFolder, ""),
    "move file": () => canMove(file, newFile) && place.rename([file, newFile]),
    "move folder": () => canMove(folder, newFolder) && place.rename([folder, newFolder]),
    "rename top": () => contents.has(newTop) || place.rename([top, newTop]),
    "swap": () =>
      top !== otherTop &&
      place.rename([top, `${spare}/`], [otherTop, top], [`${spare}/`, otherTop]),
    "wrap": () => folder && place.rename([folder, between], [between, `${folder}x/`]),
    "flatten": () => {
      if (!folder || tops.includes(above)) return;
      place.rename([folder, between], [above, `${topOf(folder)}old-${spare}/`], [between, above]);
    },
    ...ignoreActs(ledger, given, { parent, spare }),
    "copy": () => {
      for (const name of canMove(folder, newFolder) ? inside : []) {
        place.write(newFolder + name.slice(folder.length), contents.get(name) ?? "");
      }
    },
  };
  if (parent !== "") perform[prng.pick(acts) ?? "create"]();
}

/** The actions on ignore files, and on the files that they exclude. */
function ignoreActs(ledger: Ledger, given: Place, { parent, spare }: Record<string, string>) {
  const { prng } = ledger.world;
  const contents = given.contents();
  const place = recording(ledger, given);
  const isLocal = given.owner !== "pool";
  const toggle = (name: string) => {
    const active = name === ignoreFile ? pattern : nestedPattern;
    // Removing a pattern rightly uploads the user's own files, so they delete those first.
    for (const one of contents.keys()) {
      if (one.startsWith(parentOf(name)) && one.endsWith(active.slice(1))) place.remove(one);
    }
    given.flush();
    if (contents.get(name) !== active) place.write(name, active);
    else if (prng.chance(0.5)) place.remove(name);
    else place.write(name, "*.other");
    given.flush();
  };
  return {
    "ignore": () => {
      if (!isLocal) toggle(ignoreFile);
      else if (contents.get(ignoreFile) === pattern) {
        place.write(`${parent}${spare}.env`, ledger.newText("ignored"));
      }
    },
    "ignore nested": () => {
      ledger.count("nested ignore file");
      if (contents.get(parent + ignoreFile) !== nestedPattern) toggle(parent + ignoreFile);
      if (isLocal) place.write(`${parent}${spare}.env.key`, ledger.newText("ignored"));
    },
    "edit ignore file": () => {
      if (isLocal) ledger.count("local ignore edit");
      toggle(
        prng.pick([...contents.keys()].filter((one) => one.endsWith(ignoreFile))) ?? ignoreFile,
      );
    },
  };
}

interface Selection {
  readonly place: ReturnType<typeof recording>;
  readonly contents: ReadonlyMap<string, string>;
  /** The files that the user may change, and the chosen one, which is "" if there is none. */
  readonly files: readonly string[];
  readonly file: string;
  /** A base name that no file has. */
  readonly spare: string;
  newText(name: string): string;
}

/** The actions on one file and its neighbors. None leaves the file's top folder. */
function fileActs({ world: { prng } }: Ledger, selection: Selection) {
  const { place, contents, files, file, spare, newText } = selection;
  const folder = parentOf(file);
  const shuffled = files.map((name) => ({ name, rank: prng.int(1e6) }))
    .sort((one, other) => one.rank - other.rank).map(({ name }) => name);
  const siblings = shuffled.filter((name) => parentOf(name) === folder);
  const others = shuffled.filter((name) => name !== file && topOf(name) === topOf(file));
  const chain = [file, ...others.slice(0, 1 + prng.int(3))];
  const shifts = chain.map((name, at) => [name, chain[at - 1] ?? folder + spare] as const);
  const renames = siblings.map((name, at) => [name, `${folder}${spare}-${at}`] as const);
  const reuseName = (to: string) => {
    place.rename([file, to]);
    place.write(file, newText(file));
  };
  return {
    "edit": () => file && place.write(file, newText(file)),
    "save": () => {
      if (!file) return;
      place.write(file + spare, newText(file));
      place.rename([file + spare, file]);
    },
    "save with backup": () => file && reuseName(`${file}~`),
    "delete": () => file && place.remove(file),
    "duplicate": () => file && place.write(folder + spare, contents.get(file) ?? ""),
    "reuse name": () => file && reuseName(folder + spare),
    "replace file": () => others[0] && place.rename([file, others[0]]),
    "shift names": () => file && place.rename(...shifts),
    "rotate names": () => file && place.rename(...shifts, [folder + spare, chain.at(-1) ?? file]),
    "rename all": () => place.rename(...renames),
    "revise all": () => {
      place.rename(...renames);
      for (const [, name] of renames) place.write(name, newText(name));
    },
    "extract again": () =>
      place.recreate(
        ...siblings.map((name) =>
          [name, `${folder}${spare}/${name.slice(folder.length)}`] as const
        ),
      ),
  };
}

function topOf(name: string): string {
  return name.slice(0, name.indexOf("/") + 1);
}

/**
 * Wraps a user's file operations to log each one. Contents that the user overwrites or deletes are
 * excluded from the data loss check.
 */
export function recording(
  ledger: Ledger,
  place: Place,
): Omit<Place, "owner" | "contents" | "flush"> {
  const note = (line: string, discarded: readonly string[]) => {
    ledger.count("user operation");
    ledger.trace(`USER ${place.owner}: ${line}`);
    const contents = place.contents();
    for (const name of discarded) ledger.wanted.delete(contents.get(name) ?? "");
  };
  return {
    write(name, text) {
      note(`write ${name} ${text}`, [name]);
      ledger.hotName = name;
      place.write(name, text);
    },
    remove(name) {
      const inside = [...place.contents().keys()].filter((one) =>
        isFolder(name) && one.startsWith(name)
      );
      note(`rm ${name}`, [name, ...inside]);
      place.remove(name);
    },
    rename(...pairs) {
      const replaced = pairs.map(([, to]) => to).filter((to) =>
        !pairs.some(([from]) => from === to)
      );
      note(pairs.map((pair) => `mv ${pair.join(" ")}`).join("; "), replaced);
      if (pairs.some(([, to]) => to.endsWith("~"))) ledger.count("backup");
      place.rename(...pairs);
    },
    recreate(...pairs) {
      note(pairs.map((pair) => `recreate ${pair.join(" as ")}`).join("; "), []);
      place.recreate(...pairs);
    },
  };
}

/** Repeats a user's operations in a folder that sync never touches, to get the expected files. */
export function mirrored(ledger: Ledger, place: Place): Place {
  const copy = onDisk(ledger.world.root.machine, Deno.makeTempDirSync());
  for (const [name, text] of place.contents()) copy.write(name, text);
  const both = (change: (one: Place) => void) => {
    try {
      [copy, place].forEach(change);
    } catch (error) {
      ledger.violate("sole writer", `sync has changed the user's folders: ${error}`);
    }
  };
  return {
    owner: place.owner,
    contents: copy.contents,
    flush: place.flush,
    write: (name, text) => both((one) => one.write(name, text)),
    remove: (name) => both((one) => one.remove(name)),
    rename: (...pairs) => both((one) => one.rename(...pairs)),
    recreate: (...pairs) => both((one) => one.recreate(...pairs)),
  };
}
