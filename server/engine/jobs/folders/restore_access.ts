// Whether restoring a deleted file or an earlier version would show it to people who could not see
// it. A permission, a folder link or public access counts if it began, or the content was moved
// into its folder, after the file was deleted or replaced. A user who already had access then does
// not count, even if it was read-only. Access keys see a folder's whole past.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { folderOf, movedName, topOf } from "../../../../shared/base/paths.ts";
import {
  type Attachment,
  attachmentLine,
  isKnownTo,
  isRight,
} from "../../../../shared/jobs/folders/attachment.ts";
import { type Caller, controls } from "../../../../shared/access/people/rights.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { pickedName } from "../../../../shared/files/trash_level.ts";
import { isActive, wasPausedAt } from "../../../../shared/jobs/folders/access_pause.ts";
import type { TrashPageChange } from "../bulk/trash_pages.ts";
import { attachmentsOf, type FolderPorts, pausedAttachments } from "./attachments.ts";
import { someObstacles } from "./folder_renames.ts";
import type { FolderLinks } from "./folder_links.ts";
import { allRenames } from "./rename_records.ts";
import type { Lineage } from "../../../../shared/files/lineage.ts";
import { type Moves, wasMovedIn } from "../../../../shared/jobs/folders/moved_in.ts";
import type { SkippedFiles } from "./operation_kind.ts";
import type { DeletedFile } from "../../files/version_queries.ts";

/** The warning about an attachment that would open restored files. */
export const appliesWords = "the restored files would be exposed";

/** The attachments around restored names, read once for each top folder. */
export class RestoreAccess {
  readonly #ports: FolderPorts;
  readonly #attachments = new Map<string, Promise<readonly Attachment[]>>();
  /** By parent folder. A restore under another name alternates between two. */
  readonly #recent = new RecentMap<string, Promise<Attachment[]>>(2);
  #lineage: Promise<Lineage> | undefined;

  constructor(ports: FolderPorts) {
    this.#ports = ports;
  }

  /**
   * The permissions, keys, folder links and settings anywhere in the top-level folder of `name`.
   */
  around(name: string): Promise<readonly Attachment[]> {
    const folder = topOf(name) && `${topOf(name)}/`;
    const all = this.#attachments.get(folder) ??
      this.#read(folder, (links) => links.toFoldersWithin(folder));
    this.#attachments.set(folder, all);
    return all;
  }

