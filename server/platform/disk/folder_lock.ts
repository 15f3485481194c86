// Locks a data folder, so that two processes never share it. The process holds an OS lock on the
// file `lock`, which ends with the process, also after kill -9. `node.json` tells who holds the
// folder and where it can be reached. Other nodes and the command line read it.
//
// Only the lock counts. Without it, node.json is out of date.

import { basename, join } from "node:path";
import * as v from "valibot";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { parseJsonAs } from "../work/json.ts";
import { Semaphore } from "../work/semaphore.ts";
import { usedNotesFolder } from "./used_notes.ts";
import { isDiskFull, isMissingFile } from "./disk_errors.ts";
import { explainDiskError } from "./disk_failure.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";

const lockFile = "lock";
const infoFile = "node.json";
/** isHeld() takes the lock for a moment, which must not count as a holder. */
const triesMax = 4;
const retryMs = 25;

const infoSchema = v.object({
  pid: v.number(),
  /** Different at each start. */
  bootId: v.string(),
  name: v.string(),
  group: v.string(),
  /** Peer id. */
  id: v.string(),
  /** HTTP base URL for clients on this machine; null during the start. */
  http: v.nullable(v.string()),
  /** Its certificate and those of the issuers (PEM), if it serves HTTPS. */
  tlsChain: v.optional(v.string()),
  /** Multiaddrs with `/p2p/`; empty during the start. */
  p2p: v.array(v.string()),
  /** Line protocol address, if it listens. */
  line: v.nullable(v.string()),
  /** Milliseconds since the epoch. */
  startedAt: v.number(),
  /** Its zone in the pool, unless --zone has set it. A new node on this machine takes it too. */
  zone: v.optional(v.string()),
  /** True during a failure drill. */
  isDown: v.optional(v.boolean()),
  /** Set while a new node waits for a pool that it will not found itself. */
  awaits: v.optional(v.picklist(["local pool", "remote pool"])),
});

/** The process that holds a data folder, and its addresses. */
export type FolderInfo = v.InferOutput<typeof infoSchema>;

/** A running process and its data folder. */
export interface FolderHolder extends FolderInfo {
  readonly folder: string;
}

/** A locked data folder. */
export interface FolderLock {
  readonly folder: string;
  /** Replaces node.json. @throws {SkyringError} disk_failed */
  publish(info: FolderInfo): Promise<void>;
  /** Sets `awaits` in node.json, now and in later versions. @throws {SkyringError} disk_failed */
  publishWait(awaits: FolderInfo["awaits"]): Promise<void>;
  /** Unlocks the folder and removes node.json. May be called twice. */
  release(): Promise<void>;
}

/**
 * Locks a data folder, and creates it (mode 0700) if missing; undefined when another process has
 * it.
 * @throws {SkyringError} disk_failed when it cannot be created or opened
 */
export async function tryLockFolder(folder: string): Promise<FolderLock | undefined> {
  const file = await openLock(folder);
  for (let tries = 1; !file.tryLockSync(true); tries++) {
    if (tries === triesMax) {
      file.close();
      return undefined;
    }
    await waitFor(retryMs);
  }
  // The process id is only for people: `kill "$(cat data/node-1/lock)"`.
  try {
    file.truncateSync(0);
    file.writeSync(new TextEncoder().encode(`${Deno.pid}\n`));
  } catch (error) {
    // Only the holder of the lock may free the reserve.
    if (!isDiskFull(error)) throw failed(folder, error);
  }
  let held = true;
  let published: FolderInfo | undefined;
  let awaits: FolderInfo["awaits"];
  const turn = new Semaphore(() => 1);
  const write = (): Promise<void> =>
    turn.run(async () => {
      if (!held || published === undefined) return;
      const text = JSON.stringify({ ...published, awaits }, undefined, 2) + "\n";
      await writeDurably(join(folder, infoFile), text);
    });
  return {
    folder,
    publish: (info) => {
      published = info;
      return write();
    },
    publishWait: async (next) => {
      if (next === awaits) return;
      awaits = next;
      await write();
    },
    release: async () => {
      if (!held) return;
      held = false;
      await write(); // only waits for an earlier write
      await unlessAbsent(folder, Deno.remove(join(folder, infoFile)));
      file.close();
    },
  };
}

/** Locks a data folder. @throws {SkyringError} locked, with the name of the holder; disk_failed */
export async function lockFolder(folder: string): Promise<FolderLock> {
  const lock = await tryLockFolder(folder);
  if (lock) return lock;
  const holder = await readInfo(folder);
  const who = holder ? `node ${holder.name} (pid ${holder.pid})` : "another process";
  throw new SkyringError("locked", `Cannot use data folder ${folder}: ${who} is using it`, {
    data: { folder, pid: holder?.pid ?? 0 },
  });
}

