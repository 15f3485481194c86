// Notices that an open file was deleted, moved or replaced. Writes and syncs of such a file still
// succeed, but the next start would not find their data.

import { isMissingFile } from "./disk_errors.ts";

/** The identities of files that stay open, which keeps their inode numbers from being reused. */
export class HeldFiles {
  readonly #inodes: ReadonlyMap<string, number | null>;

  /** @throws system errors */
  constructor(paths: readonly string[]) {
    // Windows refuses to delete or rename a file that SQLite has open.
    const checked = Deno.build.os === "windows" ? [] : paths;
    this.#inodes = new Map(checked.map((path) => [path, Deno.statSync(path).ino]));
  }

  /** Returns the first path that no longer leads to its file. @throws other system errors */
  findLost(): string | undefined {
    for (const [path, inode] of this.#inodes) {
      try {
        if (Deno.statSync(path).ino !== inode) return path;
      } catch (thrown) {
        if (!isMissingFile(thrown)) throw thrown;
        return path;
      }
    }
    return undefined;
  }
}
