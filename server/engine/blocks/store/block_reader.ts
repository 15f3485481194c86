// Reads ranges of files, on the main thread while the disk is fast (disk_pace.ts). Most large
// blocks are read once, so only a second read brings them into the page cache.

import { openSegmentsMax } from "../../../../shared/base/disk_limits.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { DirectReader, type FileRange } from "../../../platform/disk/direct_reader.ts";
import { isOfLargeLeaf } from "../shards/shard_format.ts";
import { createDiskPace } from "./disk_pace.ts";

/** So many large blocks are remembered as read or cached: 4 GiB, about what a page cache holds. */
const cachedMax = 4_096;

/** Reads of one store. */
export interface BlockReader {
  /** The bytes, or undefined when they are missing. @throws disk errors */
  read(range: FileRange): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** Notes that the page cache has a range, so that its first read goes there. */
  noteCached(range: FileRange): void;
  /** Reads all large blocks from the disk again, since the cache may hide a fault. */
  doubtCache(): void;
  /** Closes a file before its removal, so that the disk gets the space back. */
  forget(path: string): void;
  /** Closes all files. A later read opens its file again. */
  close(): void;
}

export interface ReaderOptions {
  /** Milliseconds. */
  readonly now: () => number;
  /** Gives memory for a block, with any content. By default it is new memory. */
  readonly allocate?: ((bytes: number) => Uint8Array<ArrayBuffer>) | undefined;
}

/** Creates a reader that measures its disk. @throws never */
export function createBlockReader(options: ReaderOptions): BlockReader {
  const { allocate = (bytes: number) => new Uint8Array(bytes) } = options;
  /** Open files; the most recently used one is last. */
  const files = new Map<string, Deno.FsFile>();
  const pace = createDiskPace(options.now);
  const direct = new DirectReader(blockBytesMax);
  const cached = new RecentMap<string, true>(cachedMax);
  /** Notes a range as cached. @returns whether it is large, and was not noted before */
  const isNewToCache = ({ path, offset, bytes }: FileRange) => {
    if (!isOfLargeLeaf(bytes)) return false;
    const place = `${offset} ${path}`;
    const isNew = cached.get(place) === undefined;
    cached.set(place, true);
    return isNew;
  };
  const forget = (path: string) => {
    files.get(path)?.close();
    files.delete(path);
  };
  const fileAt = (path: string): Deno.FsFile => {
    const file = files.get(path) ?? Deno.openSync(path);
    files.delete(path);
    files.set(path, file);
    for (const oldest of files.keys()) {
      if (files.size <= openSegmentsMax) break;
      forget(oldest);
    }
    return file;
  };
  return {
    read: async (range) => {
      const room = allocate(range.bytes);
      if (isNewToCache(range) && await direct.read(range, room)) return room;
      try {
        const isWhole = pace.isSlow()
          ? await readAside(range, room)
          : pace.run(() => readHere(fileAt(range.path), range, room));
        return isWhole ? room : undefined;
      } catch (thrown) {
        if (thrown instanceof Deno.errors.NotFound) return undefined;
        throw thrown;
      }
    },
    noteCached: (range) => void isNewToCache(range),
    doubtCache: () => cached.clear(),
    forget,
    close: () => {
      for (const path of files.keys()) forget(path);
    },
  };
}

/** Fills `room`. @returns false when the file ends before */
function readHere(file: Deno.FsFile, { offset }: FileRange, room: Uint8Array): boolean {
  file.seekSync(offset, Deno.SeekMode.Start);
  for (let end = 0; end < room.length;) {
    const count = file.readSync(room.subarray(end));
    if (count === null) return false;
    end += count;
  }
  return true;
}

/** Opens the file again: asynchronous reads run in parallel, and each needs its own position. */
async function readAside({ path, offset }: FileRange, room: Uint8Array): Promise<boolean> {
  using file = await Deno.open(path);
  await file.seek(offset, Deno.SeekMode.Start);
  for (let end = 0; end < room.length;) {
    const count = await file.read(room.subarray(end));
    if (count === null) return false;
    end += count;
  }
  return true;
}
