// What simulated users do, on a disk or directly in the pool. Each top folder has an anchor file
// that shows whether it is the shared one. Users never touch anchors, and never knowingly put a
// secret into the shared folder, so any secret that arrives there was misplaced by sync.

import { isRefusal } from "../../../shared/base/errors.ts";
import { bare, foldersAround, isFolder, parentFolder } from "../../../shared/sync/sides.ts";
import type { Disk } from "./disk.ts";
import { poolFolder, type World } from "./world.ts";

/** The files that one user sees, and the operations on them. Names are relative. */
export interface Place {
  readonly owner: string;
  contents(): Map<string, string>;
  write(name: string, text: string): void;
  remove(name: string): void;
  /** Performs renames one after the other. */
  rename(...pairs: readonly (readonly [string, string])[]): void;
}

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
] as const;
export const allActs = [
  ...renameActs,
  "swap",
  "rename top",
  "create",
  "create",
  "create",
  "edit",
  "edit",
  "save",
  "delete",
  "delete folder",
  "make folder",
] as const;

export function onDisk(disk: Disk): Place {
  const path = (name: string) => bare(`/${disk.owner}/${name}`);
  const makeParent = (name: string) =>
    disk.mkdirSync(path(parentFolder(name)), { recursive: true });
  return {
    owner: disk.owner,
    contents: () => disk.contents(),
    write(name, text) {
      makeParent(`${name}.`);
      if (!isFolder(name)) disk.writeTextFileSync(path(name), text);
    },
    remove: (name) => disk.removeSync(path(name), { recursive: true }),
    rename(...pairs) {
      for (const [from, to] of pairs) {
        makeParent(to);
        disk.renameSync(path(from), path(to));
      }
    },
  };
}

export function inPool({ pool }: World): Place {
  return {
    owner: "pool",
    contents() {
      const names = pool.namesIn("").map((name) => name.slice(poolFolder.length));
      const folders = [...foldersAround(names)].map((name) => [name, ""] as const);
      return new Map([
        ...folders,
        ...names.map((name) => [name, pool.textOf(poolFolder + name)] as const),
      ]);
    },
    write: (name, text) => void pool.put(poolFolder + name, text),
    remove(name) {
      const whole = poolFolder + name;
      for (const one of isFolder(name) ? pool.namesIn(whole) : [whole]) pool.delete(one);
    },
    async rename(...pairs) {
      try {
        for (
          const [from = "", to = ""] of pairs.map((pair) => pair.map((one) => poolFolder + one))
        ) {
          if (isFolder(from)) await pool.move({ from, to });
          else {
            pool.link(to, pool.get(from).cid, { ...pool.get(from), formerly: from });
            pool.delete(from);
          }
        }
      } catch (error) {
        if (!isRefusal(error)) throw error;
      }
    },
  };
}

/** Performs a random user action from `acts`, unless the current files make it impossible. */
export function act(world: World, given: Place, acts: readonly typeof allActs[number][]): void {
  const pick = (items: readonly string[]) => {
    const hot = items.filter((name) => world.hotName.startsWith(name));
    return world.prng.pick(hot.length > 0 && world.prng.chance(0.5) ? hot : items) ?? "";
  };
  const contents = given.contents();
  const place = recording(world, { place: given, contents });
  const names = [...contents.keys()].sort();
  const topOf = (name: string) => name.slice(0, name.indexOf("/") + 1);
  const anchors = names.filter((name) => name.includes("anchor"));
  const tops = anchors.map(topOf);
  const isPrivate = (name: string) => !contents.has(topOf(name) + sharedAnchor);
  const usable = names.filter((name) => tops.includes(topOf(name)) && !anchors.includes(name));
  const file = pick(usable.filter((name) => !isFolder(name)));
  const folder = pick(usable.filter((name) => isFolder(name) && !tops.includes(name)));
  const parent = pick(usable.filter((name) => isFolder(name) && name.split("/").length < 5));
  const [newFile, newFolder] = [parent + pick(["f", "g", "h"]), parent + pick(["x/", "y/", "z/"])];
  const canMove = (from: string, to: string) =>
    from !== "" && !contents.has(to) && !to.startsWith(from) && (isPrivate(to) || !isPrivate(from));
  const inside = names.filter((name) => name.startsWith(folder));
  const newText = (name: string) => world.newText(isPrivate(name));
  const spare = `t${world.clock.now % 1_000_000}-${world.counts["user operation"] ?? 0}`;
  const [top, otherTop, newTop] = [
    pick(tops),
    world.prng.pick(tops) ?? "",
    pick(["a/", "b/", "c/", "d/", "e/"]),
  ];
  const [above, between] = [parentFolder(folder), `${topOf(folder)}${spare}/`];
  const perform: Record<typeof allActs[number], () => unknown> = {
    "create": () => place.write(pick([newFile, `${newFolder}f`]), newText(parent)),
    "edit": () => file && place.write(file, newText(file)),
    "save": () => {
      if (!file) return;
      place.write(file + spare, newText(file));
      place.rename([file + spare, file]);
    },
    "delete": () => file && place.remove(file),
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
    "copy": () => {
      for (const name of canMove(folder, newFolder) ? inside : []) {
        place.write(newFolder + name.slice(folder.length), contents.get(name) ?? "");
      }
    },
  };
  if (parent !== "") perform[world.prng.pick(acts) ?? "create"]();
}

/**
 * Wraps a user's file operations to log each one. Contents that the user overwrites or deletes are
 * excluded from the data loss check.
 */
function recording(
  world: World,
  { place, contents }: { readonly place: Place; readonly contents: ReadonlyMap<string, string> },
): Omit<Place, "owner" | "contents"> {
  const note = (line: string, discarded: readonly string[]) => {
    world.count("user operation");
    world.trace(`USER ${place.owner}: ${line}`);
    for (const name of discarded) world.wanted.delete(contents.get(name) ?? "");
  };
  return {
    write(name, text) {
      note(`write ${name} ${text}`, [name]);
      world.hotName = name;
      place.write(name, text);
    },
    remove(name) {
      const inside = [...contents.keys()].filter((one) => isFolder(name) && one.startsWith(name));
      note(`rm ${name}`, [name, ...inside]);
      place.remove(name);
    },
    rename(...pairs) {
      note(pairs.map((pair) => `mv ${pair.join(" ")}`).join("; "), pairs.map(([, to]) => to));
      place.rename(...pairs);
    },
  };
}
