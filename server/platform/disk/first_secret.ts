// Marks a used data folder that gets its first pool secret. Until then, links and S3 keys were
// derived from the pool's lineage. The mark stays until they have been carried over to the secret.

import { Buffer } from "node:buffer";
import { join } from "node:path";
import * as v from "valibot";
import { parseJsonAs } from "../work/json.ts";
import { readIfThere, removeIfThere, writeDurably } from "./durable_file.ts";
import { holdsDatabase } from "./renewal.ts";
import { readSecret } from "./secret_file.ts";

const markFile = "first-secret.json";
const shape = v.object({
  at: v.number(),
  lineage: v.optional(v.string()),
  /** The pool keys, in base64, of generated secrets that the node gave up for another member's. */
  replaced: v.optional(v.array(v.string())),
  /** Whether the folder was used without a secret before it generated one of those. */
  hadNoSecret: v.optional(v.boolean()),
});

/** When the folder got its secret, and the lineage of its pool at that time. */
export type FirstSecret = v.InferOutput<typeof shape>;

/** Call it before storing a secret in the folder. @throws {SkyringError} disk_failed */
export async function markIfFirstSecret(folder: string, at: number): Promise<void> {
  if (await readSecret(folder, "secret") !== undefined || !await holdsDatabase(folder)) return;
  await writeMark(folder, { at });
}

/** Call it before a running node stores a secret. @throws {SkyringError} disk_failed */
export async function markNewSecret(
  folder: string,
  { replaced, ...first }: {
    readonly at: number;
    readonly lineage: string;
    readonly replaced: readonly Uint8Array[];
  },
): Promise<FirstSecret> {
  const earlier = parseJsonAs(shape, await readIfThere(join(folder, markFile)));
  const keys = replaced.map((key) => Buffer.from(key).toString("base64"));
  const mark = {
    ...first,
    ...earlier,
    replaced: [...earlier?.replaced ?? [], ...keys],
    hadNoSecret: earlier !== undefined && hadNoSecret(earlier),
  };
  await writeMark(folder, mark);
  return mark;
}

/** A node that replaced a generated secret has a mark too, even if it always had a secret. */
export function hadNoSecret(mark: FirstSecret): boolean {
  return mark.hadNoSecret ?? !mark.replaced?.length;
}

/** Reads the mark. The first call adds the lineage, which a later merge would change. */
export async function openFirstSecret(
  folder: string,
  lineage: string | undefined,
): Promise<FirstSecret | undefined> {
  const bytes = await readIfThere(join(folder, markFile));
  const mark = bytes && parseJsonAs(shape, bytes);
  if (!mark || mark.lineage !== undefined) return mark;
  if (lineage === undefined) return void await clearFirstSecret(folder);
  await writeMark(folder, { ...mark, lineage });
  return { ...mark, lineage };
}

/** Removes the mark. If a crash brings it back, the work is repeated without effect. */
export async function clearFirstSecret(folder: string): Promise<void> {
  await removeIfThere(join(folder, markFile));
}

function writeMark(folder: string, mark: FirstSecret): Promise<void> {
  return writeDurably(join(folder, markFile), `${JSON.stringify(mark)}\n`);
}
