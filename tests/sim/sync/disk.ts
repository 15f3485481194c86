// A file system in memory, behind the functions of `Deno` that sync uses. As on ext4, any fsync
// makes all names durable, a file's content needs its own fsync, and inode numbers are reused.

import { basename, dirname } from "node:path";
import type { Prng } from "../../../shared/base/prng.ts";
import type { Scheduler } from "./scheduler.ts";

interface Inode {
  readonly ino: number;
  readonly born: number;
  children?: Map<string, Inode>;
  mode: number;
  text: string;
  mtime: number;
  ctime: number;
  flushed?: Pick<Inode, "text" | "mtime" | "ctime">;
}

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
/** One error object for all failed lookups. Creating one each time would dominate the run time. */
const notFound = new Deno.errors.NotFound("No such file or directory (os error 2)");

/** The disk of one computer. Its paths begin with `/OWNER`. */
export class Disk {
  /** Receives each changed path, as a watcher would. */
  onChange: (path: string) => void = () => {};
  /** Called before a folder is listed, so that a user can act in the middle of a scan. */
  onList: () => void = () => {};
  readonly owner: string;
  readonly #clock: Scheduler;
  readonly #root: Inode;
  readonly #freeNumbers: number[] = [];
  /** The entries that each changed folder had at the last fsync. A power cut may restore them. */
  readonly #unflushed = new Map<Inode, Map<string, Inode>>();
  #inodes = 0;

  constructor(owner: string, clock: Scheduler) {
    this.owner = owner;
    this.#clock = clock;
    this.#root = this.#create(true);
  }

