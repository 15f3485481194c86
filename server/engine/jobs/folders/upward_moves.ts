// A folder can take the name of a folder that contains it, such as photos/photos/ to photos/. The
// checks of such a move must not count the source as part of its target.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { attachedWithin } from "../../../../shared/jobs/folders/attachment.ts";
import type { RenameFacts } from "../../../../shared/jobs/folders/rename_plan.ts";
import type { Pair } from "../bulk/work.ts";
import type { Pool } from "../../files/pool.ts";
import { entryPages } from "../../files/pool_reads.ts";
import { assert } from "../../../../shared/base/assert.ts";

/**
 * Returns the subfolder that an upward move would rename to the source path, and so move twice. For
 * example, moving a/b/ to a/ renames a/b/b/ to a/b/.
 */
export function selfOverlapOf({ from, to }: Pair): string {
  return from + from.slice(to.length);
}

/** The error for an upward move in which a subfolder would get the source folder's name. */
export function overlapError({ from, to }: Pair): SkyringError {
  const text = `Cannot move ${from} to ${to}: rename its subfolder ${
    selfOverlapOf({ from, to })
  } first`;
  return new SkyringError("bad_request", text);
}

/** Whether the target folder contains anything besides the source folder and the path to it. */
export async function hasOtherNames(pool: Pool, { from, to }: Pair): Promise<boolean> {
  assert(from.startsWith(to) && from.endsWith("/"), "the source is a folder inside the target");
  // Listing one level at a time skips the source's own files, however many there are.
  for (let prefix = to; prefix !== from;) {
    const child = from.slice(0, from.indexOf("/", prefix.length) + 1);
    for await (const page of entryPages(pool, { prefix, delimiter: "/", fresh: prefix === to })) {
      const names = page.map((entry) => entry.kind === "file" ? entry.info.name : entry.prefix);
      if (names.some((name) => name !== prefix && name !== child)) return true;
    }
    prefix = child;
  }
  return false;
}

/**
 * Reports whether the target of an upward move (`a/b/` to `a/`) has live or deleted files outside
 * the source. Permissions that move from `a/b/` to `a/` would expose those files.
 * @throws {SkyringError}
 */
export async function contentsAround(
  pool: Pool,
  facts: Pick<RenameFacts, "from" | "to" | "source" | "settings">,
): Promise<RenameFacts["targetHeld"]> {
  const { from, to, source, settings } = facts;
  if (attachedWithin(source, selfOverlapOf(facts)).length > 0) throw overlapError(facts);
  // Treat a home folder as non-empty, so that moving a shared subfolder up cannot end up sharing
  // the whole home folder.
  const isHome = source.some(({ kind, folder }) => kind === "own-folder" && folder === to);
  if (isHome || await hasOtherNames(pool, facts)) return "files";
  const [outer, inner] = await Promise.all([pool.trashSize(to), pool.trashSize(from)]);
  return outer.files > inner.files || settings.target.versioning !== undefined
    ? "deleted"
    : "nothing";
}
