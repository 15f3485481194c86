// Creates a file that is either complete or absent after a power failure, so that a command which
// refuses to overwrite its output can always be repeated.

import { dirname } from "node:path";
import { flushNames } from "../../platform/disk/flush.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { infoAt } from "./local_entry.ts";
import { openPart } from "./part_file.ts";

interface NewFile {
  readonly pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** The permissions, as in chmod. */
  readonly mode?: number;
  readonly signal?: AbortSignal;
}

/** Writes a new file into an existing folder. @throws {CliFailure} if it exists; system errors */
export async function createFile(
  path: string,
  { pieces, signal, ...file }: NewFile,
): Promise<void> {
  const requireAbsent = () => {
    if (infoAt(path) === undefined) return;
    throw new CliFailure(exitCodes.failed, `Cannot create ${path}: it already exists`);
  };
  requireAbsent();
  await Deno.stat(dirname(path));
  const part = await openPart(path, { ...file, cid: "", claims: new Set() });
  try {
    await part.begin(0, "");
    for await (const piece of pieces) {
      signal?.throwIfAborted();
      await part.write(piece);
    }
    await part.finish(requireAbsent);
  } catch (error) {
    part.discard();
    throw error;
  } finally {
    part.close();
  }
  await flushNames([path]);
}
