// The objects of an encrypted backup as the files of a folder. A file gets its name when it is
// whole and on disk.

import { dirname, join, sep } from "node:path";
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
import { ifExists } from "../../platform/disk/disk_errors.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import { KiB } from "../../../shared/base/limits.ts";

/** What writeDurably() leaves when it is killed. */
const unfinished = /\.new$/;
/** A write waits for the rate limit in pieces of this size, so that its progress is steady. */
const pacedBytes = 64 * KiB;

/** The store in a folder, which need not exist yet. */
export function folderStore(folder: string, pace: Pace | undefined): ObjectStore {
  let isLocked = false;
  return {
    name: folder,
    list: (prefix) => filesAt(folder, { names: [prefix.replace(/\/$/, "")], isLocked }),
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
    async write(name, bytes, { onSent } = {}) {
      const path = join(folder, name);
      for (let at = 0; pace !== undefined && at < bytes.length; at += pacedBytes) {
        const length = Math.min(pacedBytes, bytes.length - at);
        await pace(length);
        onSent?.(length);
      }
      await makeFolder(dirname(path), folder);
      await writeDurably(path, bytes).finally(() => removeIfThere(`${path}.new`));
      return objectOf(name, await Deno.stat(path));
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
      isLocked = true;
      const release = () => {
        isLocked = false;
        return lock.release();
      };
      return { confirm: () => Promise.resolve(), release };
    },
  };
}

/**
 * Lists the files at or below some names, with a page for each subfolder. The holder of the lock
 * also deletes what killed writes have left, so it must not list a prefix while it writes there.
 */
async function* filesAt(
  folder: string,
  { names, isLocked }: { readonly names: readonly string[]; readonly isLocked: boolean },
): AsyncGenerator<StoredObject[]> {
  const page: StoredObject[] = [];
  for (const name of names) {
    const path = folder + sep + name.replaceAll("/", sep);
    // An asynchronous call costs several times the CPU, and there are 131,072 files per TiB.
    const info = ifExists(() => Deno.statSync(path));
    if (info?.isDirectory) {
      const children = namesIn(path).sort().map((child) => `${name}/${child}`);
      yield* filesAt(folder, { names: children, isLocked });
    } else if (unfinished.test(name)) {
      if (isLocked) await removeIfThere(path);
    } else if (info?.isFile) page.push(objectOf(name, info));
  }
  yield page;
  await nextTurn();
}

function objectOf(name: string, { size, mtime }: Deno.FileInfo): StoredObject {
  return { name, bytes: size, writtenAt: mtime?.getTime() ?? 0 };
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