/** The node.json of the process that holds a folder; undefined when there is none. */
export async function holderOf(folder: string): Promise<FolderInfo | undefined> {
  return await isHeld(folder) ? await readInfo(folder) : undefined;
}

/** Whether a running process holds the folder. @throws {SkyringError} disk_failed */
export async function isHeld(folder: string): Promise<boolean> {
  using file = await unlessAbsent(folder, Deno.open(join(folder, lockFile), { read: true }));
  // A shared lock, so that two of these checks do not disturb each other.
  return file !== undefined && !file.tryLockSync(false);
}

/**
 * The folders in `root` that may belong to nodes, by name, also those behind links. Others are
 * left out, such as the `lost+found` of a disk, which only root may read.
 * @throws {SkyringError} disk_failed
 */
export async function foldersIn(root: string): Promise<string[]> {
  const entries = await unlessAbsent(root, Array.fromAsync(Deno.readDir(root))) ?? [];
  const names = entries.filter(({ isFile }) => !isFile).map(({ name }) => name);
  names.sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const folders = names.map((name) => join(root, name));
  const isOpen = await Promise.all(
    folders.map((folder) => Deno.stat(`${folder}/.`).then((it) => it.isDirectory, () => false)),
  );
  return folders.filter((folder, index) => isOpen[index] && basename(folder) !== "lost+found");
}

/** The holders of all folders in `root`, by folder name. @throws {SkyringError} disk_failed */
export async function holdersIn(root: string): Promise<FolderHolder[]> {
  const holders: FolderHolder[] = [];
  for (const folder of await foldersIn(root)) {
    const holder = await holderOf(folder);
    if (holder) holders.push({ ...holder, folder });
  }
  return holders;
}

/** The data folders outside of `root` that this user's nodes have used. */
export async function foldersElsewhere(root: string): Promise<string[]> {
  const notes = usedNotesFolder(root);
  const entries = await Array.fromAsync(Deno.readDir(notes)).catch(() => []);
  const texts = await Promise.all(
    entries.map(({ name }) => Deno.readTextFile(join(notes, name)).catch(() => "")),
  );
  return [...new Set(texts.flatMap((text) => text.split("\n")[0] || []))];
}

/** The holders of data folders outside of `root`, the first started first, if readable. */
export async function holdersElsewhere(root: string): Promise<FolderHolder[]> {
  const found = await Promise.allSettled((await foldersElsewhere(root)).map(async (folder) => {
    const holder = await holderOf(folder);
    return holder === undefined ? [] : [{ ...holder, folder }];
  }));
  return found.flatMap((one) => one.status === "fulfilled" ? one.value : [])
    .sort((one, other) => one.startedAt - other.startedAt);
}

async function openLock(folder: string): Promise<Deno.FsFile> {
  try {
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    return await Deno.open(join(folder, lockFile), {
      read: true,
      write: true,
      create: true,
      mode: 0o600,
    });
  } catch (error) {
    throw failed(folder, error, await remedyOf(folder, error));
  }
}

/** What to do about a folder in which this process may not write, such as a volume of root. */
async function remedyOf(folder: string, error: unknown): Promise<string | undefined> {
  if (!(error instanceof Deno.errors.PermissionDenied) || Deno.build.os === "windows") return;
  try {
    const user = Deno.uid();
    const paths = [join(folder, lockFile), folder];
    const owners = await Promise.all(paths.map((path) => Deno.stat(path).catch(() => undefined)));
    const owner = owners.find((info) => info !== undefined)?.uid;
    if (owner === undefined) {
      return `user ${user} has no permission to create it. Create it and make that user its owner`;
    }
    if (owner === user) return undefined;
    const other = owner === 0
      ? ""
      : `, or run the node as the folder's owner (--user ${owner} in Docker)`;
    return `it belongs to user ${owner}, and the node runs as user ${user}. Change its owner ` +
      `with chown -R ${user}${other}`;
  } catch {
    return undefined; // this process may not ask for its user
  }
}

async function readInfo(folder: string): Promise<FolderInfo | undefined> {
  const bytes = await readIfThere(join(folder, infoFile));
  return parseJsonAs(infoSchema, bytes);
}

/** The result of an operation in a folder; undefined if its path is missing. @throws disk_failed */
function unlessAbsent<T>(folder: string, operation: Promise<T>): Promise<T | undefined> {
  return operation.catch((error) => {
    if (isMissingFile(error) || error instanceof Deno.errors.NotADirectory) return undefined;
    throw failed(folder, error);
  });
}

function failed(folder: string, cause: unknown, remedy?: string): SkyringError {
  const state = remedy ?? explainDiskError(cause) ?? messageOf(cause);
  return new SkyringError("disk_failed", `Cannot use data folder ${folder}: ${state}`, {
    cause,
    data: { folder },
  });
}
