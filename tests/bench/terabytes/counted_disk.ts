// Counts what a process would cost a hard disk with a small page cache, without slowing it down.
// It compiles counted_disk.c, so it needs Linux and `cc`.

import { Buffer } from "node:buffer";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { readAt } from "../../../server/platform/disk/durable_file.ts";
import { command } from "../../e2e/loop_disk.ts";

const pageBytes = 4_096;
/** The size of `Disk` in counted_disk.c, without its cache. */
const headerBytes = 48;

/** Totals since the disk was created. Pages are those of databases. */
export interface DiskCounts {
  readonly seeks: number;
  readonly pagesRead: number;
  readonly pagesWritten: number;
  readonly segmentBytes: number;
}

export interface CountedDisk {
  /** The environment that puts a process on this disk. */
  readonly env: Readonly<Record<string, string>>;
  counts(): DiskCounts;
  /** Empties the page cache, as a reboot does. */
  dropCache(): void;
  /** Fills the page cache as long use of these databases would. */
  warm(databases: readonly string[]): void;
}

/** Creates a disk whose own files are in `folder`. */
export async function createCountedDisk(folder: string, cacheBytes: number): Promise<CountedDisk> {
  const library = join(folder, "counted_disk.so");
  const source = fileURLToPath(new URL("./counted_disk.c", import.meta.url));
  await command("cc", ["-O1", "-shared", "-fPIC", "-o", library, source]);
  const path = join(folder, "counted_disk");
  const cachePages = Math.ceil(cacheBytes / pageBytes);
  const initial = Buffer.alloc(headerBytes + 8 * cachePages);
  initial.writeDoubleLE(cachePages);
  await Deno.writeFile(path, initial);
  const dropCache = () => {
    using file = Deno.openSync(path, { write: true });
    file.seekSync(headerBytes, Deno.SeekMode.Start);
    file.writeSync(initial.subarray(headerBytes));
  };
  return {
    env: { LD_PRELOAD: library, COUNTED_DISK: path },
    dropCache,
    counts() {
      using file = Deno.openSync(path);
      const header = Buffer.from(readAt(file, 0, headerBytes));
      return {
        seeks: header.readDoubleLE(8),
        pagesRead: header.readDoubleLE(16),
        pagesWritten: header.readDoubleLE(24),
        segmentBytes: header.readDoubleLE(32),
      };
    },
    warm(databases) {
      dropCache();
      const loaded = Deno.dlopen(library, {
        warm: { parameters: ["buffer", "buffer", "f64"], result: "void" },
      });
      const bytes = databases.reduce((sum, file) => sum + Deno.statSync(file).size, 0);
      // The second round restores the interior pages that the first one has evicted.
      for (const share of [cacheBytes / bytes, 0]) {
        for (const file of databases) {
          loaded.symbols.warm(Buffer.from(`${path}\0`), Buffer.from(`${file}\0`), share);
        }
      }
      loaded.close();
    },
  };
}
