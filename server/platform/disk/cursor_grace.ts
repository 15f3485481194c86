// Records that a data folder's node ran without a secret, so that it still accepts the change feed
// cursors of that time after a restart (cursor_keys.ts).

import { join } from "node:path";
import * as v from "valibot";
import { parseJsonAs } from "../work/json.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";

const recordFile = "cursor-grace.json";
const shape = v.object({
  /** When the node got its first secret. */
  since: v.number(),
  /** Identifies that secret and the pool, so that a change of either ends the grace period. */
  fingerprint: v.string(),
});

export type CursorGrace = v.InferOutput<typeof shape>;

/**
 * Reads how long this node accepts change feed cursors from before the pool's first secret.
 * @throws {SkyringError} disk_failed
 */
export async function readCursorGrace(folder: string): Promise<CursorGrace | undefined> {
  return parseJsonAs(shape, await readIfThere(join(folder, recordFile)));
}

/** Saves the grace period, so that it survives a restart. @throws {SkyringError} disk_failed */
export function writeCursorGrace(folder: string, grace: CursorGrace): Promise<void> {
  return writeDurably(join(folder, recordFile), `${JSON.stringify(grace)}\n`);
}
