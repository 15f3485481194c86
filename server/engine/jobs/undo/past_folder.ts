// A folder as it was at a time, read from this node's catalog. Every view and restore of the past
// reads through this class, which applies the renames of folders (renamed_folders.ts) and hides
// what the caller must not see. shared/jobs/undo/past_state.ts decides what each name held.

import { tombstoneAgeMs } from "../../../../shared/base/limits.ts";
import { isWithin, topLevel } from "../../../../shared/base/paths.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey, type FileLabels } from "../../../../shared/files/file_record.ts";
import type { OpenPage } from "../../../../shared/files/kept_list.ts";
import { Lineage } from "../../../../shared/files/lineage.ts";
import { FormerNames, type FormerPrefix } from "../../../../shared/files/past/former_names.ts";
import type { NameState } from "../../../../shared/files/timeline.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import { followedEntry, type Following } from "../../../../shared/jobs/undo/followed_entry.ts";
import {
  changesSince,
  type Look,
  type Named,
  type PastFile,
  type PastState,
  stateAt,
  type UndoStep,
  undoStep,
  versionsBefore,
} from "../../../../shared/jobs/undo/past_state.ts";
import { Histories } from "../../files/history_changes.ts";
import type { Pool } from "../../files/pool.ts";
import type { ChangeQuery } from "../../names/index/time_queries.ts";
import { type ChangedScanPorts, scanChanged } from "../../names/changed_scan.ts";
import { followedMoves, type RenamesToUndo, renamesToUndo, type View } from "./renamed_folders.ts";
import { readSubfolders } from "../../files/recorded_subfolders.ts";
import type { PoolPorts } from "../../files/pool_ports.ts";
import { type Permission, showsVersion } from "../../../../shared/access/people/past_rights.ts";
import { seesHistory } from "../../../../shared/files/kept_sight.ts";
import { labelOf } from "../../../../shared/files/frozen.ts";
import { rejoinedDataSet } from "../../../../shared/files/frozen_rules.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";

export interface PastPorts extends PoolPorts {
  /** The pool without the rights of any caller. */
  readonly pool: Pool;
}

/** A time, and who looks at it. */
export interface Viewpoint {
  /** In ms since the epoch. */
  readonly at: number;
  /** The prefixes that the caller may read. A file that was moved elsewhere is unknown. */
  readonly readable: readonly string[];
  /** As Caller.permissions. */
  readonly permissions?: readonly Permission[] | undefined;
  /** The folders that the caller owns; "" for an admin. */
  readonly owned?: readonly string[] | undefined;
  /** As Look.author. */
  readonly author?: string | undefined;
}

/** The same for one folder, or for another prefix. */
export interface FolderViewpoint extends Viewpoint {
  readonly folder: string;
}

interface NameRange extends Pick<ChangeQuery, "after" | "skipsNew"> {
  /** Only the names that have changed since the time of the view. */
  readonly isChanged?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** A record's stamp is taken before its change, which may then wait for its deciders. */
const clockSlackMs = 60_000;
const rootsMax = 100;

/** The past of a folder or other prefix, as one caller sees it. Methods throw as those of Pool. */
export class PastFolder {
  readonly folder: string;
  readonly #ports: PastPorts;
  readonly #histories: Histories;
  readonly #following: Following;
  readonly #look: Omit<Look, "open">;
  readonly #owned: readonly string[];
  readonly #recent: View;
  /** The last results of thaws(), by data set. Names come in order, so few are needed again. */
  readonly #takenRoots = new RecentMap<string, boolean>(rootsMax);

