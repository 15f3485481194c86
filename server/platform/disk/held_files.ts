// Notices that an open file was deleted, moved or replaced. Writes and syncs of such a file still
// succeed, but the next start would not find their data.

import { isMissingFile } from "./disk_errors.ts";

/** The identities of a database and its log. While they are open, their inodes are not reused. */
export class HeldFiles implements Disposable {
  readonly #inodes = new Map<string, number | null>();
  /**
   * On FAT and exFAT, macOS changes a file's inode number when it is emptied, as the log is. Only
   * the log gets a handle: closing one of the database would release this process's locks on it.
   */
  readonly #log: { readonly path: string; readonly file: Deno.FsFile } | undefined;

  /** @throws system errors */
  constructor({ database, log }: Readonly<Record<"database" | "log", string>>) {
    // Windows refuses to delete or rename a file that SQLite has open.
    if (Deno.build.os === "windows") return;
    for (const path of [database, log]) this.#inodes.set(path, Deno.statSync(path).ino);
    this.#log = { path: log, file: Deno.openSync(log) };
  }

  /** Returns the first path that no longer leads to its file. @throws other system errors */
  findLost(): string | undefined {
    for (const [path, inode] of this.#inodes) {
      try {
        const { ino } = Deno.statSync(path);
        if (ino === inode) continue;
        if (path !== this.#log?.path || ino !== this.#log.file.statSync().ino) return path;
        this.#inodes.set(path, ino);
      } catch (thrown) {
        if (!isMissingFile(thrown)) throw thrown;
        return path;
      }
    }
    return undefined;
  }

  [Symbol.dispose](): void {
    this.#log?.file.close();
  }
}
