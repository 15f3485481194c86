// Keeps the sync database's list of local files up to date. A scan normally reads only the paths
// reported as changed, and their parent folders. It reads the whole synced folder at startup, and
// when ignore patterns change.
//
// A scan is not atomic, and watchers lose events, so a moved folder can seem deleted or duplicated.
// Whenever a known entry vanishes or appears elsewhere, the scanner therefore rereads each folder
// whose timestamps have changed. It repeats this until it finds no further move.

import { dirname, join, relative, resolve } from "node:path";
import {
  bare,
  foldersAbove,
  isFolder,
  lastSegment,
  outermostIn,
  parentOf,
} from "../../shared/base/paths.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { foldCase } from "../../shared/sync/name_clashes.ts";
import { isSameStamp } from "../../shared/sync/sides.ts";
import { isOwnerFile } from "../../shared/sync/owner_files.ts";
import { readStart } from "../platform/disk/text_file.ts";
import { sha256, toHex } from "../../shared/base/hash.ts";
import { ignoreBytesMax } from "../transfer/local/ignore_file.ts";
import {
  type Exclusion,
  ignoreFileName,
  type IgnoreRules,
  ignoreRulesOf,
  misnamedIgnoreFiles,
  serverFolders,
  serverFoldersIn,
} from "../transfer/local/ignore_rules.ts";
import { foldersOver, type Inherited, inheritedBy } from "../transfer/local/inherited_rules.ts";
import {
  type DiskHabits,
  diskIdOf,
  habitsOf,
  mountPointsIn,
} from "../transfer/local/local_disk.ts";
import {
  infoAt,
  isAbsence,
  type LocalEntry,
  reasonOf,
  stampOf,
} from "../transfer/local/local_entry.ts";
import { isPartName } from "../transfer/local/local_name.ts";
import {
  addIgnoreFile,
  type LeftOut,
  readChildren,
  rejectIfMisnamed,
  twinsIn,
} from "../transfer/local/local_tree.ts";
import { readUnsent, type UnsentList, unsentListName } from "../transfer/local/unsent_list.ts";
import { cachedByStamp } from "./file_cache.ts";
import { conditions, type LocalRow, rangeOf, StateFailure, within } from "./state_database.ts";
import { cannotSync, seeRoot } from "./sync_root.ts";
import { containerMarker, stateName, type SyncState } from "./sync_state.ts";
import type { SyncContext } from "./sync_context.ts";
import { isLegacySubfolder } from "./state_migrations.ts";

/** How much of a folder to scan: children reported as changed, all children, or all descendants. */
type Reach = "reported" | "children" | "descendants";

interface Scan {
  readonly database: SyncState["database"];
  readonly isFull: boolean;
  readonly mountPoints: ReadonlySet<string>;
  /**
   * The paths reported as changed. `children` indexes them by folder: for the path `a/b`, it maps
   * the root to `a`, and `a/` to `b`.
   */
  readonly targets: ReadonlySet<string>;
  readonly children: ReadonlyMap<string, ReadonlySet<string>>;
  /** Whether a known file or folder has vanished, or has appeared under another name. */
  sawMove: boolean;
}

interface Folder {
  readonly name: string;
  /** The folder's paths on disk. It has several if names differ only in Unicode normalization. */
  readonly paths: readonly string[];
  readonly device: number;
  readonly habits: DiskHabits;
  readonly reach: Reach;
}

/** Names of files that list what must not be uploaded. */
const listNames = [ignoreFileName, unsentListName, ...misnamedIgnoreFiles];
/** Names of files that can exclude a folder's contents from sync. Every scan looks for them. */
const controlNames = [...listNames, stateName, containerMarker];
/** The limit on rescans after a detected move, so that a scan ends even if files keep moving. */
const secondLooksMax = 8;
/** The limit on changed names kept in memory. Beyond it, a full scan is done instead. */
export const reportedMax = 10_000;
const noStamp = { size: 0, mtime: 0, ctime: 0, inode: 0 };

