// Writes a file with holes where its content is zeros. The pool does not know where a file had
// holes, and a disk image with few data would else come back at its full size.

import { Buffer } from "node:buffer";

/** Most disks allocate in blocks of this size, so a smaller hole saves nothing. */
const pageBytes = 4096;
/** Passing a smaller write to another thread costs more than the write. */
const directBytesMax = 64 * 1024;
const zeros = new Uint8Array(pageBytes);

/** Appends to a file whose position is at its end, `length`. @throws the system's error */
export async function appendSparse(
  file: Deno.FsFile,
  { bytes, length }: { readonly bytes: Uint8Array; readonly length: number },
): Promise<void> {
  const pageEnd = (at: number) =>
    Math.min(bytes.length, at + pageBytes - (length + at) % pageBytes);
  const isZero = (at: number) =>
    bytes[at] === 0 &&
    Buffer.compare(bytes.subarray(at, pageEnd(at)), zeros.subarray(0, pageEnd(at) - at)) === 0;
  for (let at = 0; at < bytes.length;) {
    const isHole = isZero(at);
    let end = pageEnd(at);
    while (end < bytes.length && isZero(end) === isHole) end = pageEnd(end);
    if (isHole) {
      // The size of an unfinished file tells where to continue, so a hole at its end must count.
      if (end === bytes.length) await file.truncate(length + end);
      at = file.seekSync(length + end, Deno.SeekMode.Start) - length;
    }
    while (at < end) {
      const rest = bytes.subarray(at, end);
      at += bytes.length <= directBytesMax ? file.writeSync(rest) : await file.write(rest);
    }
  }
}
