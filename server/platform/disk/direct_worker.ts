/// <reference lib="webworker" />
// The thread of direct_writer.ts. A direct write waits for the disk, and Deno can only make it on
// the thread that asks for it.

import { closeSync, constants, openSync, writeSync } from "node:fs";
import { threadMain } from "../work/thread.ts";
import { pageBytes, wholePages } from "./direct_io.ts";

/** Write `bytes`, which lie in shared memory, at `offset` of an existing file. */
export interface DirectWrite {
  readonly path: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** "ready" is the response to "ping". "unsupported": later writes would fail, too. */
export type DirectAnswer = "ready" | "written" | "failed" | "unsupported";

threadMain((scope) => {
  scope.onmessage = ({ data }) => scope.postMessage(data === "ping" ? "ready" : write(data));
});

function write({ path, offset, bytes }: DirectWrite): DirectAnswer {
  const end = offset + bytes.length;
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
