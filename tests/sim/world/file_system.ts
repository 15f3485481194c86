// The runtime's file functions on the calling machine's disk. Each change passes the disk's crash
// points and is recorded for a power failure. An asynchronous call is its synchronous twin,
// delayed.

import fs from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";
import type { Change } from "./disk.ts";
import { Inodes, real, realInfo, removeAll, touch } from "./inodes.ts";
import { delayed, OpenFile } from "./open_file.ts";
import type { Overrides } from "./overrides.ts";
import { currentProcess, type Process, type World } from "./world.ts";

const simulatedCalls = "open stat lstat readDir mkdir remove rename link symlink truncate utime " +
  "chmod writeFile writeTextFile copyFile makeTempDir makeTempFile";
const unchangedCalls = "readFile readTextFile realPath readLink";

export function simulateFileSystem(overrides: Overrides, world: World): void {
  const system = overrides.use(new FileSystem(world));
  for (const name of simulatedCalls.split(" ")) {
    overrides.methods(Deno, { [`${name}Sync`]: Reflect.get(system, name).bind(system) });
  }
  for (const name of `${simulatedCalls} ${unchangedCalls}`.split(" ")) {
    const call = Reflect.get(Deno, `${name}Sync`);
    overrides.methods(Deno, {
      [name]: (process, ...args) => delayed(process, () => call(...args)),
    });
  }
  overrides.methods(Deno, {
    watchFs: system.watchFs.bind(system),
    async *readDir(process, path) {
      yield* await delayed(process, () => system.readDir(process, path));
    },
  });
  simulateDescriptors(overrides);
}

/** The calls of node:fs with which the block store reads. */
function simulateDescriptors(overrides: Overrides): void {
  const { openSync, closeSync } = fs;
  const closers = new Map<number, () => void>();
  const promised = (call: (process: Process, ...args: never[]) => unknown) =>
    Object.assign(() => {}, {
      [promisify.custom](...args: never[]) {
        const process = currentProcess() as Process;
        return delayed(process, () => call(process, ...args));
      },
    });
  const open = (process: Process, path: string) => {
    process.assertAlive();
    const descriptor = openSync(path, "r");
    const close = () => {
      process.cleanups.delete(close);
      closers.delete(descriptor);
      closeSync(descriptor);
    };
    closers.set(descriptor, close);
    process.cleanups.add(close);
    return descriptor;
  };
  const read = ({ machine }: Process, ...args: never[]) => {
    machine.disk.onRead?.(Number(args.at(-1)));
    return { bytesRead: Reflect.apply(fs.readSync, fs, args) };
  };
  overrides.value(fs, "open", promised(open));
  overrides.value(fs, "read", promised(read));
  const { readFileSync } = fs;
  overrides.methods(fs, {
    closeSync: ({ isAlive }, descriptor) =>
      isAlive && (closers.get(descriptor) ?? closeSync)(descriptor),
    readFileSync: ({ machine }, path, ...options) =>
      path === "/proc/sys/kernel/random/boot_id" ? machine.bootId : readFileSync(path, ...options),
    statfsSync({ machine }, path) {
      real.statSync(path);
      const bytes = machine.disk.freeBytes?.();
      if (bytes !== undefined) return { bsize: 1, blocks: 1e7, bfree: bytes, bavail: bytes };
      const free = machine.disk.isFull ? 0 : 2e7;
      return { bsize: 4_096, blocks: 4e7, bfree: free, bavail: free };
    },
  });
}

class FileSystem {
  readonly #inodes: Inodes;
  /** Holds deleted and replaced files until their removal is durable. */
  readonly #removed = real.makeTempDirSync({ prefix: "skyring-removed-" });
  readonly #watchers = new Set<(event: Deno.FsEvent) => void>();
  #removals = 0;

  constructor(world: World) {
    this.#inodes = new Inodes(world);
  }

  stat(_: Process, path: string): Deno.FileInfo {
    return this.#inodes.infoOf(String(path), real.statSync(path));
  }

  lstat(_: Process, path: string): Deno.FileInfo {
    return this.#inodes.infoOf(String(path), real.lstatSync(path));
  }

  readDir({ machine }: Process, path: string): IteratorObject<Deno.DirEntry> {
    machine.disk.onList?.(path);
    return [...real.readDirSync(path)].sort((one, other) => one.name < other.name ? -1 : 1)
      .values();
  }

  open(process: Process, path: string, options: Deno.OpenOptions = { read: true }): OpenFile {
    process.assertAlive();
    const isNew = (options.create || options.createNew) && !realInfo(path);
    let opened: OpenFile | undefined;
    const open = () => {
      const file = real.openSync(path, { ...options, truncate: false });
      if (isNew) this.#inodes.create(path);
      const onChange = () => this.#notify("modify", [path]);
      return opened = new OpenFile(process, {
        path,
        file,
        options,
        inodes: this.#inodes,
        onChange,
      });
    };
    if (isNew) this.#create(process, path, open);
    opened ??= open();
    if (options.truncate && !isNew) opened.truncateSync(0);
    return opened;
  }

  writeFile(process: Process, path: string, bytes: Uint8Array, options?: Deno.WriteFileOptions) {
    const how = { write: true, create: true, truncate: !options?.append, ...options };
    using file = this.open(process, path, how);
    if (options?.mode !== undefined) real.chmodSync(path, options.mode);
    file.writeSync(bytes);
  }

  writeTextFile(process: Process, path: string, text: string, options?: Deno.WriteFileOptions) {
    this.writeFile(process, path, new TextEncoder().encode(text), options);
  }

