// Recognizes files that a client moves by copying or uploading them, and then deleting the
// originals. Such a deletion loses nothing, provided that the copy still exists.

import { lastSegment } from "../../../../shared/base/paths.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { hasFile, type NameState } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import type { Counted } from "../../../../shared/jobs/undo/mass_change.ts";
import type { Named } from "../../../../shared/jobs/undo/past_state.ts";
import { contentHash } from "../../names/index/record_facts.ts";

/**
 * The capacity of the map of recent copies. A client may copy 100,000 files before deleting any.
 */
const keysMax = 200_000;

/** Remembers where each file was last copied to. It stores only hashes, to save memory. */
export class RecentCopies {
  readonly #names = new RecentMap<number, number>(keysMax);

  /**
   * Updates the map of recent copies after a file was written or deleted. `isNew` is true if the
   * catalog had no record of the file's name before.
   */
  note({ name, entry }: Named, { isNew }: { readonly isNew: boolean }): void {
    const [state, earlier] = timelineOf(entry);
    if (state === undefined) return;
    if (hasFile(state)) {
      for (const key of isNew || state.isCopy ? keysOf(name, state) : []) {
        this.#names.set(key, hashOf(name));
      }
    } else if (earlier && !state.other && this.#copyOf(name, earlier.content) === undefined) {
      for (const key of keysOf(name, earlier)) {
        if (this.#names.get(key) === hashOf(name)) this.#names.delete(key);
      }
    }
  }

  /**
   * Returns a test of whether a deleted file was copied. One copy accounts for only one deletion.
   */
  matcher(): Counted["wasCopied"] {
    const originals = new Map<number, number>();
    return (name, content) => {
      const copy = this.#copyOf(name, content);
      if (copy === undefined) return false;
      if (!originals.has(copy)) originals.set(copy, hashOf(name));
      return originals.get(copy) === hashOf(name);
    };
  }

  #copyOf(name: string, content: string): number | undefined {
    return [name, namesakeKey(name)].map((key) => this.#names.get(hashOf(key + content)))
      .find((copy) => copy !== undefined && copy !== hashOf(name));
  }
}

function keysOf(name: string, { isCopy, other = "", content }: NameState): number[] {
  const source = isCopy && lastSegment(other) === lastSegment(name) ? [other] : [];
  return [namesakeKey(name), ...source].map((key) => hashOf(key + content));
}

/**
 * Builds a key from a file's top-level folder and base name. It matches a re-uploaded file to its
 * original, since an upload does not record a source.
 */
function namesakeKey(name: string): string {
  return `${name.slice(0, name.indexOf("/"))}//${lastSegment(name)}`;
}

/** FNV-1a, cut to a small integer. A collision lets one deleted file pass as a moved one. */
function hashOf(text: string): number {
  return contentHash(text) >> 1;
}
