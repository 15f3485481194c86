// An open file on a simulated disk, with the interface of Deno.FsFile.

import { basename } from "node:path";
import { blocksFolder, reservePath } from "../../../server/platform/disk/disk_space.ts";
import { type Inode, type Inodes, real, touch } from "./inodes.ts";
import type { Process } from "./world.ts";

const sectorBytes = 512;
/** Waiting for a real lock would block the simulator's only thread. */
const lockPollMs = 10;
/** Each node fills a reserve of 16 MiB, but reads only its first bytes, so the rest is a hole. */
const reserveSuffix = reservePath(blocksFolder(""));

/** Performs a disk call now, and returns its result or error after the disk's delay. */
export function delayed<Result>(process: Process, call: () => Result): Promise<Result> {
  const done = process.sleep(process.machine.disk.delayMs("other"));
  try {
    const result = call();
    return done.then(() => result);
  } catch (error) {
    return done.then(() => Promise.reject(error));
  }
}

export class OpenFile {
  readonly #file: Deno.FsFile;
  readonly #inode: Inode;
  /** A second descriptor, which can read old content and undo writes after the file is closed. */
  readonly #undoFile: Deno.FsFile | undefined;
  #undoUsers = 1;

  constructor(
    readonly process: Process,
    readonly opened: {
      path: string;
      file: Deno.FsFile;
      options: Deno.OpenOptions;
      inodes: Inodes;
      onChange: () => void;
    },
  ) {
    const { path, file, options, inodes } = opened;
    this.#file = file;
    this.#inode = inodes.of(path, file.statSync());
    if (options.write || options.append) this.#undoFile = openForUndo(path);
    process.cleanups.add(this.close);
  }

  readonly close = (): void => {
    if (!this.process.cleanups.delete(this.close)) return;
    this.#file.close();
    this.#release();
  };

  [Symbol.dispose](): void {
    this.close();
  }

  readSync(bytes: Uint8Array): number | null {
    return this.#file.readSync(bytes);
  }

  seekSync(offset: number, whence: Deno.SeekMode): number {
    return this.#file.seekSync(offset, whence);
  }

  statSync(): Deno.FileInfo {
    return this.opened.inodes.infoOf(this.opened.path, this.#file.statSync());
  }

  tryLockSync(isExclusive?: boolean): boolean {
    return this.#file.tryLockSync(isExclusive);
  }

  utimeSync(_: unknown, mtime: Date | number): void {
    touch(this.#inode).mtime = new Date(typeof mtime === "number" ? mtime * 1_000 : mtime);
  }

  writeSync(bytes: Uint8Array): number {
    return this.#write("write", () => {
      this.process.machine.disk.requireSpace();
      const { Current, End } = Deno.SeekMode;
      const start = this.#file.seekSync(0, this.opened.options.append ? End : Current);
      this.#record(start, start + bytes.length);
      this.process.world.counts.bytes += bytes.length;
      if (!this.opened.path.endsWith(reserveSuffix)) return this.#file.writeSync(bytes);
      this.#writeSparse(start, bytes);
      return bytes.length;
    });
  }

  truncateSync(size = 0): void {
    this.#write("truncate", () => {
      this.#record(size, Infinity);
      this.#file.truncateSync(size);
    });
  }

  syncSync(): void {
    this.#write("fsync", this.process.machine.disk.startFlush(this.#inode));
  }

  async sync(): Promise<void> {
    const { disk } = this.process.machine;
    const finish = disk.startFlush(this.#inode);
    await this.process.sleep(disk.delayMs("fsync"));
    await delayed(this.process, () => this.#write("fsync", finish));
  }

  async lock(isExclusive?: boolean): Promise<void> {
    while (!await this.tryLock(isExclusive)) await this.process.sleep(lockPollMs);
  }

  readonly syncData = this.sync;
  readonly syncDataSync = this.syncSync;
  readonly read = this.#async(this.readSync);
  readonly seek = this.#async(this.seekSync);
  readonly stat = this.#async(this.statSync);
  readonly tryLock = this.#async(this.tryLockSync);
  readonly utime = this.#async(this.utimeSync);
  readonly write = this.#async(this.writeSync);
  readonly truncate = this.#async(this.truncateSync);

  get readable(): ReadableStream<Uint8Array> {
    return new ReadableStream(
      {
        pull: async (stream) => {
          const bytes = new Uint8Array(65_536);
          const count = await this.read(bytes);
          if (count !== null) return stream.enqueue(bytes.subarray(0, count));
          this.close();
          stream.close();
        },
        cancel: this.close,
      },
      { highWaterMark: 0 },
    );
  }

  #async<Args extends unknown[], Result>(call: (...args: Args) => Result) {
    return (...args: Args) => delayed(this.process, () => call.apply(this, args));
  }

  #write<Result>(verb: string, perform: () => Result): Result {
    const what = `${verb} ${basename(this.opened.path)}`;
    return this.process.machine.disk.write(this.process, what, perform);
  }

  /** Stores only what falls into the file's first sector, and extends the file over the rest. */
  #writeSparse(start: number, bytes: Uint8Array): void {
    const [file, end] = [this.#file, start + bytes.length];
    file.writeSync(bytes.subarray(0, Math.max(0, sectorBytes - start)));
    if (file.statSync().size < end) file.truncateSync(end);
    file.seekSync(end, Deno.SeekMode.Start);
  }

  /** Saves a range before it changes. A lost append may leave some of its sectors behind. */
  #record(start: number, end: number): void {
    const [file, { world, machine }] = [this.#undoFile, this.process];
    if (file === undefined) return;
    const { size } = file.statSync();
    const old = new Uint8Array(Math.max(0, Math.min(end, size) - start));
    file.seekSync(start, Deno.SeekMode.Start);
    file.readSync(old);
    this.#undoUsers++;
    machine.disk.record({
      flushedBy: [touch(this.#inode)],
      release: () => this.#release(),
      undo() {
        const isTorn = start === size && end !== Infinity && world.prng.chance(0.5);
        const sectors = isTorn ? world.prng.int(Math.ceil((end - start) / sectorBytes)) : 0;
        file.truncateSync(size + sectors * sectorBytes);
        file.seekSync(start, Deno.SeekMode.Start);
        file.writeSync(old);
      },
    });
    this.opened.onChange();
  }

  #release(): void {
    if (--this.#undoUsers === 0) this.#undoFile?.close();
  }
}

/** A file can be created read-only and still be written through its first descriptor. */
function openForUndo(path: string): Deno.FsFile {
  const mode = real.statSync(path).mode ?? 0o600;
  real.chmodSync(path, mode | 0o600);
  const file = real.openSync(path, { read: true, write: true });
  real.chmodSync(path, mode);
  return file;
}
