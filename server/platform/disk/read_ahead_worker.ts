// Reads an open database into the page cache for read_ahead.ts. Every file call here must be
// synchronous: Deno runs an asynchronous one on a duplicate of the handle, and closing that
// duplicate would release SQLite's locks.

import { MiB } from "../../../shared/base/limits.ts";
import { threadMain, type ThreadScope } from "../work/thread.ts";

/** Reads a range of a file, or closes the file. The reply says whether there is more to read. */
export type ReadAheadRequest =
  | { readonly path: string; readonly offset: number; readonly bytes: number }
  | "close";

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  const buffer = new Uint8Array(MiB);
  let file: Deno.FsFile | undefined;
  const answer = (request: ReadAheadRequest): boolean => {
    if (request === "close") {
      file?.close();
      return false;
    }
    file ??= Deno.openSync(request.path);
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
      scope.postMessage(false);
    }
  };
}
threadMain(serve);
