// The objects of an encrypted backup as the files of a folder. A file gets its name when it is
// whole and on disk.

import { dirname, join } from "node:path";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  namesIn,
  readAt,
  removeIfThere,
  statIfThere,
  writeDurably,
} from "../../platform/disk/durable_file.ts";
import { tryLockFolder } from "../../platform/disk/folder_lock.ts";
import { syncFolder } from "../../platform/work/system.ts";
import { misuse } from "../../command/cli_failure.ts";
import { goneError, type ObjectStore, type StoredObject } from "./object_store.ts";
import { flushNames } from "../../platform/disk/flush.ts";
import type { Pace } from "../../platform/work/pace.ts";

/** What writeDurably() leaves when it is killed. */
const unfinished = /\.new$/;

/** The store in a folder, which need not exist yet. */
export function folderStore(folder: string, pace: Pace | undefined): ObjectStore {
  return {
    name: folder,
    list: async (prefix) => (await filesAt(folder, prefix)).filter((o) => !unfinished.test(o.name)),
    async read({ name, bytes: size }, { start, end } = { start: 0, end: size }) {
      const length = Math.max(0, Math.min(end, size) - start);
      await pace?.(length);
      try {
        using file = Deno.openSync(join(folder, name));
        return { bytes: readAt(file, start, length), lockedUntil: 0 };
      } catch (error) {
        if (error instanceof Deno.errors.NotFound) throw goneError(name);
        if (error instanceof Deno.errors.PermissionDenied) throw error;
        throw new SkyringError("unavailable", `${name} cannot be read`, { cause: error });
      }
    },
    async write(name, bytes) {
      const path = join(folder, name);
      await pace?.(bytes.length);
      await makeFolder(dirname(path), folder);
      await writeDurably(path, bytes).finally(() => removeIfThere(`${path}.new`));
      return { name, bytes: bytes.length, writtenAt: Date.now() };
    },
    async remove({ name }) {
      await removeIfThere(join(folder, name));
      // After a loss of power, a run must not be back while its packs are gone.
      await syncFolder(dirname(join(folder, name)));
      return true;
    },
    retentionMs: () => Promise.resolve(0),
    retain: () => Promise.resolve(),
    blindSpots: () => Promise.resolve({ versions: false, objectLock: false }),
    async prepare() {
      // The root of a new file system has lost+found.
      const isOther = (name: string) =>
        !["lost+found", "lock"].includes(name) && !unfinished.test(name);
      if ((await statIfThere(folder))?.isFile || namesIn(folder).some(isOther)) {
        const wanted = "an earlier backup, or a new or empty folder";
        throw misuse(`Cannot back up to ${folder}: expected ${wanted}`);
      }
      await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    },
    async lock() {
      const lock = await tryLockFolder(folder);
      if (lock === undefined) {
        throw new SkyringError(
          "locked",
          `Cannot change ${folder}: another backup is running there`,
        );
      }
      await flushNames([folder]);
      for (const part of ["packs/", "index/", "runs/"]) {
        for (const { name } of await filesAt(folder, part)) {
          if (unfinished.test(name)) await removeIfThere(join(folder, name));
        }
      }
      return { confirm: () => Promise.resolve(), release: () => lock.release() };
    },
  };
}

/** The file with a name, or all files below a name that ends with a slash. */
async function filesAt(folder: string, name: string): Promise<StoredObject[]> {
  const info = await statIfThere(join(folder, name));
  if (info?.isFile) return [{ name, bytes: info.size, writtenAt: info.mtime?.getTime() ?? 0 }];
  if (!info?.isDirectory) return [];
  const below = namesIn(join(folder, name))
    .map((child) => filesAt(folder, `${name.replace(/\/$/, "")}/${child}`));
  return (await Promise.all(below)).flat();
}

/** It never makes `top`: that would be on another disk, if the backup's was unplugged. */
async function makeFolder(path: string, top: string): Promise<void> {
  if (path === top || await statIfThere(path) !== undefined) return;
  await makeFolder(dirname(path), top);
  await Deno.mkdir(path, { mode: 0o700 }).catch((error) => {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
  });
  await syncFolder(dirname(path));
}
