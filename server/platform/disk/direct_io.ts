// Reads and writes past the page cache (O_DIRECT, Linux) need whole pages in aligned memory.
// Through the cache, the kernel needs a new page for every 4 KiB, and one large file pushes
// everything else out of memory. Source: open(2), notes on O_DIRECT

import { constants } from "node:fs";

/** A multiple of the sector size of all usual disks. */
export const pageBytes = 4_096;
/** WebAssembly memory comes in such units. It is the only aligned memory in JavaScript. */
const memoryUnitBytes = 65_536;

/** Whether this system has direct reads and writes. A file system may still refuse them. */
export const hasDirectIo = Deno.build.os === "linux" && constants.O_DIRECT > 0;

/** The next multiple of a page. @throws never */
export function wholePages(bytes: number): number {
  return Math.ceil(bytes / pageBytes) * pageBytes;
}

/**
 * At least so many bytes that begin with a page. Memory that threads share is copied more slowly.
 * @returns undefined when the system limits the memory of this process @throws never
 */
export function alignedMemory(
  bytes: number,
  { isShared }: { readonly isShared: boolean },
): Uint8Array | undefined {
  const units = Math.ceil(bytes / memoryUnitBytes);
  try {
    const memory = new WebAssembly.Memory({ initial: units, maximum: units, shared: isShared });
    return new Uint8Array(memory.buffer);
  } catch {
    return undefined;
  }
}