/** The scanner of one synced folder, for the lifetime of a process. */
export class LocalScanner {
  rules: IgnoreRules;
  /** What no ignore file can include again. */
  excludes: readonly Exclusion[] = [];
  unsent: UnsentList[] = [];
  /** What the folders above the synced folder said at the last full scan. */
  inherited: Inherited = { lines: [], unsent: [], notes: [] };
  /** The ignore files and file servers' folders that stay included because they are synced. */
  spared = new Set<string>();
  /** The ignored files and folders that were once synced, each with the source of its pattern. */
  readonly stopped = new Map<string, string>();
  /** The paths of the ignored folders that were found in or since the last full scan. */
  readonly ignoredFolders = new Set<string>();
  /** The owner files that scans have found, each with its path as spelled on disk. */
  readonly ownerFiles = new Map<string, string>();
  /** When the last full scan ended, on the steady clock, and how long it took. */
  lastFullScan = { at: 0, ms: 0 };
  /** Increases whenever a scan finds a change. */
  changes = 0;
  readonly #context: SyncContext;
  readonly #root: string;
  readonly #id = crypto.randomUUID();
  readonly #habits = new Map<string, DiskHabits>();
  /** Content hashes of ignore files and other exclusion lists, by path, for detecting edits. */
  readonly #controls = new Map<string, { readonly name: string; readonly hash: string }>();
  /** The folders above the synced folder, and the content hashes of their lists, by path. */
  #outer = { folders: [] as string[], hashes: new Map<string, string | undefined>() };
  readonly #currentHash = cachedByStamp(hashOfControl);
  readonly #currentList = cachedByStamp((path) => new Set(readUnsent(dirname(path)).names));
  /** The rules that were last compiled from ignore files that are newer than the scan. */
  #edited: { readonly key: string; readonly rules: IgnoreRules } | undefined;
  #reported = new Set<string>();
  /** The paths of files and folders that may have moved. The next scan reads them recursively. */
  readonly #moved = new Set<string>();
  /** The root folder's identity at the last full scan; undefined if a full scan is needed. */
  #scanned: string | undefined;

  constructor(context: SyncContext, root: string, excludes: readonly string[]) {
    this.#context = context;
    this.#root = root;
    this.setExcludes(excludes);
    this.rules = ignoreRulesOf(this.excludes, { hasLitter: true });
  }