  /** The text of each file by its relative name. Folders end with a slash, and have no text. */
  contents(): Map<string, string> {
    return new Map(this.#walk().map(([name, { text }]) => [name, text]));
  }

  /** Loses unflushed changes. A file returns to its flushed content, or becomes empty. */
  cutPower(prng: Prng): void {
    if (prng.chance(0.7)) { for (const [folder, old] of this.#unflushed) folder.children = old; }
    this.#unflushed.clear();
    this.#freeNumbers.length = 0;
    for (const [, inode] of this.#walk()) {
      if (inode.children || inode.flushed?.text === inode.text) continue;
      Object.assign(inode, prng.chance(0.5) && inode.flushed || { text: "" });
    }
  }

  lstatSync(path: string): object {
    return infoOf(this.#at(path));
  }

  readDirSync(path: string): Iterable<object> {
    this.onList();
    return [...this.#at(path).children ?? []]
      .map(([name, { children }]) => ({ name, isDirectory: children !== undefined }));
  }

  mkdirSync(path: string, { recursive = false } = {}): void {
    if (recursive && this.#find(path)?.children) return;
    if (this.#find(path)) throw new Deno.errors.AlreadyExists(path);
    if (recursive) this.mkdirSync(dirname(path), { recursive });
    this.#setEntry(path, this.#create(true));
  }

  removeSync(path: string, { recursive = false } = {}): void {
    const { children, ino } = this.#at(path);
    if (children?.size && !recursive) throw new Error("Directory not empty (os error 39)");
    if (children) this.#freeNumbers.push(ino);
    this.#setEntry(path, undefined);
  }

  renameSync(from: string, to: string): void {
    if (this.#find(to)?.children?.size || to.startsWith(`${from}/`)) {
      throw new Error("Invalid argument (os error 22)");
    }
    this.linkSync(from, to);
    this.#setEntry(from, undefined);
  }

  linkSync(from: string, to: string): void {
    const inode = this.#at(from);
    this.#setEntry(to, inode);
    inode.ctime = this.#clock.now;
  }

  chmodSync(path: string, mode: number): void {
    Object.assign(this.#at(path), { mode, ctime: this.#clock.now });
  }

  utimeSync(path: string, _accessed: Date, modified: Date): void {
    Object.assign(this.#at(path), { mtime: modified.getTime(), ctime: this.#clock.now });
  }

  readTextFileSync(path: string): string {
    return this.#at(path).text;
  }

  writeTextFileSync(path: string, text: string): void {
    if (!this.#find(path)) this.#setEntry(path, this.#create(false));
    this.#write(this.#at(path), text);
    this.onChange(path);
  }

  openSync(path: string, { create = false } = {}): object {
    if (create && !this.#find(path)) this.#setEntry(path, this.#create(false));
    const inode = this.#at(path);
    let position = 0;
    const calls = {
      stat: () => infoOf(inode),
      tryLock: () => true,
      seek: (to: number) => position = to,
      truncate: (length: number) => this.#write(inode, inode.text.slice(0, length)),
      read: (buffer: Uint8Array) => {
        const { written } = encoder.encodeInto(inode.text.slice(position), buffer);
        position += written;
        return written || null;
      },
      write: (bytes: Uint8Array) => {
        this.#write(inode, inode.text.slice(0, position) + decoder.decode(bytes));
        position += bytes.length;
        return bytes.length;
      },
      sync: () => {
        inode.flushed = { text: inode.text, mtime: inode.mtime, ctime: inode.ctime };
        this.#unflushed.clear();
      },
    };
    const file: Record<string, unknown> = { close: () => {}, [Symbol.dispose]: () => {} };
    for (const [name, call] of Object.entries(calls)) {
      file[`${name}Sync`] = call;
      file[name] = (value: never) => this.#clock.turn(this.owner).then(() => call(value));
    }
    return file;
  }

  #create(isFolder: boolean): Inode {
    const born = ++this.#clock.now;
    const kind = isFolder ? { mode: 0o755, children: new Map() } : { mode: 0o644 };
    const ino = this.#freeNumbers.pop() ?? ++this.#inodes;
    return { ino, born, mtime: born, ctime: born, text: "", ...kind };
  }

  #write(inode: Inode, text: string): void {
    inode.text = text;
    inode.mtime = inode.ctime = ++this.#clock.now;
  }

  #setEntry(path: string, inode: Inode | undefined): void {
    const folder = this.#at(dirname(path));
    if (folder.children === undefined) throw new Deno.errors.NotADirectory(path);
    if (!this.#unflushed.has(folder)) this.#unflushed.set(folder, new Map(folder.children));
    if (inode) folder.children.set(basename(path), inode);
    else folder.children.delete(basename(path));
    folder.mtime = folder.ctime = this.#clock.now;
    this.onChange(path);
  }

  #find(path: string): Inode | undefined {
    let inode: Inode | undefined = this.#root;
    for (const segment of path.split("/").slice(2)) {
      if (segment !== "" && segment !== ".") inode = inode?.children?.get(segment);
    }
    return inode;
  }

  #at(path: string): Inode {
    const inode = this.#find(path);
    if (inode === undefined) throw notFound;
    return inode;
  }

  #walk(folder = this.#root, above = ""): [string, Inode][] {
    return [...folder.children ?? []].flatMap(([child, inode]): [string, Inode][] => {
      const name = above + child + (inode.children ? "/" : "");
      return child.startsWith(".skyring-") ? [] : [[name, inode], ...this.#walk(inode, name)];
    });
  }
}

/** Redirects Deno's file functions to these disks, and `Date.now()` to the virtual clock. */
export function mountDisks(disks: readonly Disk[], clock: Scheduler): Disposable {
  // A fallback disk for paths that no computer owns, such as "/". It bypasses the scheduler.
  const system = new Disk("", { now: 0, turn: () => Promise.resolve() } as unknown as Scheduler);
  const diskOf = (path: string) =>
    disks.find(({ owner }) => path.startsWith(`/${owner}`)) ?? system;
  const replaced: Record<string, unknown> = { realPathSync: String, hostname: () => "sim" };
  // deno-fmt-ignore
  const names = [
    "stat", "lstat", "readDir", "mkdir", "remove", "rename", "link", "chmod", "utime", "open",
    "readTextFile", "writeTextFile",
  ];
  for (const name of names) {
    const method = Reflect.get(system, name === "stat" ? "lstatSync" : `${name}Sync`);
    const call = (path: string, ...more: unknown[]) => method.call(diskOf(path), path, ...more);
    replaced[`${name}Sync`] = call;
    replaced[name] = async (path: string, ...more: unknown[]) => {
      if (diskOf(path) !== system) await clock.turn(diskOf(path).owner);
      return call(path, ...more);
    };
  }
  const real = Object.keys(replaced).map((name) => [name, Reflect.get(Deno, name)]);
  const { now } = Date;
  Object.assign(Deno, replaced);
  Date.now = () => clock.now;
  return {
    [Symbol.dispose]: () => {
      Object.assign(Deno, Object.fromEntries(real));
      Date.now = now;
    },
  };
}

function infoOf({ ino, born, children, mode, text, mtime, ctime }: Inode): object {
  return {
    isFile: !children,
    isDirectory: Boolean(children),
    isSymlink: false,
    ino,
    mode,
    dev: 1,
    size: text.length,
    birthtime: new Date(born),
    mtime: new Date(mtime),
    // Round ctime down to whole seconds, as the real Deno.stat() does.
    ctime: new Date(ctime - ctime % 1_000),
  };
}
