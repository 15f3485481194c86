// Watches folder trees for watch_thread.ts. Linux needs one of the user's limited watches for each
// folder, and a recursive watcher cannot leave any out. The parents of a skipped folder are
// therefore watched alone, and their other subfolders recursively.

import { dirname, join, sep } from "node:path";
import { threadMain, type ThreadScope } from "../work/thread.ts";

/** A folder to watch, and the paths of the folders in it that need no watches. */
export interface WatchedTree {
  readonly root: string;
  readonly skipped: readonly string[];
}

/** Starts or updates a watch, or without `tree` stops it. */
export type WatchRequest = "ping" | { readonly id: number; readonly tree?: WatchedTree };

/** The first events of a watch request a rescan, and show that it has started. */
export type WatchNotice =
  | "pong"
  | { readonly id: number; readonly events: readonly Deno.FsEvent[] }
  | { readonly id: number; readonly error: string };

interface Watcher {
  readonly recursive: boolean;
  /** Whether another folder may have taken the watched path. */
  isStale: boolean;
  close(): Promise<void>;
}

interface Watch {
  readonly id: number;
  tree: WatchedTree | undefined;
  needsPlan: boolean;
  readonly watchers: Map<string, Watcher>;
  /** The unsent events, without the duplicates that nested watchers deliver. */
  readonly events: Map<string, Deno.FsEvent>;
}

/** Deno makes system calls for each pair of event and watcher, so their number must stay small. */
const watchersMax = 256;
const gatherMs = 10;

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  const watches = new Map<number, Watch>();
  let [isScheduled, flushing] = [false, Promise.resolve()];
  const post = (notice: WatchNotice): void => scope.postMessage(notice);
  const fail = ({ id }: Watch, error: unknown): void =>
    post({ id, error: error instanceof Error ? error.message : String(error) });

  const schedule = (): void => {
    if (!isScheduled) setTimeout(() => flushing = flushing.then(flush), gatherMs);
    isScheduled = true;
  };

  const flush = async (): Promise<void> => {
    isScheduled = false;
    for (const watch of watches.values()) {
      const { id, events, tree } = watch;
      if (watch.needsPlan) await applyPlan(watch).catch((error) => fail(watch, error));
      if (events.size > 0) post({ id, events: [...events.values()] });
      events.clear();
      if (tree === undefined) watches.delete(id);
    }
  };

  const record = ({ events }: Watch, event: Deno.FsEvent): void => {
    events.set(JSON.stringify(event), event);
    schedule();
  };

  const applyPlan = async (watch: Watch): Promise<void> => {
    const { tree, watchers } = watch;
    watch.needsPlan = false;
    // The root may only be away for a moment, so keep its watchers.
    if (tree !== undefined && watchers.size > 0 && !isFolder(tree.root)) return;
    const plan = tree === undefined ? new Map<string, boolean>() : planWatchers(tree);
    for (const [path, { isStale, recursive, close }] of watchers) {
      if (!isStale && plan.get(path) === recursive) continue;
      watchers.delete(path);
      await close();
      // Closing a recursive watcher also removes the system's watches of other trees inside it.
      for (const other of recursive ? watches.values() : []) markStale(other, path);
      schedule();
    }
    for (const [path, recursive] of plan) {
      if (watchers.has(path)) continue;
      try {
        watchers.set(path, open(watch, { path, recursive }));
      } catch (error) {
        if (path === tree?.root || isFolder(path)) throw error;
      }
      // The folder may have changed while it was not watched.
      record(watch, { kind: "create", paths: path === tree?.root ? [] : [path] });
    }
  };

  const open = (
    watch: Watch,
    { path, recursive }: { path: string; recursive: boolean },
  ): Watcher => {
    const events = Deno.watchFs(path, { recursive });
    let isOpen = true;
    const read = async (): Promise<void> => {
      for await (const event of events) {
        // Ignore read events, or the reads of each sync pass would trigger another pass.
        if (event.kind === "access") continue;
        if (!recursive) noteSubfolders(watch, { path, event });
        record(watch, event);
      }
      if (isOpen) throw new Error("the watcher has stopped");
    };
    const ended = read().catch((error) => fail(watch, error));
    const close = (): Promise<void> => {
      isOpen = false;
      events.close();
      return ended;
    };
    return { recursive, isStale: false, close };
  };

  scope.onmessage = ({ data }: MessageEvent<WatchRequest>) => {
    if (data === "ping") {
      // This blocks for as long as Deno's watcher thread does.
      Deno.watchFs([]).close();
      return post("pong");
    }
    const { id, tree } = data;
    const watch = watches.get(id) ?? { id, watchers: new Map(), events: new Map() };
    watches.set(id, Object.assign(watch, { tree, needsPlan: true }));
    schedule();
  };
}
threadMain(serve);

/** Returns the folders to watch, each with whether to do so recursively. */
function planWatchers({ root, skipped }: WatchedTree): Map<string, boolean> {
  const [plan, isSkipped] = [new Map([[root, true]]), new Set(skipped)];
  const tried = new Set<string>();
  const split = (folder: string): void => {
    if (folder.length > root.length) split(dirname(folder));
    if (plan.get(folder) !== true || tried.has(folder)) return;
    tried.add(folder);
    const inner = subfoldersOf(folder)?.filter((path) => !isSkipped.has(path));
    if (inner === undefined || plan.size + inner.length > watchersMax) return;
    plan.set(folder, false);
    for (const path of inner) plan.set(path, true);
  };
  const depthOf = (path: string): number => path.split(sep).length;
  for (const path of skipped.toSorted((a, b) => depthOf(a) - depthOf(b))) split(dirname(path));
  return plan;
}

/** Requests a new plan if an event may have added or removed a subfolder of `path`. */
function noteSubfolders(
  watch: Watch,
  { path, event }: { path: string; event: Deno.FsEvent },
): void {
  if (event.flag === "rescan") markStale(watch, path);
  for (const inner of event.kind === "modify" ? [] : event.paths) {
    if (dirname(inner) !== path) continue;
    markStale(watch, inner);
    watch.needsPlan ||= isFolder(inner);
  }
}

function markStale(watch: Watch, top: string): void {
  for (const [path, watcher] of watch.watchers) {
    if (path === top || path.startsWith(top + sep)) watcher.isStale = watch.needsPlan = true;
  }
}

function subfoldersOf(folder: string): string[] | undefined {
  try {
    return [...Deno.readDirSync(folder)].flatMap((one) =>
      one.isDirectory ? join(folder, one.name) : []
    );
  } catch {
    return undefined; // Watching the folder reports what is wrong.
  }
}

function isFolder(path: string): boolean {
  try {
    return Deno.statSync(path).isDirectory;
  } catch {
    return false; // It is gone, or cannot be watched anyway.
  }
}
