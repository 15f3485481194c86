// The kernel's inode numbers, file times and temporary names differ between runs. This file
// replaces them with values that follow from the seed.

import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { currentProcess, type World } from "./world.ts";

/** The runtime's own file functions, for the simulator's bookkeeping. */
export const real = { ...Deno };

export interface Inode {
  readonly ino: number;
  readonly birthtime: Date;
  mtime: Date;
  ctime: Date;
}

/** The simulated identity and times of the files in one world. */
export class Inodes {
  readonly #known = new Map<string, Inode>();
  readonly #freeNumbers: number[] = [];
  #created = 0;

  constructor(readonly world: World) {}

  /** The inode of an existing file. One that SQLite has created is dated when it is first seen. */
  of(path: string, info = real.lstatSync(path)): Inode {
    return this.#known.get(keyOf(info)) ?? this.#add(info, 2 ** 32 + crc32(path));
  }

  /** Registers a new file, for which the kernel may have reused a number. */
  create(path: string): Inode {
    return this.#add(real.lstatSync(path), this.#freeNumbers.pop() ?? ++this.#created);
  }

  /** Gives a deleted inode's number to the next new file, as ext4 does. */
  free({ ino }: Inode): void {
    this.#freeNumbers.push(ino);
  }

  infoOf(path: string, info: Deno.FileInfo): Deno.FileInfo {
    const inode = this.of(path, info);
    // Deno reports this time in whole seconds.
    const ctime = new Date(inode.ctime.getTime() - inode.ctime.getMilliseconds());
    const birthtime = currentProcess()?.machine.disk.hasBirthTimes === false
      ? null
      : inode.birthtime;
    const ino = inode.ino + (currentProcess()?.machine.disk.roundsInodes ? 2 ** 60 : 0);
    return { ...info, ...inode, ino, birthtime, ctime, atime: inode.mtime, dev: 1 };
  }

  /**
   * Creates a folder that is removed with the world. Paths appear in records, so its name must
   * follow from the seed. A concurrent run that draws the same name waits for the folder's lock.
   */
  makeTempDir({ dir = tmpdir(), prefix = "skyring-" } = {}): string {
    const path = join(dir, `${prefix}${real.uid()}-${1e8 + this.world.prng.int(9e8)}`);
    const lock = lockFolder(path);
    for (const { name } of real.readDirSync(path)) removeAll(join(path, name));
    this.create(path);
    this.world.root.cleanups.add(() => {
      if (isAt(path, lock)) removeAll(path);
      lock.close();
      this.#known.clear();
      this.#created = this.#freeNumbers.length = 0;
    });
    return path;
  }

  #add(info: Deno.FileInfo, ino: number): Inode {
    const now = new Date();
    const inode = { ino, birthtime: now, mtime: now, ctime: now };
    this.#known.set(keyOf(info), inode);
    return inode;
  }
}

export function touch(inode: Inode): Inode {
  inode.mtime = inode.ctime = new Date();
  return inode;
}

export function realInfo(path: string): Deno.FileInfo | undefined {
  try {
    return real.lstatSync(path);
  } catch {
    return undefined; // the caller's own operation reports the reason
  }
}

export function removeAll(path: string): void {
  if (realInfo(path)) real.removeSync(path, { recursive: true });
}

function keyOf({ dev, ino, birthtime }: Deno.FileInfo): string {
  return `${dev} ${ino} ${birthtime?.getTime()}`;
}

/** Creates a folder if necessary, and waits until no other run has it. */
export function lockFolder(path: string): Deno.FsFile {
  for (;;) {
    real.mkdirSync(path, { recursive: true, mode: 0o700 });
    const lock = real.openSync(path);
    lock.lockSync(true);
    // The run that held the lock has removed the folder.
    if (isAt(path, lock)) return lock;
    lock.close();
  }
}

function isAt(path: string, file: Deno.FsFile): boolean {
  return realInfo(path)?.ino === file.statSync().ino;
}
