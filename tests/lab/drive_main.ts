// The process behind an emulated drive (drive.ts). It serves one image file over FUSE, one request
// at a time. A loop device on that file turns the file system's cache flushes into FUSE_FSYNC.
//
// Writes go to the image at once, and are remembered until the next flush. After a power failure,
// a random half of their pages is undone. The process exits when its standard input closes.
// Source: the message layouts in Linux's include/uapi/linux/fuse.h, protocol 7.31

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { closeSync, fstatSync, openSync, readSync, writeSync } from "node:fs";
import { createPrng } from "../../shared/base/prng.ts";
import { failureMarker, mapDriveState } from "./drive_state.ts";

const opcodes = { getattr: 3, setattr: 4, open: 14, read: 15, write: 16, fsync: 20, init: 26 };
/** The FUSE opcodes that get no reply: FORGET, INTERRUPT and BATCH_FORGET. */
const opcodesWithoutReply = [2, 36, 42];
const [EIO, ENOSYS] = [5, 38];
const requestBytesMax = 2 ** 20;
const pageBytes = 4_096;
/** The number of writes that the drive's cache holds. Older ones become durable without a flush. */
const cachedWritesMax = 256;
/** A read this close to the previous one is served by the drive's read-ahead. */
const nearby = { behind: 2 ** 16, ahead: 2 ** 20 };

/** The body of a reply, or an error number. */
type Reply = Uint8Array | number;

const [imagePath = "", devicePath = "", mountPath = "", seed = ""] = Deno.args;
const libc = Deno.dlopen("libc.so.6", {
  mount: { parameters: ["buffer", "buffer", "buffer", "u64", "buffer"], result: "i32" },
  umount2: { parameters: ["buffer", "i32"], result: "i32" },
  poll: { parameters: ["buffer", "u64", "i32"], result: "i32" },
  read: { parameters: ["i32", "buffer", "usize"], result: "isize" },
  write: { parameters: ["i32", "buffer", "usize"], result: "isize" },
  usleep: { parameters: ["u32"], result: "i32" },
}).symbols;
const state = mapDriveState(`${imagePath}.state`);
const image = openSync(imagePath, "r+");
const fuse = openSync("/dev/fuse", "r+");
const unflushed: { offset: number; before: Uint8Array; after: Uint8Array }[] = [];
let headOffset = 0;

const options = cString(`fd=${fuse},rootmode=100600,user_id=0,group_id=0,allow_other`);
assert.equal(libc.mount(cString("drive"), cString(devicePath), cString("fuse"), 0n, options), 0);
console.log("mounted");
try {
  serve();
} finally {
  closeSync(fuse);
  // Unmount here in case the test was killed before it could do so. Flag 2 is MNT_DETACH.
  for (const path of [mountPath, devicePath]) libc.umount2(cString(path), 2);
}
if (state.isOff) loseUnflushedPages();

function serve(): void {
  const request = Buffer.alloc(requestBytesMax + 2 * pageBytes);
  while (!hasInputClosed([fuse], -1)) {
    const length = Number(libc.read(fuse, request, BigInt(request.length)));
    if (length < 0) return;
    const opcode = request.readUInt32LE(4);
    if (opcodesWithoutReply.includes(opcode)) continue;
    const reply = replyTo(opcode, request.subarray(40, length));
    const isError = typeof reply === "number";
    const message = Buffer.concat([request.subarray(0, 16), ...isError ? [] : [reply]]);
    message.writeUInt32LE(message.length, 0);
    message.writeInt32LE(isError ? -reply : 0, 4);
    libc.write(fuse, message, BigInt(message.length));
  }
}

/**
 * Waits until standard input or a file descriptor in `others` is readable. A negative timeout waits
 * indefinitely.
 * @returns whether standard input has closed
 */
function hasInputClosed(others: readonly number[], timeoutMs: number): boolean {
  const pollIn = 1;
  const entries = new Int32Array([0, ...others].flatMap((file) => [file, pollIn]));
  libc.poll(entries, BigInt(entries.length / 2), timeoutMs);
  return entries[1] !== pollIn;
}