  /** One line for each kind of access that would newly show a content which left at a time. */
  async obstacles(
    name: string,
    leftAt: number,
    { isNamed = true, to = name }: {
      /** Whether the user chose this one file, which is consent for those with a permission. */
      readonly isNamed?: boolean;
      /** The name that the file gets. */
      readonly to?: string;
    } = {},
  ): Promise<string[]> {
    if (name.endsWith("/")) return [];
    const [source, target] = [name.normalize("NFC"), to.normalize("NFC")];
    const timelineOf = (one: string) => this.#ports.own.facts.timelineOf(one);
    const before = await this.#above(source);
    // Paused access does not resume on a copy.
    const after = source === target ? before : (await this.#above(target)).filter(isActive);
    return (await this.newTo(after, { name: source, leftAt, timelineOf, before }))
      .filter((item) => !isNamed || !isRight(item))
      .map((item) => warningAbout(item, { caller: this.#ports.caller, effect: appliesWords }));
  }

  /**
   * Selects the access that never showed a content which left at a time. Without `timelineOf`, it
   * follows only the renames of folders.
   * @param before the access to `name`, if the content is restored under another name
   */
  async newTo(
    attached: readonly Attachment[],
    { name, leftAt, timelineOf = () => [], before = attached }:
      & Partial<Pick<Moves, "timelineOf">>
      & { readonly name: string; readonly leftAt: number; readonly before?: readonly Attachment[] },
  ): Promise<Attachment[]> {
    const timed = attached.filter(({ showsSince }) => showsSince !== undefined);
    if (timed.length === 0) return [];
    const moves = { lineage: await (this.#lineage ??= allRenames(this.#ports.own)), timelineOf };
    const isLater = ({ folder, showsSince }: Attachment): boolean =>
      showsSince !== undefined &&
      (showsSince > leftAt ||
        name.startsWith(folder) && wasMovedIn(moves, { name, folder, leftAt }));
    const found = timed.filter((item) =>
      isLater(item) || before !== attached && !name.startsWith(item.folder)
    );
    if (!found.some(isRight)) return found;
    const { users } = await this.#ports.accounts.directory();
    const hadAccess = new Set(
      before.filter((item) => isRight(item) || item.kind === "own-folder")
        .filter((item) => !isLater(item) && !wasPausedAt(item, leftAt))
        .flatMap(({ users = [] }) => users),
    ).add(this.#ports.caller.name ?? "");
    const isNew = (user: string): boolean => {
      const { caller } = users.get(user) ?? {};
      return !hadAccess.has(user) && caller !== undefined && !controls(caller, name);
    };
    return found.filter((item) => !isRight(item) || item.users?.some(isNew));
  }

  /** The access that covers a name. */
  async #above(name: string): Promise<Attachment[]> {
    const parent = folderOf(name);
    const attached = this.#recent.get(parent) ?? this.#read(parent, (links) => links.to(parent));
    this.#recent.set(parent, attached);
    return (await attached).filter(({ folder }) => name.startsWith(folder));
  }

  /** Includes paused access, because the restore may resume it. */
  async #read(
    folder: string,
    selectLinks: (links: FolderLinks) => Iterable<Attachment>,
  ): Promise<Attachment[]> {
    const active = await attachmentsOf(this.#ports, { folder, isSure: false, selectLinks });
    return [...active, ...await pausedAttachments(this.#ports, folder)];
  }
}

interface RestoreRequest extends Pick<TrashPageChange, "prefix" | "picks" | "to"> {
  readonly isConfirmed?: boolean | undefined;
}

/** Collects the deleted files that cannot be restored without a confirmation, and the reasons. */
export class WithheldFiles {
  readonly #access: RestoreAccess | undefined;
  readonly #request: RestoreRequest;
  readonly #names: string[] = [];
  readonly #obstacles = new Set<string>();

  constructor(ports: FolderPorts, request: RestoreRequest) {
    this.#access = request.isConfirmed ? undefined : new RestoreAccess(ports);
    this.#request = request;
  }

  /** Returns whether a file must stay in the trash, and records it if so. */
  readonly check = async ({ name, deletedAt }: DeletedFile): Promise<boolean> => {
    const { prefix, picks = [prefix], to = prefix } = this.#request;
    const found = await this.#access?.obstacles(name, deletedAt, {
      isNamed: picks.length === 1 && pickedName(picks[0] ?? "") === name,
      to: movedName(name, { from: prefix, to }),
    }) ?? [];
    for (const obstacle of found) this.#obstacles.add(obstacle);
    if (found.length > 0) this.#names.push(name);
    return found.length > 0;
  };

  /** Adds the withheld files to `taken`, where programs that predate `confirm` look for them. */
  addTo(taken: readonly string[]): SkippedFiles {
    const unconfirmed = this.#names;
    return {
      taken: [...taken, ...unconfirmed],
      ...unconfirmed.length > 0 && { unconfirmed, obstacles: [...this.#obstacles] },
    };
  }
}

/** A warning that names an attachment only to those who may know it. */
export function warningAbout(
  item: Attachment,
  { caller, effect }: { readonly caller: Caller; readonly effect: string },
): string {
  if (!isKnownTo(caller, item)) return `${effect}: other users' access`;
  return `${effect}: ${attachmentLine(item)}${isActive(item) ? "" : ", once its pause ends"}`;
}

/** @throws {SkyringError} conflict, with `data.obstacles`, if there are any */
export function assertNoObstacles(what: string, obstacles: readonly string[]): void {
  if (obstacles.length === 0) return;
  const text = `Cannot restore ${what} without confirmation: ${someObstacles(obstacles)}. ` +
    "Confirm it in the dashboard, or with `restore --yes`";
  throw new SkyringError("conflict", text, { data: { obstacles } });
}
