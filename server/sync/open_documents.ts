// Finds the documents that are open on this computer, by their owner files. A crash leaves such a
// file behind, so it counts only while the program that created it can still be running. If
// an owner file fits several documents, only one that is proven to be open counts.

import { basename, dirname, join } from "node:path";
import { lastSegment, parentOf } from "../../shared/base/paths.ts";
import { documentsOf } from "../../shared/sync/owner_files.ts";
import { namesIn } from "../platform/disk/durable_file.ts";
import { infoAt } from "../transfer/local/local_entry.ts";
import type { SyncSession } from "./sync_pass.ts";

/** The limit where nothing else shows that the program has crashed. */
const ownerFileMsMax = 24 * 3_600_000;
/** A younger owner file is believed without a look at the running processes. */
const trustedMs = 600_000;

/** Lists the open documents, and forgets the owner files that are gone or outdated. */
export function findOpenDocuments(
  { root, scanner: { ownerFiles } }: Pick<SyncSession, "root" | "scanner">,
): string[] {
  const ageMsMax = Math.min(ownerFileMsMax, Deno.osUptime() * 1_000);
  let open: { readonly names: ReadonlySet<string> | undefined } | undefined;
  const isOpen = (name: string) => (open ??= { names: openFileNames() }).names?.has(name);
  return [...ownerFiles].flatMap(([name, spelling]) => {
    const owner = readOwnerFile(join(root, spelling));
    if (owner === undefined || owner.ageMs >= ageMsMax) {
      ownerFiles.delete(name);
      return [];
    }
    const folder = dirname(join(root, spelling));
    return documentsOf(lastSegment(name), owner.siblings).filter((one, _, { length }) =>
      length === 1
        ? owner.ageMs < trustedMs || (isOpen(one) ?? true)
        : isOpen(one) ?? deniesWriters(join(folder, one))
    ).map((one) => parentOf(name) + one);
  });
}

function readOwnerFile(path: string): { ageMs: number; siblings: string[] } | undefined {
  try {
    const ageMs = Date.now() - (infoAt(path)?.mtime?.getTime() ?? 0);
    return { ageMs, siblings: namesIn(dirname(path)).map((one) => one.normalize("NFC")) };
  } catch {
    return undefined; // The sync pass reports an unreadable folder.
  }
}

/** Whether a program on Windows has opened a file for itself, as Office does. */
function deniesWriters(path: string): boolean {
  if (Deno.build.os !== "windows") return false;
  try {
    Deno.openSync(path, { write: true }).close();
    return false;
  } catch (error) {
    return /\(os error 32\)/.test(String(error));
  }
}

/**
 * The files that processes have open, without their folders, which a sandbox changes.
 * @returns undefined unless this is Linux, and the process may read /proc
 */
export function openFileNames(): Set<string> | undefined {
  // Deno shows /proc only to a program with all permissions, which `deno task cli` lacks.
  const mayList = Deno.build.os === "linux" &&
    Deno.permissions.querySync({ name: "run" }).state === "granted";
  if (!mayList) return undefined;
  const paths = namesIn("/proc").filter((name) => /^\d+$/.test(name)).flatMap((pid) => {
    const folder = `/proc/${pid}/fd`;
    return unlessGone(() => namesIn(folder))
      .flatMap((handle) => unlessGone(() => [Deno.readLinkSync(join(folder, handle))]));
  });
  return new Set(paths.map((path) => basename(path).normalize("NFC")));
}

function unlessGone(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    return []; // The process belongs to another user, has exited, or has closed the file.
  }
}