function replyTo(opcode: number, body: Buffer): Reply {
  if (opcode === opcodes.init) {
    const bigWritesAndMaxPages = 1 << 5 | 1 << 22;
    const pagesMax = requestBytesMax / pageBytes;
    return struct(64, { 0: 7, 4: 31, 12: bigWritesAndMaxPages, 20: requestBytesMax, 28: pagesMax });
  }
  if (opcode === opcodes.getattr || opcode === opcodes.setattr) {
    const { size, mode } = fstatSync(image);
    const [low, high] = [size % 2 ** 32, Math.floor(size / 2 ** 32)];
    return struct(104, { 0: 3_600, 16: 1, 24: low, 28: high, 76: mode, 80: 1, 96: pageBytes });
  }
  // Reply with FOPEN_DIRECT_IO to disable caching of the FUSE file. Otherwise, the kernel would
  // serve some reads from its page cache, and the emulated drive would never see them.
  if (opcode === opcodes.open) return struct(16, { 8: 1 });
  if (![opcodes.read, opcodes.write, opcodes.fsync].includes(opcode)) return ENOSYS;
  if (Date.now() < state.stalledUntil) state.stalledRequests++;
  while (Date.now() < state.stalledUntil && !state.isOff) if (hasInputClosed([], 10)) return EIO;
  if (state.isOff) return EIO;
  if (opcode === opcodes.fsync) return flush();
  const offset = Number(body.readBigUInt64LE(8));
  return opcode === opcodes.read
    ? read(offset, body.readUInt32LE(16))
    : write(offset, body.subarray(40));
}

function flush(): Reply {
  if (unflushed.length === 0) return 0;
  if (state.flushes + 1 === state.powerOffAtFlush) state.isOff = 1;
  spend(state.flushMs, 0);
  if (state.isOff) return EIO;
  state.flushes++;
  unflushed.length = 0;
  return 0;
}

function read(offset: number, length: number): Reply {
  const isSeek = offset < headOffset - nearby.behind || offset > headOffset + nearby.ahead;
  headOffset = offset + length;
  spend(isSeek ? state.seekMs : 0, length);
  state.reads++;
  state.readBytes += length;
  if (isSeek) state.seeks++;
  return readImage(offset, length);
}

function write(offset: number, bytes: Buffer): Reply {
  const isMarked = state.markedFailures > 0 && bytes.includes(failureMarker);
  if (isMarked || state.writeFailures > 0) {
    state[isMarked ? "markedFailures" : "writeFailures"]--;
    return EIO;
  }
  unflushed.push({ offset, before: readImage(offset, bytes.length), after: new Uint8Array(bytes) });
  if (unflushed.length > cachedWritesMax) unflushed.shift();
  writeImage(offset, bytes);
  spend(0, bytes.length);
  state.writes++;
  state.writtenBytes += bytes.length;
  return struct(8, { 0: bytes.length });
}

function loseUnflushedPages(): void {
  const prng = createPrng(Number(seed));
  for (const { offset, before } of unflushed.toReversed()) writeImage(offset, before);
  for (const { offset, after } of unflushed) {
    for (let at = 0; at < after.length; at += pageBytes) {
      if (prng.between(0, 99) < 50) writeImage(offset + at, after.subarray(at, at + pageBytes));
    }
  }
}

function spend(latencyMs: number, bytes: number): void {
  const ms = latencyMs + (state.bytesPerSecond > 0 ? 1_000 * bytes / state.bytesPerSecond : 0);
  state.busyMs += ms;
  // Skip delays of up to 0.2 ms, for which usleep() would take several times too long.
  if (ms > 0.2) libc.usleep(Math.round(1_000 * ms));
}

function readImage(offset: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  return bytes.subarray(0, readSync(image, bytes, 0, length, offset));
}

function writeImage(offset: number, bytes: Uint8Array): void {
  assert.equal(writeSync(image, bytes, 0, bytes.length, offset), bytes.length);
}

/** A zeroed C struct with 32-bit values at the given byte offsets. */
function struct(length: number, fields: Readonly<Record<number, number>>): Uint8Array {
  const bytes = Buffer.alloc(length);
  for (const [offset, value] of Object.entries(fields)) bytes.writeUInt32LE(value, Number(offset));
  return bytes;
}

function cString(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(`${text}\0`);
}
