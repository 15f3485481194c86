// Reads an open database sequentially for read_ahead.ts. Every file call here must be synchronous:
// Deno runs an asynchronous one on a duplicate of the handle, and closing that duplicate would
// release SQLite's locks.

import { MiB } from "../../../shared/base/limits.ts";
import { threadMain, type ThreadScope } from "../work/thread.ts";
import { readInto } from "./durable_file.ts";
import { scanStructure, type Tree } from "./structure_scan.ts";

/** Reads a range of a file, takes the next step of a scan of its trees, or closes the file. */
export type ReadAheadRequest =
  | { readonly path: string; readonly offset: number; readonly bytes: number }
  | { readonly path: string; readonly trees: readonly Tree[] }
  | "close";

/** For a range, whether more follows. For a scan, its progress, and finally its result. */
export type ReadAheadReply = boolean | number;

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  let buffer = new Uint8Array(MiB);
  let file: Deno.FsFile | undefined;
  let scan: ReturnType<typeof scanStructure> | undefined;
  const scanStep = (opened: Deno.FsFile, trees: readonly Tree[]): ReadAheadReply => {
    const read = (offset: number, length: number) => {
      if (buffer.length < length) buffer = new Uint8Array(length);
      return readInto(opened, offset, buffer.subarray(0, length).fill(0));
    };
    scan ??= scanStructure({ bytes: opened.statSync().size, read }, trees);
    const { done, value } = scan.next();
    if (done) scan = undefined;
    return value;
  };
  const answer = (request: ReadAheadRequest): ReadAheadReply => {
    if (request === "close") {
      file?.close();
      return false;
    }
    file ??= Deno.openSync(request.path);
    if ("trees" in request) return scanStep(file, request.trees);
    file.seekSync(request.offset, Deno.SeekMode.Start);
    for (let done = 0; done < request.bytes;) {
      const count = file.readSync(buffer);
      if (count === null) return false;
      done += count;
    }
    return true;
  };
  scope.onmessage = ({ data }: MessageEvent<ReadAheadRequest>) => {
    try {
      scope.postMessage(answer(data));
    } catch {
      // An uncaught error would end the thread, and so close the file.
      scan = undefined;
      scope.postMessage(false);
    }
  };
}
threadMain(serve);
