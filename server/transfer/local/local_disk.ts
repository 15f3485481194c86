// What kind of disk a folder lies on, and under which paths it holds names.

import { dirname, join } from "node:path";
import { infoAt, isAbsence, type LocalEntry } from "./local_entry.ts";
import { localPath } from "./local_name.ts";

/** How a disk treats names and permissions. */
export interface DiskHabits {
  readonly ignoresCase: boolean;
  /** Whether every file shows permissions for all users, as on FAT and on Windows' disks in WSL. */
  readonly fakesModes: boolean;
  /** Whose rules names must follow. FAT and shares of Windows have that system's everywhere. */
  readonly system: typeof Deno.build.os;
}

/** The top folder of a mounted disk. */
export interface MountPoint {
  readonly path: string;
  /** When that folder was made, in ms since the epoch; 0 if the disk does not say. */
  readonly born: number;
}

/** Tells a disk from the others, by its top folder. It may change when the disk is mounted anew. */
export function diskIdOf({ device, born = 0 }: LocalEntry): string {
  return `${device}:${born}`;
}

/**
 * The paths below `root` at which something is mounted. A folder that is bound there from the same
 * disk has no device of its own, so only this list shows it. Source: proc_pid_mountinfo(5)
 */
export function mountPointsIn(root: string): ReadonlySet<string> {
  try {
    const top = join(Deno.realPathSync(root), "/");
    const paths = Deno.readTextFileSync("/proc/self/mountinfo").split("\n").map((line) =>
      (line.split(" ")[4] ?? "")
        .replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)))
    );
    const inside = paths.filter((path) => path.startsWith(top));
    return new Set(inside.map((path) => join(root, path.slice(top.length))));
  } catch {
    return new Set(); // only Linux has the list, and Deno shows it only with all permissions
  }
}

/** Finds the habits with a small file. A disk that takes none counts as usual for its system. */
export function habitsOf(folder: string): DiskHabits {
  const { os } = Deno.build;
  const name = `.skyring-probe-${crypto.randomUUID()}`;
  const isThere = (other: string) => {
    try {
      return infoAt(join(folder, other)) !== undefined;
    } catch {
      return false; // the disk refuses that name, so it takes it for no other one
    }
  };
  try {
    Deno.writeFileSync(join(folder, name), new Uint8Array(0), { mode: 0o600 });
    const habits = {
      fakesModes: ((infoAt(join(folder, name))?.mode ?? 0) & 0o004) !== 0,
      ignoresCase: isThere(name.toUpperCase()),
      system: isThere(`${name}.`) ? "windows" : os,
    };
    Deno.removeSync(join(folder, name));
    return habits;
  } catch {
    return { ignoresCase: os === "darwin" || os === "windows", fakesModes: false, system: os };
  }
}

/** Where the disk is mounted that a path lies on, or would lie on. @throws the system's error */
export function mountPointOf(wanted: string): MountPoint {
  let path: string;
  try {
    path = Deno.realPathSync(wanted);
  } catch (error) {
    if (!isAbsence(error) || dirname(wanted) === wanted) throw error;
    return mountPointOf(dirname(wanted));
  }
  const { dev } = Deno.statSync(path);
  while (dirname(path) !== path && Deno.statSync(dirname(path)).dev === dev) path = dirname(path);
  return { path, born: Deno.statSync(path).birthtime?.getTime() ?? 0 };
}

/**
 * Makes a function like localPath() that finds files and folders which exist in another Unicode
 * form. It remembers the folders that it has read, and throws as localPath() does.
 */
export function pathFinder(root: string): (name: string, system?: typeof Deno.build.os) => string {
  const listings = new Map<string, ReadonlyMap<string, readonly string[]>>();
  const formsIn = (folder: string) => {
    try {
      const names = [...Deno.readDirSync(folder)].map(({ name }) => name);
      return Map.groupBy(names, (name) => name.normalize("NFC"));
    } catch {
      return new Map(); // it is still to be made, or else writing into it tells what is wrong
    }
  };
  const step = (folder: string, segment: string) => {
    if (segment.normalize("NFD") === segment.normalize("NFC")) return join(folder, segment);
    const listing = listings.get(folder) ?? formsIn(folder);
    listings.set(folder, listing);
    const forms: readonly string[] = listing.get(segment.normalize("NFC")) ?? [];
    return join(folder, forms.includes(segment) ? segment : forms[0] ?? segment);
  };
  return (name, system) => {
    localPath(root, name, system);
    return name.split("/").reduce(step, root);
  };
}
