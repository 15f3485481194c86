// Whether restoring a deleted file or an earlier version would show it to more people. Whoever has
// a permission or a key can already read both, but a folder link and public access show only
// current files. So they count if they began, or the content was moved into their folder, after
// the file was deleted or replaced.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { folderOf, topOf } from "../../../../shared/base/paths.ts";
import {
  type Attachment,
  attachmentLine,
  isKnownTo,
} from "../../../../shared/jobs/folders/attachment.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import { attachmentsOf, type FolderPorts, pausedAttachments } from "./attachments.ts";
import { someObstacles } from "./folder_renames.ts";
import type { FolderLinks } from "./folder_links.ts";
import { allRenames } from "./rename_records.ts";
import type { Lineage } from "../../../../shared/files/lineage.ts";
import { type Moves, wasMovedIn } from "../../../../shared/jobs/folders/moved_in.ts";
import type { SkippedFiles } from "./operation_kind.ts";
import type { DeletedFile } from "../../files/pool.ts";

/** The warning about an attachment that would open restored files. */
export const appliesWords = "the restored files would be exposed";

/** The attachments around restored names, read once for each top folder. */
export class RestoreAccess {
  readonly #ports: FolderPorts;
  readonly #attachments = new Map<string, Promise<readonly Attachment[]>>();
  #last: { readonly folder: string; readonly attached: Promise<Attachment[]> } | undefined;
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

  /** One line for each link or public access that would show a content which left at a time. */
  async obstacles(name: string, leftAt: number): Promise<string[]> {
    if (name.endsWith("/")) return [];
    const composed = name.normalize("NFC");
    const parent = folderOf(composed);
    if (this.#last?.folder !== parent) {
      const attached = this.#read(parent, (links) => links.to(parent));
      this.#last = { folder: parent, attached };
    }
    const above = (await this.#last.attached).filter(({ folder }) => composed.startsWith(folder));
    const timelineOf = (one: string) => this.#ports.own.facts.timelineOf(one);
    return (await this.newTo(above, { name: composed, leftAt, timelineOf }))
      .map((item) => warningAbout(item, { caller: this.#ports.caller, effect: appliesWords }));
  }

  /**
   * Selects the links and public access that never showed a content which left at a time. Without
   * `timelineOf`, it follows only the renames of folders.
   */
  async newTo(
    attached: readonly Attachment[],
    { name, leftAt, timelineOf = () => [] }: Partial<Pick<Moves, "timelineOf">> & {
      readonly name: string;
      readonly leftAt: number;
    },
  ): Promise<Attachment[]> {
    if (attached.every(({ showsSince }) => showsSince === undefined)) return [];
    const moves = { lineage: await (this.#lineage ??= allRenames(this.#ports.own)), timelineOf };
    return attached.filter(({ folder, showsSince }) =>
      showsSince !== undefined &&
      (showsSince > leftAt ||
        name.startsWith(folder) && wasMovedIn(moves, { name, folder, leftAt }))
    );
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

/** Collects the deleted files that cannot be restored without a confirmation, and the reasons. */
export class WithheldFiles {
  readonly #access: RestoreAccess | undefined;
  readonly #names: string[] = [];
  readonly #obstacles = new Set<string>();

  constructor(ports: FolderPorts, { isConfirmed }: { readonly isConfirmed?: boolean | undefined }) {
    this.#access = isConfirmed ? undefined : new RestoreAccess(ports);
  }

  /** Returns whether a file must stay in the trash, and records it if so. */
  readonly check = async ({ name, deletedAt }: DeletedFile): Promise<boolean> => {
    const found = await this.#access?.obstacles(name, deletedAt) ?? [];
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
  return `${effect}: ${isKnownTo(caller, item) ? attachmentLine(item) : "other users' access"}`;
}

/** @throws {SkyringError} conflict, with `data.obstacles`, if there are any */
export function assertNoObstacles(what: string, obstacles: readonly string[]): void {
  if (obstacles.length === 0) return;
  const text = `Cannot restore ${what} without confirmation: ${someObstacles(obstacles)}. ` +
    "Confirm it in the dashboard, or with `restore --yes`";
  throw new SkyringError("conflict", text, { data: { obstacles } });
}
