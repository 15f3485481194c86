/// <reference lib="webworker" />
// The thread of direct_writer.ts. A direct write waits for the disk, and Deno can only make it on
// the thread that asks for it.

import { closeSync, constants, openSync, writeSync } from "node:fs";

/** Write `bytes`, which lie in shared memory, at `offset` of an existing file. */
export interface DirectWrite {
  readonly path: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** "ready" comes once, before any write. "unsupported": later writes would fail, too. */
export type DirectAnswer = "ready" | "written" | "failed" | "unsupported";

if (typeof WorkerGlobalScope !== "undefined" && self instanceof WorkerGlobalScope) {
  const scope = self as DedicatedWorkerGlobalScope;
  scope.onmessage = (event: MessageEvent<DirectWrite>) => scope.postMessage(write(event.data));
  scope.postMessage("ready" satisfies DirectAnswer);
}

function write({ path, offset, bytes }: DirectWrite): DirectAnswer {
  try {
    const file = openSync(path, constants.O_WRONLY | constants.O_DIRECT);
    try {
      return writeSync(file, bytes, 0, bytes.length, offset) === bytes.length
        ? "written"
        : "failed";
    } finally {
      closeSync(file);
    }
  } catch (thrown) {
    const code = thrown instanceof Error && "code" in thrown ? thrown.code : undefined;
    return code === "EINVAL" ? "unsupported" : "failed";
  }
}
