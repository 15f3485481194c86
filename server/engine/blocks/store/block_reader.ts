// Reads ranges of files, on the main thread while the disk is fast (disk_pace.ts). Most large
// blocks are read once, so only a second read brings them into the page cache.

import { openSegmentsMax } from "../../../../shared/base/disk_limits.ts";
import { blockBytesMax, chunkBytesLarge } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { DirectReader, type FileRange } from "../../../platform/disk/direct_reader.ts";
import { createDiskPace } from "./disk_pace.ts";

/** So many large blocks are remembered as read: 4 GiB, about what a page cache holds. */
const readLatelyMax = 4_096;

/** Reads of one store. */
export interface BlockReader {
  /** The bytes, or undefined when they are missing. @throws disk errors */
  read(range: FileRange): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** Closes a file before its removal, so that the disk gets the space back. */
  forget(path: string): void;
  close(): void;
}

/** Creates a reader that measures its disk. `now` is in milliseconds. @throws never */
export function createBlockReader(options: { readonly now: () => number }): BlockReader {
  /** Open files; the most recently used one is last. */
  const files = new Map<string, Deno.FsFile>();
  const pace = createDiskPace(options.now);
  const direct = new DirectReader(blockBytesMax);
  const readLately = new RecentMap<string, true>(readLatelyMax);
  const isFirstRead = ({ path, offset }: FileRange) => {
    const place = `${offset} ${path}`;
    const isFirst = readLately.get(place) === undefined;
    readLately.set(place, true);
    return isFirst;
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
      if (range.bytes >= chunkBytesLarge && isFirstRead(range)) {
        const bytes = await direct.read(range);
        if (bytes !== undefined) return bytes;
      }
      try {
        if (pace.isSlow()) return await readAside(range);
        return pace.run(() => readHere(fileAt(range.path), range));
      } catch (thrown) {
        if (thrown instanceof Deno.errors.NotFound) return undefined;
        throw thrown;
      }
    },
    forget,
    close: () => {
      for (const path of files.keys()) forget(path);
    },
  };
}

function readHere(file: Deno.FsFile, range: FileRange): Uint8Array<ArrayBuffer> | undefined {
  const room = new Uint8Array(range.bytes);
  file.seekSync(range.offset, Deno.SeekMode.Start);
  for (let end = 0; end < room.length;) {
    const count = file.readSync(room.subarray(end));
    if (count === null) return undefined;
    end += count;
  }
  return room;
}

/** Opens the file again: asynchronous reads run in parallel, and each needs its own position. */
async function readAside(range: FileRange): Promise<Uint8Array<ArrayBuffer> | undefined> {
  using file = await Deno.open(range.path);
  const room = new Uint8Array(range.bytes);
  await file.seek(range.offset, Deno.SeekMode.Start);
  for (let end = 0; end < room.length;) {
    const count = await file.read(room.subarray(end));
    if (count === null) return undefined;
    end += count;
  }
  return room;
}