  copyFile(process: Process, from: string, to: string): void {
    this.writeFile(process, to, real.readFileSync(from), { mode: real.statSync(from).mode ?? 0 });
  }

  truncate(process: Process, path: string, size?: number): void {
    using file = this.open(process, path, { write: true });
    file.truncateSync(size);
  }

  utime(process: Process, path: string, atime: Date | number, mtime: Date | number): void {
    using file = this.open(process, path);
    file.utimeSync(atime, mtime);
    this.#notify("modify", [path]);
  }

  chmod(process: Process, path: string, mode: number): void {
    process.machine.disk.write(
      process,
      `chmod ${basename(path)}`,
      () => real.chmodSync(path, mode),
    );
    this.#inodes.of(path).ctime = new Date();
    this.#notify("modify", [path]);
  }

  mkdir(process: Process, path: string, options?: Deno.MkdirOptions): void {
    if (realInfo(path)) return real.mkdirSync(path, options);
    if (options?.recursive && !realInfo(dirname(path))) this.mkdir(process, dirname(path), options);
    this.#create(process, path, () => {
      real.mkdirSync(path, options);
      this.#inodes.create(path);
    });
  }

  link(process: Process, from: string, to: string): void {
    this.#create(process, to, () => real.linkSync(from, to));
    this.#inodes.of(to).ctime = new Date();
  }

  symlink(process: Process, target: string, path: string): void {
    this.#create(process, path, () => {
      real.symlinkSync(target, path);
      this.#inodes.create(path);
    });
  }

  remove(process: Process, path: string, options?: Deno.RemoveOptions): void {
    const info = realInfo(path);
    const mustFail = !info ||
      info.isDirectory && !options?.recursive && [...real.readDirSync(path)].length > 0;
    if (mustFail) return real.removeSync(path);
    this.#change(process, { kind: "remove", paths: [path] }, () => {
      const saved = join(this.#removed, `${this.#removals++}`);
      real.renameSync(path, saved);
      const release = () => {
        const last = realInfo(saved);
        if (last?.isDirectory || last?.nlink === 1) this.#inodes.free(this.#inodes.of(path, info));
        removeAll(saved);
      };
      return { undo: () => real.renameSync(saved, path), release };
    });
  }

  rename(process: Process, from: string, to: string): void {
    this.#change(process, { kind: "rename", paths: [from, to] }, () => {
      const [saved, replaced] = [join(this.#removed, `${this.#removals++}`), realInfo(to)];
      if (replaced?.isDirectory) real.mkdirSync(saved);
      else if (replaced) real.linkSync(to, saved);
      real.renameSync(from, to);
      this.#inodes.of(to).ctime = new Date();
      const undo = () => {
        // SQLite removes its own files, which the disk does not see.
        if (realInfo(to)) real.renameSync(to, from);
        if (replaced) real.renameSync(saved, to);
      };
      return { undo, release: () => removeAll(saved) };
    });
  }

  makeTempDir(_: Process, options?: Deno.MakeTempOptions): string {
    return this.#inodes.makeTempDir(options);
  }

  makeTempFile(process: Process, { dir, prefix = "", suffix = "" }: Deno.MakeTempOptions = {}) {
    const path = join(dir ?? this.makeTempDir(process), prefix + crypto.randomUUID() + suffix);
    this.open(process, path, { write: true, createNew: true, mode: 0o600 }).close();
    return path;
  }

  watchFs(process: Process, roots: string | string[], { recursive = true } = {}) {
    const isWatched = (path: string) =>
      [roots].flat().some((root) =>
        path === root || (recursive ? path.startsWith(`${root}/`) : dirname(path) === root)
      );
    let stream: ReadableStreamDefaultController<Deno.FsEvent>;
    const watcher = ({ kind, paths }: Deno.FsEvent) => {
      if (!paths.some(isWatched) || process.machine.disk.losesEvent?.()) return;
      const event = { kind, paths: paths.filter(isWatched) };
      process.after(1, () => this.#watchers.has(watcher) && stream.enqueue(event));
    };
    const cancel = () => void this.#watchers.delete(watcher);
    const events = new ReadableStream({
      start: (controller) => void (stream = controller),
      cancel,
    });
    const close = () => void (this.#watchers.delete(watcher) && stream.close());
    this.#watchers.add(watcher);
    process.cleanups.add(cancel);
    return { close, [Symbol.dispose]: close, [Symbol.asyncIterator]: () => events.values() };
  }

  #create(process: Process, path: string, create: () => unknown): void {
    this.#change(process, { kind: "create", paths: [path] }, () => {
      create();
      return { undo: () => removeAll(path) };
    });
  }

  /** Changes directory entries. `perform` returns how to undo the change. */
  #change(
    process: Process,
    { kind, paths: given }: Deno.FsEvent,
    perform: () => Pick<Change, "undo" | "release">,
  ): void {
    const [{ disk }, paths] = [process.machine, given.map((path) => resolve(path))];
    disk.write(process, `${kind} ${paths.map((path) => basename(path)).join(" ")}`, () => {
      const change = perform();
      const flushedBy = paths.map((path) => touch(this.#inodes.of(`${dirname(path)}/.`)));
      disk.record({ ...change, flushedBy, paths, isRename: kind === "rename" });
      this.#notify(kind, paths);
    });
  }

  #notify(kind: Deno.FsEvent["kind"], paths: string[]): void {
    for (const watcher of this.#watchers) watcher({ kind, paths });
  }

  [Symbol.dispose](): void {
    removeAll(this.#removed);
  }
}