  /** Sets the --exclude patterns for the next scan. */
  setExcludes(patterns: readonly string[]): void {
    const skipped = this.#context.options.skippedFolders?.map((folder) => ({ folder })) ?? [];
    const excludes = [...patterns, ...skipped];
    if (JSON.stringify(excludes) === JSON.stringify(this.excludes)) return;
    [this.excludes, this.#edited] = [excludes, undefined];
    this.invalidate();
  }

  /** The names of all files that exclude other files from upload, such as ignore files. */
  get controlFiles(): string[] {
    return [...this.#controls.values()].map(({ name }) => name);
  }

  /** Marks local paths as changed, so that the next scan reads them. */
  report(names: Iterable<string>): void {
    for (const name of names) this.#reported.add(bare(name));
    if (this.#reported.size > reportedMax) this.invalidate();
  }

  /** Schedules a recursive scan of a moved path, since changes inside it may have been missed. */
  reportMoved(name: string): void {
    this.#moved.add(name);
    this.report([name]);
  }

  /** Makes the next scan read the whole synced folder. */
  invalidate(): void {
    this.#scanned = undefined;
    this.#reported.clear();
    this.#moved.clear();
  }

  /** Whether a pattern matches an entry, including patterns added since the last scan. */
  ignoresNow(entry: LocalEntry): boolean {
    if (this.rules.ignores(entry.inner)) return true;
    const parents = parentsOf(entry);
    const files = [...this.#outer.folders, ...parents.map(({ folder }) => folder)]
      .map((folder) => join(folder, ignoreFileName))
      .map((path) => ({ path, hash: this.#currentHash(path) }));
    const scanned = (path: string) =>
      this.#controls.get(path)?.hash ?? this.#outer.hashes.get(path);
    if (files.every(({ path, hash }) => scanned(path) === hash)) return false;
    const key = JSON.stringify(files.filter(({ hash }) => hash !== undefined));
    if (this.#edited?.key !== key) {
      const { lines, refusal } = inheritedBy(this.#root);
      if (refusal !== undefined) return true;
      const rules = ignoreRulesOf(this.excludes, {
        hasLitter: true,
        inherited: lines,
        synced: { has: (name) => this.spared.has(name) },
      });
      for (const parent of parents) addIgnoreFile(rules, parent);
      this.#edited = { key, rules };
    }
    const { rules } = this.#edited;
    return rules.ignores(entry.inner) || rules.faultAbove(entry.inner) !== undefined;
  }

  /** Whether a list of withheld files on the disk may name an entry, or one of its folders. */
  withholdsNow(entry: LocalEntry): boolean {
    const outer = this.#outer.folders.map((folder) => join(folder, unsentListName));
    if (outer.some((path) => this.#currentHash(path) !== this.#outer.hashes.get(path))) return true;
    return parentsOf(entry).some(({ folder, above }) => {
      const names = this.#currentList(join(folder, unsentListName));
      return names !== undefined &&
        outermostIn(entry.inner.slice(above.length), names) !== undefined;
    });
  }

  /** How the disk that is mounted at a path treats names and permissions. */
  habitsAt(path: string, disk: string | number): DiskHabits {
    const habits = this.#habits.get(`${disk} ${path}`) ?? habitsOf(path);
    this.#habits.set(`${disk} ${path}`, habits);
    return habits;
  }

  /** Updates the local tree. @throws if the root or its ignore file cannot be read */
  update(state: SyncState): void {
    const reported = [...this.#reported, ...state.mounts.map(([name]) => bare(name))];
    this.#reported = new Set();
    for (const name of state.spared) this.spared.add(name);
    const { inode, born, device } = seeRoot(this.#root);
    const root = `${device} ${inode} ${born}`;
    const isOutdated = () =>
      this.#scanned !== root || this.#id !== state.scanId ||
      this.#outer.hashes.entries().some(([path, hash]) => this.#currentHash(path) !== hash) ||
      this.#controls.entries().some(([path, { hash }]) => hashOfControl(path) !== hash);
    try {
      let isInDoubt = isOutdated() || this.#scan(state, reported) || !this.#scanned;
      for (let look = 0; isInDoubt; look++) {
        if (isOutdated()) this.#scanAll(state, root);
        if (look === secondLooksMax) break;
        isInDoubt = this.#scan(state, this.#changedFolders(state)) || !this.#scanned;
      }
    } catch (error) {
      this.invalidate();
      throw error;
    }
    this.#moved.clear();
  }

  #scanAll(state: SyncState, root: string): void {
    const { database } = state;
    const startedAt = this.#context.now();
    this.spared = sparedNames(state);
    this.#readInherited();
    this.rules = ignoreRulesOf(this.excludes, {
      hasLitter: true,
      inherited: this.inherited.lines,
      synced: this.spared,
    });
    this.unsent = [...this.inherited.unsent];
    this.stopped.clear();
    this.ignoredFolders.clear();
    this.#controls.clear();
    this.#scan(state, undefined);
    // Queue previously ignored files for syncing, since the ignore patterns may no longer match
    // them.
    database.run("INSERT OR IGNORE INTO dirty SELECT name FROM synced WHERE wasIgnored");
    if (state.direction !== "upload-only") {
      database.run(`INSERT OR IGNORE INTO dirty
        SELECT name FROM remote WHERE name NOT IN (SELECT name FROM synced)`);
    }
    [this.#scanned, state.scanId] = [root, this.#id];
    this.lastFullScan = { at: this.#context.now(), ms: this.#context.now() - startedAt };
  }

  #readInherited(): void {
    const folders = foldersOver(this.#root);
    const paths = folders.flatMap((folder) => listNames.map((name) => join(folder, name)));
    this.#outer = { folders, hashes: new Map(paths.map((one) => [one, this.#currentHash(one)])) };
    this.inherited = inheritedBy(this.#root);
    const { refusal } = this.inherited;
    if (refusal !== undefined) throw cannotSync(this.#root, refusal);
  }

  #changedFolders({ database }: SyncState): string[] {
    const changed = database.local.where(conditions.isFolder).filter(([name, row]) => {
      try {
        const stamp = stampOf(Deno.lstatSync(pathOfRow(this.#root, [name, row])));
        return row.isRecent || !isSameStamp({ ...stamp, size: 0 }, row);
      } catch {
        return true; // Reading the folder again records the error.
      }
    });
    return ["", ...changed.map(([name]) => bare(name))];
  }

  /**
   * Scans the given local paths, or the whole synced folder if `names` is undefined.
   * @returns whether a file or folder may have been moved
   */
  #scan({ database }: SyncState, names: readonly string[] | undefined): boolean {
    if (names?.length === 0) return false;
    const [targets, children] = [new Set(names), new Map<string, Set<string>>()];
    for (let name of targets) {
      for (; name !== ""; name = bare(parentOf(name))) {
        const folder = parentOf(name);
        children.set(folder, (children.get(folder) ?? new Set<string>()).add(lastSegment(name)));
      }
    }
    const [root, isFull] = [this.#root, names === undefined];
    const mountPoints = mountPointsIn(root);
    const scan = { database, isFull, mountPoints, targets, children, sawMove: false };
    const device = Deno.statSync(root).dev;
    const reach = isFull ? "descendants" : targets.has("") ? "children" : "reported";
    const habits = this.habitsAt(root, device);
    this.#visit(scan, { name: "", paths: [root], device, habits, reach });
    return scan.sawMove;
  }

  /** Scans a folder into the database. @returns false if it is synced separately, and so skipped */
  #visit(scan: Scan, folder: Folder): boolean {
    const { name: above, habits } = folder;
    const only = folder.reach === "reported"
      ? [...scan.children.get(above) ?? [], ...controlNames]
      : undefined;
    const found: (LocalEntry | LeftOut)[][] = [];
    for (const path of folder.paths) {
      const children = listFolder(path, { only, habits });
      if (above !== "" && isSyncedSeparately(scan, { name: above, path, children })) return false;
      for (const { name } of children) this.#readControl(scan, { folder: path, above, name });
      for (const { name } of children.filter(({ name }) => serverFolders.includes(name))) {
        if (isSyncedFolder(scan, join(path, name))) this.spared.add(`${above}${name}/`);
      }
      found.push(readChildren(children, { folder: path, above, rules: this.rules }));
    }
    const known = knownChildren(scan, { ...folder, only });
    const present = new Set<string>();
    for (const twins of Map.groupBy(found.flat(), ({ inner }) => bare(inner)).values()) {
      const entries = twins.filter((one): one is LocalEntry => !("kind" in one));
      const skipped = twins.find((one) => "kind" in one) ??
        (entries.length > 1 ? twinsIn(entries)[0] : undefined);
      const { changes } = this;
      const name = skipped
        ? this.#storeSkipped(scan, skipped)
        : this.#storeEntry(scan, { folder, entries });
      if (name === undefined) continue;
      present.add(name);
      const isNew = !known.has(name) || !isFolder(name) && this.changes !== changes;
      if (isNew && entries[0]) {
        scan.sawMove ||= isKnownElsewhere(scan, entries[0]) || hasTakenName(scan, entries[0]);
      }
    }
    for (const name of known.difference(present)) this.#forget(scan, name);
    return true;
  }

  #readControl(
    { isFull }: Scan,
    { folder, above, name }: Readonly<Record<"folder" | "above" | "name", string>>,
  ): void {
    if (!listNames.includes(name)) return;
    const path = join(folder, name);
    if (!isFull) return this.#controls.has(path) ? undefined : this.invalidate();
    const hash = hashOfControl(path);
    if (name === ignoreFileName) addIgnoreFile(this.rules, { folder, above });
    if (name === unsentListName) this.unsent.push({ folder, above, ...readUnsent(folder) });
    rejectIfMisnamed(this.rules, { above, name });
    this.#controls.set(path, { name: above + name, hash });
  }

  /** Records a scanned file or folder. @returns its stored name, or undefined if it has vanished */
  #storeEntry(
    scan: Scan,
    { folder, entries }: { readonly folder: Folder; readonly entries: readonly LocalEntry[] },
  ): string | undefined {
    const [entry] = entries;
    if (entry === undefined) return undefined;
    const { inner: name, path, device } = entry;
    const folded = folder.habits.ignoresCase ? foldCase(bare(name)) : undefined;
    if (!isFolder(name)) {
      // The file that had this name may be a renamed one, which has now moved again.
      const old = scan.isFull ? undefined : scan.database.local.get(name);
      if (old && old.inode !== entry.inode) {
        scan.sawMove ||= isKnownElsewhere(scan, { ...old, inner: name });
      }
      const mode = folder.habits.fakesModes && kindOf(entry) === "file" ? undefined : entry.mode;
      return this.#store(scan, { ...entry, folded, mode, device: undefined });
    }
    const old = scan.database.local.get(name);
    const isOther = old?.inode !== entry.inode || old.born !== entry.born || old.device !== device;
    if (isOther && old !== undefined) scan.sawMove = true;
    const hasChanged = folder.reach === "children" && old && !isSameStamp(entry, old);
    const reach = this.#moved.delete(bare(name)) || isOther || folder.reach === "descendants"
      ? "descendants"
      : hasChanged || scan.targets.has(bare(name))
      ? "children"
      : "reported";
    const isMount = device !== folder.device || scan.mountPoints.has(path);
    const disk = isMount ? diskIdOf(entry) : undefined;
    const place = { inner: bare(name), path, isDirectory: true };
    try {
      const habits = disk === undefined ? folder.habits : this.habitsAt(path, disk);
      const inner = { name, paths: entries.map((one) => one.path), device, habits, reach } as const;
      if ((reach !== "reported" || scan.children.has(name)) && !this.#visit(scan, inner)) {
        return this.#storeSkipped(scan, { ...place, kind: "nested" });
      }
    } catch (error) {
      if (error instanceof StateFailure) throw error;
      if (!isAbsence(error)) return this.#storeSkipped(scan, { ...place, kind: "unread", error });
      return void this.#forget(scan, name);
    }
    // If only some of the folder's entries were read, keep its old timestamps. A later scan
    // compares them with the disk to decide whether to list the whole folder again.
    const { mtime, ctime, isRecent } = reach === "reported" && old ? old : entry;
    return this.#store(scan, { ...entry, mtime, ctime, isRecent, folded, disk });
  }

  #storeSkipped(scan: Scan, { kind, error, ...place }: LeftOut): string | undefined {
    // Skip the sync state's own files: recording them would change the state in every pass.
    if (kind === "own" && !place.inner.includes("/") && !isPartName(place.inner)) return undefined;
    if (place.isDirectory) scan.database.local.deleteWhere(...within(`${place.inner}/`));
    if (kind === "ignored") this.#noteIgnored(scan, place.inner + (place.isDirectory ? "/" : ""));
    if (kind === "ignored" && place.isDirectory) this.ignoredFolders.add(place.path);
    if (kind === "ignored" && isOwnerFile(place.inner)) {
      this.ownerFiles.set(place.inner, relative(this.#root, place.path));
    }
    const reason = kind === "unread" ? reasonOf(error) : undefined;
    return this.#store(scan, { ...place, ...noStamp, skipped: kind, error: reason });
  }

  #noteIgnored({ database: { synced } }: Scan, name: string): void {
    const wasSynced = isFolder(name) ? synced.hasWithin(name) : synced.has(name);
    const source = wasSynced ? this.rules.sourceOf(name) : undefined;
    if (source !== undefined) this.stopped.set(name, source);
  }

  #store(scan: Scan, row: Omit<LocalRow, "depth"> & Pick<LocalEntry, "inner" | "path">): string {
    const { inner: name, path } = row;
    const spelling = path === path.normalize("NFC") ? undefined : relative(this.#root, path);
    const depth = foldersAbove(name).length;
    if (scan.database.local.set(name, { ...row, spelling, depth })) this.changes++;
    return name;
  }

  #forget(scan: Scan, name: string): void {
    const { local, synced } = scan.database;
    // The vanished entry may have been moved. Flag that for a folder, a synced file, or a file that
    // was also scanned at another path, as happens when its parent folder was just renamed.
    scan.sawMove ||= isFolder(name) || synced.has(name) ||
      isKnownElsewhere(scan, { ...noStamp, ...local.get(name), inner: name });
    if (isFolder(name)) local.deleteWhere(...within(name));
    else local.delete(name);
    this.changes++;
  }
}

/** Returns the disk path of the file or folder that a row of the `local` table describes. */
export function pathOfRow(root: string, [name, row]: readonly [string, LocalRow]): string {
  return join(root, row.spelling ?? bare(name));
}

function sparedNames({ database, spared }: SyncState): Set<string> {
  const folders = database.names(
    `SELECT DISTINCT rtrim(name, replace(name, '/', '')) AS name FROM synced
    WHERE ${serverFolders.map(() => "instr(name, ?)").join(" OR ")}`,
    ...serverFolders,
  );
  const ignoreFiles = database.synced.names("instr(name, ?) > 0", ignoreFileName);
  return new Set([...ignoreFiles, ...spared, ...folders.flatMap(serverFoldersIn)]);
}

/** Whether the folder at a path was synced, even if its parent has been renamed since. */
function isSyncedFolder({ database: { folders, synced } }: Scan, path: string): boolean {
  const { ino = null, birthtime } = infoAt(path) ?? {};
  return folders.names("inode = ? AND born = ?", ino, birthtime?.getTime() || 0)
    .some((name) => serverFoldersIn(name).includes(name) && synced.hasWithin(name));
}

/** The path and name of each folder above an entry, starting with the synced folder. */
function parentsOf({ inner, path }: LocalEntry): { folder: string; above: string }[] {
  const names = ["", ...foldersAbove(inner)];
  return names.map((above, depth) => ({
    above,
    folder: resolve(path, "../".repeat(names.length - depth)),
  }));
}

/**
 * Lists a local folder. If `only` is given, it returns just the entries with those names, ignoring
 * differences in Unicode normalization and, on a case-insensitive disk, in case.
 */
function listFolder(
  path: string,
  { only, habits }: { readonly only: readonly string[] | undefined; readonly habits: DiskHabits },
): Pick<Deno.DirEntry, "name" | "isDirectory">[] {
  if (only === undefined) return [...Deno.readDirSync(path)];
  const keyOf = (name: string) => habits.ignoresCase ? foldCase(name) : name.normalize("NFC");
  const keys = new Set(only.map(keyOf));
  try {
    if (!habits.ignoresCase && only.every((name) => /^[ -~]+$/.test(name))) {
      return [...keys].flatMap((name) => {
        // Skip "." and "..": a name may come from the pool, and must not escape the folder.
        const info = /^\.\.?$/.test(name) ? undefined : infoAt(join(path, name));
        return info === undefined ? [] : [{ name, isDirectory: info.isDirectory }];
      });
    }
  } catch {
    // Fall back to listing the folder, which throws only if the folder itself is unreadable.
  }
  return [...Deno.readDirSync(path)].filter(({ name }) => keys.has(keyOf(name)));
}

/**
 * Whether a subfolder is synced on its own, so that this sync must skip it. That is the case if it
 * has its own sync state file, or is managed by `sync --all`.
 */
function isSyncedSeparately(
  { database }: Scan,
  { name, path, children }: { name: string; path: string; children: readonly { name: string }[] },
): boolean {
  if (children.some((child) => child.name === containerMarker)) return true;
  if (!children.some((child) => child.name === stateName)) return false;
  // This process may be writing that database, as after a share was moved here. Reading its header
  // would then release SQLite's lock, and another reader could roll the transaction back.
  if (infoAt(join(path, `${stateName}-journal`)) !== undefined) return true;
  return !isLegacySubfolder(database, { name, path });
}

function knownChildren(
  { database: { local } }: Scan,
  { name: above, habits, only }: Folder & { readonly only: readonly string[] | undefined },
): Set<string> {
  const depth = above.split("/").length - 1;
  return new Set(
    only?.filter((child) => child !== "").flatMap((child) => [
      ...local.names("name IN (?1, ?1 || '/')", above + child),
      ...habits.ignoresCase ? local.names("folded = ?", foldCase(above + child)) : [],
    ]) ?? local.names("depth = ? AND name > ? AND name < ?", depth, ...rangeOf(above)),
  );
}

function isKnownElsewhere(
  { database, isFull }: Scan,
  { inner, inode, born }: Pick<LocalEntry, "inner" | "inode" | "born">,
): boolean {
  const tree = isFolder(inner) ? database.folders : database.synced;
  return !isFull && inode !== 0 &&
    tree.names("inode = ? AND born = ? AND name != ? LIMIT 1", inode, born ?? 0, inner).length > 0;
}

function hashOfControl(path: string): string {
  try {
    return Deno.statSync(path).isFile ? toHex(sha256(readStart(path, ignoreBytesMax))) : "no file";
  } catch (error) {
    return reasonOf(error);
  }
}

/** Whether another file was synced under this file's name, and may have been moved away. */
function hasTakenName({ database }: Scan, { inner, inode }: LocalEntry): boolean {
  return database.synced.names("name = ? AND born AND inode != ?", inner, inode).length > 0;
}
