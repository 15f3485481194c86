// Reads a local file for an upload, so that the pool never stores a mixture of two of its states.
// The last bytes are held back until it is sure that all bytes were in the file at one moment.
// Mostly its stamp shows that. Where it cannot, the bytes are read again and compared: a change
// soon after another one may keep the stamp, and a log that grows keeps its beginning.

import { crc32 } from "node:zlib";
import { MiB } from "../../../shared/base/limits.ts";
import { isRecent, isSameStamp } from "../../../shared/sync/sides.ts";
import { ChangedMeanwhile, type LocalEntry, stampOf } from "./local_entry.ts";

/** Bytes per read from disk. */
const pieceBytes = 256 * 1024;
/** A larger file is not read twice when its stamp has changed: the node would stop waiting. */
export const rereadBytesMax = 64 * MiB;

/** What happens with a file that gets longer. */
export interface Growth {
  readonly onGrown: () => void;
  readonly mayHaveGrown: boolean;
}

/**
 * Exactly `size` bytes. `onGrown` is called if the file has more by now. `mayHaveGrown`: the entry
 * is only a moment old, so a longer file is the same one, and not a new one under its name.
 * @throws {ChangedMeanwhile} before the last bytes; the system's error
 */
export async function* readSteady(
  { path, size, mtime }: LocalEntry,
  { onGrown, mayHaveGrown }: Growth,
): AsyncGenerator<Uint8Array> {
  using file = await Deno.open(path, { read: true });
  const changed = () =>
    new ChangedMeanwhile(`Cannot upload ${path}: it changed while it was being read`);
  // The system has just read these facts, so another thread would cost more than the call.
  const before = stampOf(file.statSync());
  // Some network disks give an open file another date than its name.
  const isAsFound = before.size === size && stampOf(Deno.statSync(path)).mtime === mtime;
  if (!isAsFound && !(mayHaveGrown && before.size > size)) throw changed();
  const read = async (left: number) => {
    const buffer = new Uint8Array(Math.min(pieceBytes, left));
    const count = await file.read(buffer);
    if (count === null) throw changed();
    return buffer.subarray(0, count);
  };
  const summed = { bytes: 0, sum: 0 };
  const requireSteady = async () => {
    const after = stampOf(file.statSync());
    const isSame = isSameStamp(after, before);
    const isRewritten = after.size <= before.size && after.mtime !== before.mtime;
    if (!isSame && (isRewritten || summed.bytes < size)) throw changed();
    if (isSame && !isDoubtful) return;
    await file.seek(0, Deno.SeekMode.Start);
    let sum = 0;
    for (let left = summed.bytes; left > 0;) {
      const piece = await read(left);
      [sum, left] = [crc32(piece, sum), left - piece.length];
    }
    if (sum !== summed.sum) throw changed();
    if (after.size > size) onGrown();
  };
  const isDoubtful = isRecent(before, Date.now());
  for (let done = 0; done < size;) {
    const isSummed = summed.bytes === done &&
      (size <= rereadBytesMax || isRecent(before, Date.now()));
    const piece = await read(size - done);
    done += piece.length;
    if (isSummed) Object.assign(summed, { bytes: done, sum: crc32(piece, summed.sum) });
    if (done === size) await requireSteady();
    yield piece;
  }
}
