// The output folder of `rescue`. It contains a marker file until every rescued file is durable, so
// an interrupted command can be run again. The second run keeps each file from the first until it
// has read a replacement, because the failing source disk may no longer have that file.

import { join } from "node:path";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import { namesIn, removeIfThere } from "../platform/disk/durable_file.ts";
import { flushFiles, flushNames } from "../platform/disk/flush.ts";
import { type ItemContent, partFileName, writeItem } from "./rescue_folder.ts";
import { DiskMap } from "./disk_map.ts";

/** How many files are flushed together, so that they share one file system journal commit. */
const unflushedMax = 4_096;

/** The folder that receives rescued files. Its methods throw system errors and `disk_failed`. */
export interface RescueOutput extends Disposable {
  /** Writes one rescued file, link or folder. @returns its path within the output folder */
  write(content: ItemContent): Promise<string>;
  /**
   * Flushes all files and marks the rescue as complete.
   * @returns the files that remain from an interrupted run without having been rewritten
   */
  finish(): Promise<string[]>;
}

/** Whether a folder is missing, empty, or the output of an interrupted rescue from `source`. */
export function isUsableOutput(source: string, folder: string): boolean {
  const names = namesIn(folder);
  return names.length === 0 || names.includes(markerNameOf(source));
}

/** Creates or reopens the output folder. @throws system errors */
export async function openOutput(source: string, folder: string): Promise<RescueOutput> {
  const marker = join(folder, markerNameOf(source));
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  await removeIfThere(join(folder, partFileName));
  await Deno.writeTextFile(marker, "", { append: true });
  await flushFiles([marker]);
  // A file without a date gets this one in every run, so that a later run can recognize an edit.
  const beganAt = (await Deno.stat(marker)).mtime?.getTime();
  const leftovers = new DiskMap();
  for (const path of filesBelow(folder)) if (path !== marker) leftovers.add(path);
  const unflushed: string[] = [];
  return {
    async write({ item, pieces }) {
      const dated = { ...item, mtime: item.mtime ?? beganAt };
      const path = await writeItem(folder, { item: dated, pieces, leftovers });
      if (unflushed.push(join(folder, path)) >= unflushedMax) await flushFiles(unflushed.splice(0));
      return path;
    },
    async finish() {
      await flushFiles(unflushed);
      await Deno.remove(marker);
      await flushNames([marker]);
      return [...leftovers.keys()];
    },
    [Symbol.dispose]: () => leftovers[Symbol.dispose](),
  };
}

/**
 * The name of the file that marks an unfinished rescue. It includes a hash of the sources, so that
 * a rescue from other sources cannot reuse the output folder.
 */
function markerNameOf(source: string): string {
  return `.skyring-unfinished-rescue-${toHex(sha256Text(source)).slice(0, 12)}`;
}

function* filesBelow(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* filesBelow(join(folder, name));
    else yield join(folder, name);
  }
}
