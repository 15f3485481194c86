// Reads file ranges with direct I/O (direct_io.ts), off the main thread. It throws only for
// unreadable sectors. After any other error, the caller falls back to a buffered read.

import fs from "node:fs";
import { promisify } from "node:util";
import { Semaphore } from "../work/semaphore.ts";
import { alignedMemory, hasDirectIo, pageBytes, wholePages } from "./direct_io.ts";
import { isUnreadable } from "./disk_errors.ts";

/** The disk has the next request while one is answered. Each needs its own buffer. */
const readsAtOnce = 3;

/** A file that is open for as long as reads of it run or wait. */
interface SharedFile {
  readonly opened: Promise<number>;
  readers: number;
}

/** What to read. */
export interface FileRange {
  readonly path: string;
  readonly offset: number;
  readonly bytes: number;
}

/** Direct reads from one file system. Its buffers exist from the first read on. */
export class DirectReader {
  readonly #bufferBytes: number;
  readonly #places = new Semaphore(() => readsAtOnce);
  readonly #buffers: Uint8Array[] = [];
  /** Reads of shards come in groups, and to open the file costs as much as to read one. */
  readonly #files = new Map<string, SharedFile>();
  readonly #open = promisify(fs.open);
  readonly #read = promisify(fs.read);
  #isSupported = hasDirectIo;

  /** @param bytesMax the most bytes of one range */
  constructor(bytesMax: number) {
    this.#bufferBytes = bytesMax + 2 * pageBytes;
  }

  /**
   * Reads a file range into the buffer `room`.
   * @returns false if the caller must fall back to a buffered read
   * @throws EIO
   */
  async read(range: FileRange, room: Uint8Array): Promise<boolean> {
    if (!this.#isSupported) return false;
    const { path } = range;
    const file = this.#files.get(path) ??
      { opened: this.#open(path, fs.constants.O_RDONLY | fs.constants.O_DIRECT), readers: 0 };
    this.#files.set(path, file);
    file.readers++;
    let handle: number | undefined;
    try {
      handle = await file.opened;
      return await this.#readInto(room, { ...range, handle });
    } catch (thrown) {
      if (isUnreadable(thrown)) throw thrown;
      if (Reflect.get(Object(thrown), "code") === "EINVAL") this.#isSupported = false;
      return false;
    } finally {
      if (--file.readers === 0) {
        this.#files.delete(path);
        if (handle !== undefined) closeQuietly(handle);
      }
    }
  }

  /** Drops the buffers that no read is using. */
  dropBuffers(): void {
    this.#buffers.length = 0;
  }

  async #readInto(
    room: Uint8Array,
    { handle, offset, bytes }: FileRange & { readonly handle: number },
  ): Promise<boolean> {
    const release = await this.#places.take();
    const buffer = this.#buffers.pop() ?? alignedMemory(this.#bufferBytes, { isShared: false });
    try {
      if (buffer === undefined) return this.#isSupported = false;
      const start = offset % pageBytes;
      const end = start + bytes;
      const { bytesRead } = await this.#read(handle, buffer, 0, wholePages(end), offset - start);
      if (bytesRead >= end) room.set(buffer.subarray(start, end));
      return bytesRead >= end;
    } finally {
      if (buffer !== undefined) this.#buffers.push(buffer);
      release();
    }
  }
}

function closeQuietly(handle: number): void {
  try {
    fs.closeSync(handle);
  } catch {
    // Nothing was written, so nothing is lost.
  }
}
