// A folder as it was at a time, read from this node's catalog. Every view and restore of the past
// reads through this class, which applies the renames of folders (renamed_folders.ts) and hides
// what the caller must not see. shared/jobs/undo/past_state.ts decides what each name held.

import { tombstoneAgeMs } from "../../../../shared/base/limits.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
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
import type { PoolPorts } from "../../files/pool_service.ts";
import type { ChangeQuery } from "../../names/index/time_queries.ts";
import { type ChangedScanPorts, scanChanged } from "../../names/changed_scan.ts";
import {
  followedMoves,
  readRecentMoves,
  type RenamesToUndo,
  renamesToUndo,
} from "./renamed_folders.ts";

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

interface NamePage<Name> {
  readonly names: readonly Name[];
  readonly last: string;
}

/** A record's stamp is taken before its change, which may then wait for its deciders. */
const clockSlackMs = 60_000;

/** The past of a folder or other prefix, as one caller sees it. Methods throw as those of Pool. */
export class PastFolder {
  readonly folder: string;
  readonly author: string | undefined;
  readonly #ports: PastPorts;
  readonly #histories: Histories;
  readonly #following: Following;
  readonly #look: Omit<Look, "open">;
  readonly #owned: readonly string[];

  private constructor(
    ports: PastPorts,
    { folder, at, readable, author, owned = [], ...renames }:
      & FolderViewpoint
      & Pick<Following, "lineage" | "followed" | "formerNames" | "pending">,
  ) {
    [this.folder, this.author, this.#ports, this.#owned] = [folder, author, ports, owned];
    this.#histories = new Histories(ports);
    const mayRead = (name: string) =>
      !isOwnName(name) && readable.some((prefix) => name.normalize("NFC").startsWith(prefix));
    const recordOf = (name: string) => decodeEntry(ports.catalog.getAny(fileKey(name))?.value);
    this.#following = { ...renames, at, mayRead, recordOf };
    const entryOf = (name: string) => mayRead(name) ? this.named(name).entry : undefined;
    const { lineage, formerNames } = renames;
    // Lists the paths to which folder renames after `since` may have moved a deleted file. The file
    // may have been deleted under a former path, so follow the renames from those paths too.
    const laterNames: Look["laterNames"] = (name, since, visited) =>
      [name, ...formerNames.at(name, since)].flatMap((former) =>
        Array.from(lineage.stepsOf(former, since, visited), ({ newName }) => newName)
      );
    const now = ports.now();
    const [expiredUntil, forgottenUntil] = [now - ports.keepVersionsMs, now - tombstoneAgeMs];
    const joinedNames = (name: string) => formerNames.of(name);
    const lookups = { entryOf, recordOf, joinedNames, laterNames };
    this.#look = { at, author, expiredUntil, forgottenUntil, ...lookups };
  }

  /** With `isLiteral`, names mean what they meant at that time, whatever was renamed since. */
  static async open(
    ports: PastPorts,
    { isLiteral, ...viewpoint }: FolderViewpoint & { readonly isLiteral?: boolean },
  ): Promise<PastFolder> {
    const view = { ...viewpoint, lineage: await ports.renames.lineage() };
    const recent = await readRecentMoves(
      ports,
      isLiteral ? { ...view, lineage: new Lineage([]) } : view,
    );
    const followed = await followedMoves(ports, recent);
    const formerNames = new FormerNames(followed, recent.subfolders);
    const pending = await ports.renames.pending();
    return new PastFolder(ports, { ...view, followed, formerNames, pending });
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
  async renamesToUndo(): Promise<RenamesToUndo> {
    const { folder, author } = this;
    const recent = await readRecentMoves(this.#ports, { ...this.#following, folder, author });
    return await renamesToUndo(this.#ports, { ...recent, followed: this.#following.followed });
  }

  /**
   * Whether only the past knows this name, because its file was purged or moved away. That may have
   * been done before the folder was shared, so only its owner and admins learn such a name.
   */
  isSecret({ name, entry: { current, expiring, objectVersions } }: Named): boolean {
    const { formerNames, recordOf } = this.#following;
    // Moving a folder home does not make a member the owner of what happened in it before.
    const isForeign = (one: string) =>
      !this.#owned.some((folder) => one.startsWith(folder)) &&
      (one === name || recordOf(one).changedAt > 0);
    return current === undefined && objectVersions.length === 0 &&
      expiring.every(({ replacedAt }) => replacedAt <= this.#look.expiredUntil) &&
      formerNames.of(name).some(isForeign);
  }

  /** What a name held. */
  async stateOf(named: Named): Promise<PastState> {
    const state = await this.#decide((look) => stateAt(named, look));
    return state.kind === "file" && await this.#concealed(named, state) || state;
  }

  /** What a restore of the folder does with a name in it. */
  async stepOf(named: Named): Promise<UndoStep> {
    const step = await this.#decide((look) => undoStep(named, { ...look, folder: this.folder }));
    const concealed = "past" in step && await this.#concealed(named, step.past);
    if (concealed) return { kind: concealed.kind === "absent" ? "same" : "unknown" };
    const { name, entry: { current = {} } } = named;
    if (step.kind !== "newer" || !name.endsWith("/") && kindOf(current) !== "folder") return step;
    // Drives and `sync` mark a folder when its files go. Such a folder is not new.
    return await this.#hadBelow(name, ["file", "unknown"]) ? { kind: "same" } : step;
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
    for await (const { names } of this.names(`${marker.replace(/\/$/, "")}/`)) {
      for (const below of names.filter(({ name }) => name !== marker)) {
        if (kinds.includes((await this.#decide((look) => stateAt(below, look))).kind)) return true;
      }
    }
    return false;
  }

  /** Runs pure work on the past, which may need pages of kept versions. */
  #decide<Result>(work: (look: Look) => Result): Promise<Result> {
    return this.#histories.withPages((open: OpenPage) => work({ ...this.#look, open }));
  }

  /** The names below a prefix with their histories, in pages. */
  async *names(prefix: string, range: NameRange = {}): AsyncGenerator<NamePage<Named>> {
    for await (const { names, last } of this.bareNames(prefix, range)) {
      yield { names: names.map((name) => this.named(name)), last };
    }
  }

  /** The same without the histories, which take most of the time to read. */
  async *bareNames(
    prefix: string,
    { isChanged = false, ...range }: NameRange,
  ): AsyncGenerator<NamePage<string>> {
    const since = isChanged ? this.changedSince : -Infinity;
    const scans = this.#following.formerNames.below(prefix)
      .map((place) => scanUnderCurrentNames(this.#ports, { ...place, ...range, since }));
    for await (const page of mergedPages(scans)) {
      const names = [...new Set(page)];
      yield { names, last: page.at(-1) ?? prefix };
    }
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

/** Several scans as one, in the order of lists. Equal names are in the same page. */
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
    yield heads.flatMap(({ page }) =>
      page.splice(0, page.findLastIndex((name) => compareAsListed(name, last) <= 0) + 1)
    ).sort(compareAsListed);
  }
}
