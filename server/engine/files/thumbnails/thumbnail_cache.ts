// Thumbnails on disk, one file for each CID. When they take too much space, those go that were not
// used for the longest time. An empty file says that a picture could not be decoded.
//
// It is only a cache: a disk that refuses is no error, and the folder may be deleted at any time.

import { join } from "node:path";
import type { Cid } from "../../../../shared/base/ids.ts";

/** What a file takes on disk besides its bytes. */
const entryBytes = 4_096;
/** A picture may have failed only because its node was stopped, so it gets another try. */
const failedMs = 3_600_000;

/** The files of one folder. No method throws. */
export class ThumbnailCache {
  readonly #folder: string;
  readonly #bytesMax: number;
  /** Bytes on disk by file name, the last used one last. */
  readonly #sizes = new Map<string, number>();
  #bytes = 0;
  #listed: Promise<void> | undefined;

  constructor(folder: string, bytesMax: number) {
    this.#folder = folder;
    this.#bytesMax = bytesMax;
  }

  /** The thumbnail, empty if the picture has failed lately; undefined if nothing is known. */
  async get(cid: Cid): Promise<Uint8Array | undefined> {
    await (this.#listed ??= this.#list());
    const size = this.#sizes.get(cid);
    if (size === undefined) return undefined;
    this.#note(cid, size);
    const path = join(this.#folder, cid);
    try {
      const bytes = await Deno.readFile(path);
      if (bytes.length > 0) return bytes;
      const { mtime } = await Deno.stat(path);
      return Date.now() - (mtime?.getTime() ?? 0) < failedMs ? bytes : undefined;
    } catch {
      return undefined; // it is made again
    }
  }

  async set(cid: Cid, bytes: Uint8Array): Promise<void> {
    await (this.#listed ??= this.#list());
    const path = join(this.#folder, cid);
    try {
      await Deno.mkdir(this.#folder, { recursive: true, mode: 0o700 });
      await Deno.writeFile(`${path}.new`, bytes);
      await Deno.rename(`${path}.new`, path);
      this.#note(cid, bytes.length + entryBytes);
    } catch {
      await Promise.all([this.#remove(`${cid}.new`), this.#remove(cid)]);
    }
    for (const name of this.#sizes.keys()) {
      if (this.#bytes <= this.#bytesMax) return;
      await this.#remove(name);
    }
  }

  /** Reads what an earlier run has left. */
  async #list(): Promise<void> {
    const entries = await Array.fromAsync(Deno.readDir(this.#folder)).catch(() => []);
    const found: { name: string; size: number; at: number }[] = [];
    for (let from = 0; from < entries.length; from += 32) {
      await Promise.all(
        entries.slice(from, from + 32).map(async ({ name }) => {
          const info = await Deno.stat(join(this.#folder, name)).catch(() => undefined);
          if (info?.isFile) found.push({ name, size: info.size, at: info.mtime?.getTime() ?? 0 });
        }),
      );
    }
    found.sort((one, other) => one.at - other.at);
    for (const { name, size } of found) this.#note(name, size + entryBytes);
  }

  #note(name: string, size: number): void {
    this.#forget(name);
    this.#sizes.set(name, size);
    this.#bytes += size;
  }

  #forget(name: string): void {
    this.#bytes -= this.#sizes.get(name) ?? 0;
    this.#sizes.delete(name);
  }

  async #remove(name: string): Promise<void> {
    this.#forget(name);
    await Deno.remove(join(this.#folder, name)).catch(() => undefined);
  }
}
