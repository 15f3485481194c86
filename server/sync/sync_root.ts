// Guards the synced folder itself. When its disk is not mounted, the folder looks new, and `sync`
// would fill the disk below. The folder's state is away with it, so the disk is noted in the user's
// own data folder. And only one process at a time syncs a folder.

import { dirname, join } from "node:path";
import * as v from "valibot";
import { waitFor } from "../../shared/peer/wait.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { mountPointOf } from "../transfer/local/local_disk.ts";
import { realPathOf, reasonOf } from "../transfer/local/local_entry.ts";
import { hasState, outerPath, readOuter, wasReadOnly } from "./state_file.ts";
import type { SyncHost } from "./sync_host.ts";
import { type FolderIdentity, identityOf, isSameFolder } from "./sync_state.ts";
import { replaceText } from "../transfer/local/local_files.ts";

const noteShape = v.object({ path: v.string(), born: v.number() });
/** How long to wait for the round of another process. */
const lockMsMax = 60_000;
const lockPollMs = 250;

/** The error for a local folder that cannot be synced at all. */
export function cannotSync(root: string, why: string, cause?: unknown): CliFailure {
  return new CliFailure(exitCodes.failed, `Cannot sync ${root}: ${why}`, { cause });
}

/** Creates the local folder unless it exists. @throws {CliFailure} */
export function createRoot(root: string): void {
  try {
    Deno.mkdirSync(root, { recursive: true });
  } catch (cause) {
    const why = cause instanceof Deno.errors.AlreadyExists ? "it is not a folder" : reasonOf(cause);
    throw cannotSync(root, why, cause);
  }
}

/** Requires that a folder lies on the disk where it was synced last. @throws {CliFailure} */
export function requireItsDisk(root: string): void {
  const noted = readOuter(root, "json", noteShape);
  if (noted === undefined) return;
  const now = mountPointOf(root);
  const isSame = now.path === noted.path && now.born === noted.born;
  // A disk may come back at another place, which a link then leads to. A locked card has no state
  // in it, and with exFAT its top folder gets a new date at each mount.
  const isMounted = now.path === noted.path || !noted.path.startsWith(join(now.path, "/"));
  if (isSame || (isMounted && (hasState(root) || wasReadOnly(root)))) return;
  const advice = "mount it, or start over on the current disk with --reset";
  throw cannotSync(root, `its disk is not mounted at ${noted.path}; ${advice}`);
}

/** Notes the disk of a folder. The system's own disk is always there, and needs no note. */
export function noteItsDisk(root: string): void {
  const [noted, now] = [readOuter(root, "json", noteShape), mountPointOf(root)];
  const isSystemDisk = dirname(now.path) === now.path;
  if (isSystemDisk ? noted === undefined : noted?.path === now.path && noted.born === now.born) {
    return;
  }
  const path = outerPath(root, "json");
  if (isSystemDisk) return Deno.removeSync(path);
  Deno.mkdirSync(dirname(path), { recursive: true });
  replaceText(path, JSON.stringify({ root, ...now }));
}

/** A folder as a running `sync` has last seen it. */
export interface SeenRoot extends FolderIdentity {
  readonly device: number;
  readonly hasState: boolean;
}

/** The folder at a path now. @throws {CliFailure} */
export function seeRoot(root: string): SeenRoot {
  try {
    return { ...identityOf(root), device: Deno.statSync(root).dev, hasState: hasState(root) };
  } catch (cause) {
    throw cannotSync(root, reasonOf(cause), cause);
  }
}

/**
 * Whether a folder that was never synced has taken the place of the one that was seen. That is what
 * an unmount above the folder leaves, also where it has the same device.
 */
export function isSwapped(root: string, seen: SeenRoot): boolean {
  const now = seeRoot(root);
  if (now.hasState) return false;
  // A new folder often gets the number of one that was just deleted.
  const isOther = now.born !== seen.born || (now.born === 0 && now.inode !== seen.inode);
  return isOther || (seen.hasState && [...Deno.readDirSync(root)].length === 0);
}

/** Fails if the synced folder was replaced or unmounted during the pass. @throws {CliFailure} */
export function requireSameRoot(root: string, seen: SeenRoot): void {
  const now = seeRoot(root);
  const isSame = now.device === seen.device && isSameFolder(now, seen);
  if (isSame && (now.hasState || !seen.hasState)) return;
  throw cannotSync(root, "it was replaced or unmounted");
}

/** Fails if the calling program reports that the local folder was removed. @throws {CliFailure} */
export function requirePresent({ root, host }: { root: string; host: SyncHost }): void {
  if (host.isPresent?.() !== false) return;
  throw cannotSync(root, "it was removed from this computer, or deselected");
}

/**
 * Locks a folder against other processes. Hold it for a run only: it keeps the disk busy.
 * @throws {CliFailure} when another process does not let go; the signal's reason
 */
export async function lockRoot(root: string, signal: AbortSignal): Promise<Disposable> {
  for (let waited = 0; waited < lockMsMax; waited += lockPollMs) {
    const lock = tryLockRoot(root);
    if (lock !== undefined) return lock;
    await waitFor(lockPollMs, signal);
    signal.throwIfAborted();
  }
  throw cannotSync(root, "another process is already syncing it");
}

/** @returns undefined if another process has the lock */
function tryLockRoot(root: string): Disposable | undefined {
  const openLockFile = () => {
    const path = outerPath(realPathOf(root), "lock");
    Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    return Deno.openSync(path, { write: true, create: true });
  };
  for (const open of [() => Deno.openSync(root), openLockFile]) {
    using stack = new DisposableStack();
    try {
      return stack.use(open()).tryLockSync(true) ? stack.move() : undefined;
    } catch {
      // Windows and some network disks cannot lock a folder, so the lock file is tried next.
    }
  }
  // Without any lock, the precondition of each change still prevents data loss.
  return new DisposableStack();
}
