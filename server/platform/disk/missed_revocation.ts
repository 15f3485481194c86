// Remembers that a node has heard of a revocation before it received the roster (CONSENSUS.md V4).
// Otherwise a restart in between would make it trust the revoked machine again.
//
// The note names the secret that the node had, so it has no effect once that is replaced.

import { join } from "node:path";
import * as v from "valibot";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { parseJsonAs } from "../work/json.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";

const noteFile = "missed-revocation.json";
const shape = v.object({ generation: v.number(), secretHash: v.string() });

/** The generation that was noted for this secret, or 0. @throws {SkyringError} disk_failed */
export async function readMissedGeneration(folder: string, secret: string): Promise<number> {
  const note = parseJsonAs(shape, await readIfThere(join(folder, noteFile)));
  return note?.secretHash === hashOf(secret) ? note.generation : 0;
}

/** Stores the note durably. @throws {SkyringError} disk_failed */
export function noteMissedGeneration(
  folder: string,
  { generation, secret }: { readonly generation: number; readonly secret: string },
): Promise<void> {
  const note = { generation, secretHash: hashOf(secret) };
  return writeDurably(join(folder, noteFile), `${JSON.stringify(note)}\n`);
}

function hashOf(secret: string): string {
  return toHex(sha256Text(`missed revocation\n${secret}`));
}
