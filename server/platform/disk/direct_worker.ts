/// <reference lib="webworker" />
// The thread of direct_writer.ts. A direct write waits for the disk, and Deno can only make it on
// the thread that asks for it.

import { closeSync, constants, openSync, writeSync } from "node:fs";
import { threadMain } from "../work/thread.ts";
import { pageBytes, wholePages } from "./direct_io.ts";
import { ThreadMemory } from "./thread_memory.ts";

/** The thread's only message: the shared memory for requests, and for the bytes to write. */
export interface DirectMemory {
  readonly requests: SharedArrayBuffer;
  readonly buffer: Uint8Array;
}

/** A write to an existing file. In the buffer, its bytes start at `offset` modulo the page size. */
export type DirectWrite = readonly [path: string, offset: number, length: number];

/** "ready" is the response to an empty request. "unsupported": later writes would fail, too. */
export type DirectAnswer = "ready" | "written" | "failed" | "unsupported";

threadMain((scope) => {
  scope.onmessage = ({ data: { requests, buffer } }: MessageEvent<DirectMemory>) =>
    new ThreadMemory(requests).serve(
      (request) => [request.length === 0 ? "ready" : write(request as DirectWrite, buffer)],
      () => true,
    );
});

/** Leaves no handle open: closing one later would release SQLite's locks on a rewritten file. */
function write([path, offset, length]: DirectWrite, buffer: Uint8Array): DirectAnswer {
  const bytes = buffer.subarray(offset % pageBytes);
  const end = offset + length;
  const pagesStart = Math.min(end, wholePages(offset));
  const pagesEnd = Math.max(pagesStart, end - end % pageBytes);
  const parts = [
    { from: offset, to: pagesStart, flags: 0 },
    { from: pagesStart, to: pagesEnd, flags: constants.O_DIRECT },
    { from: pagesEnd, to: end, flags: 0 },
  ];
  try {
    for (const { from, to, flags } of parts) {
      const file = openSync(path, constants.O_WRONLY | flags);
      try {
        if (writeSync(file, bytes, from - offset, to - from, from) < to - from) return "failed";
      } finally {
        closeSync(file);
      }
    }
    return "written";
  } catch (thrown) {
    const code = thrown instanceof Error && "code" in thrown ? thrown.code : undefined;
    return code === "EINVAL" ? "unsupported" : "failed";
  }
}
