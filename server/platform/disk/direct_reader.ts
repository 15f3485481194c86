// Reads ranges of files past the page cache (direct_io.ts), on other threads. It reports no errors:
// the caller then reads through the cache, and meets them there.

import { closeSync, constants, open, read } from "node:fs";
import { promisify } from "node:util";
import { Semaphore } from "../work/semaphore.ts";
import { alignedMemory, hasDirectIo, pageBytes, wholePages } from "./direct_io.ts";

/** The disk has the next request while one is answered. Each needs its own buffer. */
const readsAtOnce = 3;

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
  #isSupported = hasDirectIo;

  /** @param bytesMax the most bytes of one range */
  constructor(bytesMax: number) {
    this.#bufferBytes = bytesMax + 2 * pageBytes;
  }

  /** Copies a range into `room`. @returns false when it cannot be read in this way @throws never */
  async read(range: FileRange, room: Uint8Array): Promise<boolean> {
    if (!this.#isSupported) return false;
    const release = await this.#places.take();
    const buffer = this.#buffers.pop() ?? alignedMemory(this.#bufferBytes, { isShared: false });
    try {
      if (buffer === undefined) this.#isSupported = false;
      const bytes = buffer && await readInto(buffer, range);
      if (bytes !== undefined) room.set(bytes);
      return bytes !== undefined;
    } catch (thrown) {
      if (Reflect.get(Object(thrown), "code") === "EINVAL") this.#isSupported = false;
      return false;
    } finally {
      if (buffer !== undefined) this.#buffers.push(buffer);
      release();
    }
  }
}

async function readInto(buffer: Uint8Array, { path, offset, bytes }: FileRange) {
  const start = offset % pageBytes;
  const end = start + bytes;
  const file = await promisify(open)(path, constants.O_RDONLY | constants.O_DIRECT);
  try {
    const { bytesRead } = await promisify(read)(file, buffer, 0, wholePages(end), offset - start);
    return bytesRead < end ? undefined : buffer.subarray(start, end);
  } finally {
    closeSync(file);
  }
}