  private constructor(ports: PastPorts, recent: View & Viewpoint, following: Following) {
    const { folder, at, author, owned = [] } = recent;
    const { lineage, formerNames, mayRead, recordOf } = following;
    [this.folder, this.#ports, this.#owned] = [folder, ports, owned];
    [this.#recent, this.#following] = [recent, following];
    this.#histories = new Histories(ports);
    const entryOf = (name: string) => mayRead(name) ? this.named(name).entry : undefined;
    const recordsOf = (current: string) =>
      formerNames.of(current).map((name) => ({ name, entry: recordOf(name) }));
    const now = ports.now();
    const [expiredUntil, forgottenUntil] = [ports.retention.cutoff(now), now - tombstoneAgeMs];
    const reads = { lineage, mayRead, entryOf, recordsOf };
    this.#look = { folder, at, author, expiredUntil, forgottenUntil, ...reads };
  }

  /** With `isLiteral`, names mean what they meant at that time, whatever was renamed since. */
  static async open(
    ports: PastPorts,
    { isLiteral, ...viewpoint }: FolderViewpoint & { readonly isLiteral?: boolean },
  ): Promise<PastFolder> {
    const { folder, at, readable, permissions } = viewpoint;
    const lineage = await ports.renames.lineage();
    const moves = isLiteral ? new Lineage([]) : lineage.concerning(folder, at);
    const subfolders = await readSubfolders(ports.catalog, moves);
    const recent = { ...viewpoint, lineage: moves, subfolders };
    const followed = await followedMoves(ports, recent);
    return new PastFolder(ports, recent, {
      at,
      lineage,
      followed,
      formerNames: new FormerNames(followed, subfolders),
      pending: await ports.renames.pending(),
      mayRead: (name, version) =>
        version
          ? showsVersion(permissions, { name, version })
          : !isOwnName(name) && readable.some((prefix) => name.normalize("NFC").startsWith(prefix)),
      recordOf: (name) => decodeEntry(ports.catalog.getAny(fileKey(name))?.value),
    });
  }

  /** The time of the view, in ms since the epoch. */
  get at(): number {
    return this.#look.at;
  }

  /**
   * A time slightly before the one being viewed, to allow for clock skew. A file that was last
   * written before this time has not changed since the viewed time.
   */
  get changedSince(): number {
    return this.#look.at - clockSlackMs;
  }

  /** Whether the time is so long ago that files which were deleted since may have left no trace. */
  get mayLackNames(): boolean {
    return this.#look.at <= this.#look.forgottenUntil;
  }

  /** A name with its history in this view. `record` is newer than the catalog's, if given. */
  named(name: string, record?: FileEntry): Named {
    const { recordOf: known } = this.#following;
    const recordOf = (one: string) => one === name && record || known(one);
    return { name, entry: followedEntry(name, { ...this.#following, recordOf }) };
  }

  /** Where the renames of folders that this view shows have taken a name. */
  currentName(name: string): string {
    const { lineage, followed, at } = this.#following;
    const isFollowed = followed.currentName(name, at) !== name;
    return isFollowed ? name : lineage.currentName(name, at);
  }

  /** The renames by which a restore gives folders their old names. */
  renamesToUndo(): Promise<RenamesToUndo> {
    return renamesToUndo(this.#ports, { ...this.#recent, followed: this.#following.followed });
  }

  /**
   * Whether only the past knows this name, because its file was purged, moved away, or deleted
   * before the folder was shared with the caller. Only its owner and admins learn such a name.
   */
  isSecret({ name, entry }: Named): boolean {
    const { formerNames, recordOf, mayRead } = this.#following;
    // Moving a folder home does not make a member the owner of what happened in it before.
    const isForeign = (one: string) =>
      !this.#owned.some((folder) => one.startsWith(folder)) &&
      (one === name || recordOf(one).changedAt > 0);
    return !seesHistory({ name, entry, mayRead }) &&
      entry.expiring.every(({ replacedAt }) => replacedAt <= this.#look.expiredUntil) &&
      formerNames.of(name).some(isForeign);
  }

  /** What a name held. */
  async stateOf(named: Named): Promise<PastState> {
    const state = await this.#decide((look) => stateAt(named, look));
    return state.kind === "file" && await this.#concealed(named, state) || state;
  }

  /** What a restore of the folder does with a name in it. */
  async stepOf(named: Named): Promise<UndoStep> {
    // A restore may bring a data set back, but never changes or removes one.
    if (labelOf(named.entry.current) !== undefined) return { kind: "same" };
    const step = await this.#decide((look) => undoStep(named, look));
    const concealed = "past" in step && await this.#concealed(named, step.past);
    if (concealed) return { kind: concealed.kind === "absent" ? "same" : "unknown" };
    const { name, entry: { current = {} } } = named;
    if (step.kind !== "newer" || !name.endsWith("/") && kindOf(current) !== "folder") return step;
    // Drives and `sync` mark a folder when its files go. Such a folder is not new.
    return await this.#hadBelow(name, ["file", "unknown"]) ? { kind: "same" } : step;
  }

  /**
   * Whether a restore brings a data set's file back as an ordinary one, because another folder has
   * the data set's name. Freezing that folder would lock files that were never part of it.
   */
  async thaws(name: string, file: Pick<FileLabels, "headers">): Promise<boolean> {
    const dataSet = rejoinedDataSet(file, { name, wholeFolder: this.folder });
    if (dataSet === undefined) return false;
    const isTaken = this.#takenRoots.get(dataSet.root) ??
      (await this.#ports.pool.frozenTally(dataSet)).hasOthers;
    this.#takenRoots.set(dataSet.root, isTaken);
    return isTaken;
  }

  /** The earlier versions that come back with the file that a name held. */
  versionsOf(name: string, file: PastFile): FileEntry["expiring"] {
    const { formerNames, at, recordOf } = this.#following;
    return versionsBefore(file, { names: formerNames.at(name, at), at, recordOf });
  }

  /** The changes of a name since the time, the newest first. */
  changesOf(named: Named): readonly NameState[] {
    return changesSince(named, this.#look);
  }

  /** An empty file needs no record, so it would show a secret name. So would a folder's marker. */
  async #concealed(
    named: Named,
    { isUnkept }: PastFile,
  ): Promise<{ readonly kind: "absent" | "unknown" } | undefined> {
    if (!isUnkept || !this.isSecret(named)) return undefined;
    if (!named.name.endsWith("/")) return { kind: "unknown" };
    const isGone = !this.#following.mayRead(this.currentName(named.name)) ||
      !await this.#hadBelow(named.name, ["file"]) &&
        await this.#hadBelow(named.name, ["unknown"]);
    return isGone ? { kind: "absent" } : undefined;
  }

  /** Whether any name in a folder, other than its marker, was in one of these states. */
  async #hadBelow(marker: string, kinds: readonly PastState["kind"][]): Promise<boolean> {
    for await (const below of this.names(`${marker.replace(/\/$/, "")}/`)) {
      if (below.name === marker) continue;
      if (kinds.includes((await this.#decide((look) => stateAt(below, look))).kind)) return true;
    }
    return false;
  }

  /** Runs pure work on the past, which may need pages of kept versions. */
  #decide<Result>(work: (look: Look) => Result): Promise<Result> {
    return this.#histories.withPages((open: OpenPage) => work({ ...this.#look, open }));
  }

  /** The names below a prefix, with their histories. */
  async *names(prefix: string, range: NameRange = {}): AsyncGenerator<Named> {
    for await (const page of this.pages(prefix, range)) {
      for (const name of page) yield this.named(name);
    }
  }

  /** The names alone, in pages that are never empty. */
  pages(prefix: string, { isChanged, ...range }: NameRange): AsyncGenerator<string[]> {
    const since = isChanged ? this.changedSince : -Infinity;
    if (prefix === topLevel) return scanTopLevel(this.#ports, { ...range, since });
    const scans = this.#following.formerNames.below(prefix)
      .map((place) => scanUnderCurrentNames(this.#ports, { ...place, ...range, since }));
    return mergedPages(scans);
  }
}

async function* scanTopLevel(
  ports: ChangedScanPorts,
  range: NameRange & Pick<ChangeQuery, "since">,
): AsyncGenerator<string[]> {
  for await (const page of scanChanged(ports, { ...range, prefix: "" })) {
    const names = page.map(({ key }) => key.name).filter((name) => isWithin(name, topLevel));
    if (names.length > 0) yield names;
  }
}

async function* scanUnderCurrentNames(
  ports: ChangedScanPorts,
  { former, current, after, ...range }: FormerPrefix & NameRange & Pick<ChangeQuery, "since">,
): AsyncGenerator<string[]> {
  const start = after?.startsWith(current) ? former + after.slice(current.length) : undefined;
  if (after !== undefined && start === undefined && compareAsListed(after, current) > 0) return;
  for await (const page of scanChanged(ports, { ...range, prefix: former, after: start })) {
    yield page.map(({ key }) => current + key.name.slice(former.length));
  }
}

/** Several scans as one, in the order of lists. Each name appears once. */
async function* mergedPages(
  scans: readonly AsyncGenerator<string[]>[],
): AsyncGenerator<string[]> {
  const heads = scans.map((scan) => ({ scan, page: new Array<string>() }));
  for (;;) {
    for (const head of heads) {
      if (head.page.length === 0) head.page = (await head.scan.next()).value ?? [];
    }
    const [last] = heads.flatMap(({ page }) => page.at(-1) ?? []).sort(compareAsListed);
    if (last === undefined) return;
    const names = heads.flatMap(({ page }) =>
      page.splice(0, page.findLastIndex((name) => compareAsListed(name, last) <= 0) + 1)
    );
    yield [...new Set(names)].sort(compareAsListed);
  }
}
