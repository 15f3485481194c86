// The settings and counters of an emulated drive. They are kept in a memory-mapped file, so a test
// can change or read them while the drive's process is in the middle of a stalled request.

import assert from "node:assert/strict";
import { closeSync, ftruncateSync, openSync } from "node:fs";

/** A write that contains this text fails while `markedFailures` is positive. */
export const failureMarker = "the drive rejects this write";

/** The latencies and faults of an emulated drive. A value of zero disables a setting. */
export interface DriveSettings {
  /** The duration of a cache flush. An fsync that commits ext4's journal flushes twice. */
  flushMs: number;
  /** The extra duration of a read that does not follow the previous one. */
  seekMs: number;
  bytesPerSecond: number;
  /** No request completes before this time, in milliseconds since 1970. */
  stalledUntil: number;
  /** The number of upcoming writes that fail with EIO; may be Infinity. */
  writeFailures: number;
  /** The number of upcoming writes containing `failureMarker` that fail with EIO. */
  markedFailures: number;
  /** Schedules a power failure just before the Nth flush since the drive was created. */
  powerOffAtFlush: number;
  /** 1 once power has failed. Every request then fails with EIO. */
  isOff: number;
}

export const counterNames = [
  "flushes",
  "writes",
  "writtenBytes",
  "reads",
  "readBytes",
  "seeks",
  "busyMs",
  "stalledRequests",
] as const;

/** Totals since the drive was created. */
export type DriveCounts = Record<typeof counterNames[number], number>;

/** The settings that a remount resets. */
export const noFaults = {
  stalledUntil: 0,
  writeFailures: 0,
  markedFailures: 0,
  powerOffAtFlush: 0,
  isOff: 0,
} as const;

export const fastDisk = { flushMs: 0, seekMs: 0, bytesPerSecond: 0 } as const;
/** A 5,400 rpm disk without a read cache or command queue. */
export const hardDisk = { flushMs: 15, seekMs: 12, bytesPerSecond: 150e6 } as const;

const stateBytes = 4_096;
const protectReadWrite = 3;
const mapShared = 1;

/** Maps a state file, creating it if necessary. Assignments are visible to other processes. */
export function mapDriveState(path: string): DriveSettings & DriveCounts {
  const libc = Deno.dlopen("libc.so.6", {
    mmap: { parameters: ["pointer", "usize", "i32", "i32", "i32", "i64"], result: "pointer" },
  });
  const file = openSync(path, "a+");
  ftruncateSync(file, stateBytes);
  const start = libc.symbols.mmap(null, BigInt(stateBytes), protectReadWrite, mapShared, file, 0n);
  closeSync(file);
  libc.close();
  assert.ok(start);
  const values = new Float64Array(Deno.UnsafePointerView.getArrayBuffer(start, stateBytes));
  const state = {};
  [...Object.keys({ ...noFaults, ...fastDisk }), ...counterNames].forEach((name, index) =>
    Object.defineProperty(state, name, {
      get: () => values[index],
      set: (value) => values[index] = value,
    })
  );
  return state as DriveSettings & DriveCounts;
}
