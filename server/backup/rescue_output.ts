// The output folder of `rescue`. It contains a marker file until every rescued file is durable, so
// an interrupted command can be run again. The second run keeps each file from the first until it
// has read a replacement, because the failing source disk may no longer have that file.

import { join, resolve } from "node:path";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import { namesIn, removeIfThere } from "../platform/disk/durable_file.ts";
import { flushFiles, flushNames } from "../platform/disk/flush.ts";
import type { Command } from "../command/command.ts";
import { type ItemContent, partFileName, writeItem } from "./rescue_folder.ts";
import { someOf } from "../command/question.ts";

/** How many files are flushed together, so that they share one file system journal commit. */
const unflushedMax = 4_096;

/** The folder that receives rescued files. Its methods throw system errors and `disk_failed`. */
export interface RescueOutput {
  /** Writes one rescued file, link or folder. @returns its path within the output folder */
  write(content: ItemContent): Promise<string>;
  /**
   * Flushes all files and marks the rescue as complete.
   * @returns how many files remain from an interrupted run without having been rewritten
   */
  finish(): Promise<number>;
}

/** Whether a folder is missing, empty, or the output of an interrupted run of this command. */
export function isUsableOutput(command: Command, folder: string): boolean {
  const names = namesIn(folder);
  return names.length === 0 || names.includes(markerNameOf(command));
}

/** Creates or reopens the output folder. @throws system errors */
export async function openOutput(command: Command, folder: string): Promise<RescueOutput> {
  const marker = join(folder, markerNameOf(command));
  await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  await removeIfThere(join(folder, partFileName));
  const leftovers = new Set(filesBelow(folder).filter((path) => path !== marker));
  await Deno.writeTextFile(marker, "");
  await flushFiles([marker]);
  const unflushed: string[] = [];
  return {
    async write(content) {
      const path = await writeItem(folder, { ...content, leftovers });
      if (unflushed.push(join(folder, path)) >= unflushedMax) await flushFiles(unflushed.splice(0));
      return path;
    },
    async finish() {
      await flushFiles(unflushed);
      await Deno.remove(marker);
      await flushNames([marker]);
      if (leftovers.size === 0) return 0;
      command.terminal.warn(
        `not verified, because this run did not write them: ${someOf([...leftovers])}`,
      );
      return leftovers.size;
    },
  };
}

/**
 * The name of the file that marks an unfinished rescue. It includes a hash of the sources, so that
 * a rescue from other sources cannot reuse the output folder.
 */
function markerNameOf({ args: { operands, flags }, userFolder }: Command): string {
  const sources = operands.map((operand) => resolve(userFolder, operand)).sort();
  const hash = sha256Text(JSON.stringify([sources, flags.get("at"), flags.get("folder")]));
  return `.skyring-unfinished-rescue-${toHex(hash).slice(0, 12)}`;
}

function* filesBelow(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* filesBelow(join(folder, name));
    else yield join(folder, name);
  }
}
