// Which rows of a file list are shared, linked or public.

import type { PauseState } from "../../access/people/pause_reasons.ts";
import { type Attachment, opensFolder } from "./attachment.ts";

/** What opens one row to others. Access to the folders above it is not included. */
export interface RowShares {
  /** Empty if only something inside the folder is shared. */
  readonly own: readonly (Pick<Attachment, "kind" | "id"> & PauseState & {
    /** Of a group's permission: the only member who still has it. */
    readonly user?: string | undefined;
  })[];
}

/** The shares of those rows that have any. The name of a folder ends with a slash. */
export function sharesOfRows(
  rows: readonly string[],
  attached: readonly (Attachment & PauseState)[],
): Map<string, RowShares> {
  const shares = attached.filter(isShare);
  const found = new Map<string, RowShares>();
  for (const row of rows) {
    const own = shares.filter(({ picks, folder }) => picks?.includes(row) ?? folder === row)
      .map((item) => item.isKept ? { ...item, user: item.users?.[0] } : item);
    const hasInner = row.endsWith("/") &&
      shares.some(({ folder, picks = [] }) =>
        folder.startsWith(row) || picks.some((pick) => pick.startsWith(row))
      );
    if (own.length > 0 || hasInner) found.set(row, { own });
  }
  return found;
}

/** Whether an attachment lets others in. A user's own folder and own keys do not. */
export function isShare(item: Attachment): boolean {
  return item.kind === "file-link" ||
    opensFolder(item) && item.kind !== "own-folder" && item.kind !== "user-key";
}
