// Validates a restore before its first write. The user must confirm a restore that would give more
// people access to files, or put files under an expiry rule. A restore that would exceed the quota
// is refused. Reversible side effects, such as name conflicts, only produce warnings.

import { hasCode, isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { counted } from "../../../../shared/base/words.ts";
import { markerLabelOf } from "../../../../shared/files/frozen.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { movedName } from "../../../../shared/base/paths.ts";
import {
  attachedWithin,
  type Attachment,
  isRight,
  opensFolder,
} from "../../../../shared/jobs/folders/attachment.ts";
import type { Named, PastFile, UndoStep } from "../../../../shared/jobs/undo/past_state.ts";
import { isMoveUnfinished } from "../bulk/move_marks.ts";
import type { Pair } from "../bulk/work.ts";
import { clashWords, findClash } from "../../files/name_clashes.ts";
import type { FolderPorts } from "../folders/attachments.ts";
import { checkRename } from "../folders/folder_renames.ts";
import { appliesWords, RestoreAccess, warningAbout } from "../folders/restore_access.ts";
import type { PastFolder, PastPorts } from "./past_folder.ts";
import { isSplit } from "../folders/split_folders.ts";
import { isActive } from "../../../../shared/jobs/folders/access_pause.ts";

type KeptFolder = Pair & { readonly reason: string };

/** What the checks have found. */
export interface Findings {
  /** The folders that get their old names, in that order. */
  readonly folders: Pair[];
  /** The renamed folders whose files go back one by one. */
  readonly keptFolders: KeptFolder[];
  /** What needs a confirmation, as one sentence each. */
  readonly obstacles: string[];
  readonly warnings: string[];
  /** Why the restore cannot run. */
  readonly refusal: SkyringError | undefined;
}

interface Checked {
  readonly past: PastFolder;
  /** The records of the pool, for the user who restores. */
  readonly folders: FolderPorts;
  readonly trashesNewer: boolean;
}

/** A plan names so many clashes, and counts the others. */
const clashesNamedMax = 20;
/** A plan names so many folders that keep their new names. */
const keptNamedMax = 20;
/** Names come in order, so only the prefixes of the last few are needed again. */
const prefixesMax = 1_000;

/** Gets each step of one plan. Methods throw as those of Pool. */
export class RestoreChecks {
  readonly #ports: PastPorts;
  readonly #checked: Checked;
  readonly #obstacles = new Set<string>();
  readonly #warnings = new Set<string>();
  readonly #access: RestoreAccess;
  #last: { readonly key: string; readonly gained: readonly Attachment[] } | undefined;
  #lastClash: string | undefined;
  readonly #prefixes = new RecentMap<string, boolean>(prefixesMax);
  #clashes = 0;
  #newer = 0;
  #restored = 0;
  #bytes = 0;
  #freedBytes = 0;
  readonly #renames: Pair[] = [];
  readonly #keptFolders: KeptFolder[] = [];
  #refusal: SkyringError | undefined;

  constructor(ports: PastPorts, checked: Checked) {
    this.#ports = ports;
    this.#checked = checked;
    this.#access = new RestoreAccess(checked.folders);
  }

  /** Checks the renames of folders. Call it first, since their attachments go along. */
  async begin(): Promise<void> {
    const { past: { folder }, folders: { own } } = this.#checked;
    // Files that have already moved would count as new under one name, and as lost under the other.
    if (await isSplit(own, [folder])) {
      const text = `Cannot restore ${folder}: its rename is unfinished. Finish or undo that first`;
      this.#refusal = new SkyringError("conflict", text, { data: { name: folder } });
    }
    const { renames, skipped } = await this.#checked.past.renamesToUndo();
    const reason = "folders have swapped names, or too many folders were renamed";
    for (const pair of skipped) await this.#checkSkipped({ ...pair, reason });
    for (const pair of renames) {
      try {
        if (await this.#checkRename(pair)) this.#renames.push(pair);
        else await this.#checkSkipped({ ...pair, reason: "its old name is in use" });
      } catch (error) {
        if (!hasCode(error, "forbidden", "conflict")) throw error;
        this.#refusal ??= error;
      }
    }
  }

  async add(named: Named, step: UndoStep): Promise<void> {
    const { current } = named.entry;
    // A version with an id keeps counting when it is replaced.
    if (this.#ends(step) && current?.versionId === undefined) {
      this.#freedBytes += current?.size ?? 0;
    }
    if (step.kind === "newer") this.#newer++;
    if (!("past" in step)) return;
    this.#restored++;
    const { file } = step.past;
    if (markerLabelOf(file) && await this.#checked.past.thaws(named.name, file)) {
      this.#warnings.add(
        `would restore the data set ${named.name} as ordinary files, if another folder still has ` +
          "its name. To keep it frozen, restore it from the trash under another name",
      );
    }
    this.#bytes += file.size;
    if (current === undefined) await this.#checkName(named.name);
    if (!named.name.endsWith("/")) await this.#checkAccess(named, step.past);
  }

  async finish(): Promise<Findings> {
    if (await this.#emptiesFolder()) {
      this.#warnings.add(
        `would move all files of ${this.#checked.past.folder} to the trash and restore none. If ` +
          "they were in another folder at that time, restore that folder or a parent of both",
      );
    }
    const more = this.#clashes - clashesNamedMax;
    const warnings = [
      ...this.#warnings,
      ...more > 0 ? [`${counted(more, "more name")} would clash`] : [],
    ];
    return {
      folders: this.#renames,
      keptFolders: this.#keptFolders,
      obstacles: [...this.#obstacles],
      warnings,
      refusal: this.#refusal ?? await this.#checkQuota(),
    };
  }

  /** Whether a step replaces or removes the current file. */
  #ends({ kind }: UndoStep): boolean {
    return kind === "replaced" || kind === "new name" ||
      kind === "newer" && this.#checked.trashesNewer;
  }

  /** A folder that was renamed file by file has no past under its new name. */
  async #emptiesFolder(): Promise<boolean> {
    const { past, trashesNewer } = this.#checked;
    if (!trashesNewer || this.#newer === 0 || this.#restored > 0) return false;
    for await (const named of past.names(past.folder)) {
      const isFile = named.entry.current !== undefined && !named.name.endsWith("/");
      if (isFile && !this.#ends(await past.stepOf(named))) return false;
    }
    return true;
  }

  async #checkName(name: string): Promise<void> {
    const other = findClash(this.#ports.catalog, name, this.#prefixes);
    // All files of a folder clash with the same name.
    if (other === undefined || other === this.#lastClash) return;
    this.#lastClash = other;
    if (!await this.#isNewAndStays(other) || ++this.#clashes > clashesNamedMax) return;
    this.#warnings.add(`would restore ${name}, but ${clashWords(other)}`);
  }

  /** Whether a file or folder did not exist at that time, and will after the restore. */
  async #isNewAndStays(name: string): Promise<boolean> {
    const { past } = this.#checked;
    let stays = false;
    for await (const named of name.endsWith("/") ? past.names(name) : [past.named(name)]) {
      if ((await past.stateOf(named)).kind === "file") return false;
      stays ||= named.entry.current !== undefined && !this.#ends(await past.stepOf(named));
    }
    return stays;
  }

  async #checkAccess({ name, entry }: Named, file: PastFile): Promise<void> {
    const { past } = this.#checked;
    const note = (item: Attachment) =>
      this.#warn(isExpiry(item) ? "the restored files would expire" : appliesWords, item);
    const [present] = timelineOf(entry);
    const departure = entry.current === undefined ? present?.other : undefined;
    const place = file.keptBy?.name ?? departure ?? past.currentName(name);
    (await this.#gained({ from: place, to: name })).forEach(note);
    const attached = await this.#attachedTo(name, this.#renames);
    // A person has seen what was current after the share began. A link can have new visitors.
    const people = attached.filter(isOfPeople);
    const others = attached.filter((item) => !isOfPeople(item));
    (await this.#access.newTo(people, { name, leftAt: file.until ?? past.at })).forEach(note);
    (await this.#access.newTo(others, { name, leftAt: past.at })).forEach(note);
  }

  /** What would newly open or expire a file that goes from one name to another. */
  async #gained({ from, to }: Pair): Promise<readonly Attachment[]> {
    const key = [from, to].map((name) => name.slice(0, name.lastIndexOf("/"))).join("\n");
    if (this.#last?.key === key) return this.#last.gained;
    // Paused access is no gain for a file that returns within its folder.
    const before = (await this.#attachedTo(from))
      .filter((item) => isActive(item) || to.normalize("NFC").startsWith(item.folder));
    const readers = new Set(before.filter(isOfPeople).flatMap(({ users = [] }) => users))
      .add(this.#checked.folders.caller.name ?? "");
    const gained = (await this.#attachedTo(to, this.#renames)).filter((item) =>
      (opensFolder(item) || isExpiry(item)) &&
      !before.some(({ kind, id }) => kind === item.kind && id === item.id) &&
      !(isOfPeople(item) && item.users?.every((user) => readers.has(user)))
    );
    this.#last = { key, gained };
    return gained;
  }

  /** What applies to a name now, or will after some renames. */
  async #attachedTo(name: string, renames: readonly Pair[] = []): Promise<readonly Attachment[]> {
    const [all, composed] = [await this.#access.around(name), name.normalize("NFC")];
    return all.filter((item) => composed.startsWith(renames.reduce(movedName, item.folder)));
  }

  #warn(effect: string, item: Attachment): void {
    this.#obstacles.add(warningAbout(item, { caller: this.#checked.folders.caller, effect }));
  }

  /** Attachments follow only a folder that is renamed as a whole. */
  async #checkSkipped(folder: KeptFolder): Promise<void> {
    const { from, to } = folder;
    if (this.#keptFolders.length < keptNamedMax) this.#keptFolders.push(folder);
    for (const item of attachedWithin(await this.#access.around(from), from.normalize("NFC"))) {
      // A link to fixed files finds them by their content.
      if (item.kind !== "file-link" && isActive(item)) {
        const effect = `this would not move back with the files to ${to}`;
        this.#warnings.add(warningAbout(item, { caller: this.#checked.folders.caller, effect }));
      }
    }
  }

  /** @returns false if the folder's files must go back one by one */
  async #checkRename(pair: Pair): Promise<boolean> {
    const { folders } = this.#checked;
    // What is attached to that name now will have left with its folder.
    if (this.#renames.some(({ from }) => pair.to.startsWith(from))) return true;
    // A merge could replace newer files. An earlier restore may have begun this rename.
    const { hasFiles } = await folders.own.facts.usageOf(pair.to);
    if (hasFiles && !await isMoveUnfinished(this.#ports.pool, pair)) return false;
    const merge = { hasBegun: false, sharesTarget: false, replaces: false };
    const { obstacles = [] } = await checkRename(folders, { ...pair, ...merge }) ?? {};
    for (const obstacle of obstacles) {
      this.#obstacles.add(
        obstacle.replace("would apply to the moved", "this would apply to the restored"),
      );
    }
    return true;
  }

  async #checkQuota(): Promise<SkyringError | undefined> {
    if (this.#bytes <= this.#freedBytes) return undefined;
    try {
      const write = { bytes: this.#bytes, freedBytes: this.#freedBytes };
      await this.#ports.pool.checkWrite(this.#checked.past.folder, write);
    } catch (error) {
      if (hasCode(error, "full")) return error;
      // A pool that cannot write now can still show a plan, and the job waits for it.
      if (!isRefusal(error)) throw error;
    }
    return undefined;
  }
}

function isExpiry({ kind, id }: Attachment): boolean {
  return kind === "setting" && id === "expiry";
}

function isOfPeople(item: Attachment): boolean {
  return isRight(item) || item.kind === "own-folder";
}
