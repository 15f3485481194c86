// Decides which shared folders `sync --all` syncs, and what they are called on the computer.
//
// The computer stores the selection itself. The dashboard only asks it to add or remove folders.

import { sha256Text, toHex } from "../../base/hash.ts";
import { type Caller, may } from "../../access/people/rights.ts";

/** A shared folder that a computer has seen. */
export interface Share {
  /** The pool folder, with a trailing slash. */
  readonly folder: string;
  readonly isSelected: boolean;
}

/** Shared folders to start or stop syncing, each identified by shareKey(). */
interface Selection {
  readonly select: readonly string[];
  readonly deselect: readonly string[];
}

/** Limits the folder and owner parts of a name like `trip (anna)`, to keep it within 255 bytes. */
const partCharactersMax = 30;

/** The folders outside their home that a user was given read access to, parents first. */
export function sharesOf(caller: Caller): string[] {
  const folders = caller.grants.flatMap(({ folder, isPattern }) => isPattern ? [] : [folder]);
  return [...new Set(folders)].filter((folder) =>
    folder.endsWith("/") && !folder.startsWith(`${caller.name}/`) &&
    may(caller, "list", folder) && may(caller, "read", folder)
  ).sort();
}

/** Returns a short hash of a shared folder's path, which serves as the folder's ID. */
export function shareKey(folder: string): string {
  return toHex(sha256Text(folder)).slice(0, 12);
}

/** Returns an ancestor of `folder` that is a shared folder selected for syncing, if any. */
export function enclosingShare(shares: readonly Share[], folder: string): string | undefined {
  return shares.find((share) =>
    share.isSelected && share.folder !== folder && folder.startsWith(share.folder)
  )?.folder;
}

/**
 * Decides which of the `offered` shared folders to sync. Newly shared folders are selected by
 * default. However, `a/b/` is not newly selected while `a/` is, since `a/` includes its files.
 */
export function selectShares(
  offered: readonly string[],
  { known, selection }: {
    readonly known: readonly Share[];
    readonly selection?: Selection | undefined;
  },
): Share[] {
  const before = new Map(known.map(({ folder, isSelected }) => [folder, isSelected]));
  const shares: Share[] = [];
  for (const folder of offered.toSorted()) {
    const [key, wasSelected] = [shareKey(folder), before.get(folder)];
    const isWanted = selection?.select.includes(key) ||
      (wasSelected !== false && !selection?.deselect.includes(key));
    const isCovered = !wasSelected && enclosingShare(shares, folder) !== undefined;
    shares.push({ folder, isSelected: isWanted && !isCovered });
  }
  return shares;
}

/** A portable folder name: `office` for office/, `trip (anna)` for anna/2026/trip/. */
export function localShareName(folder: string): string {
  const [top = "", ...rest] = folder.slice(0, -1).split("/").map((part) =>
    [...part].slice(0, /^[ -~]*$/.test(part) ? 4 * partCharactersMax : partCharactersMax).join("")
  );
  return (rest.length === 0 ? top : `${rest.at(-1)} (${top})`)
    .replace(/[\\:*?"<>|\p{Cc}\p{Bidi_Control}]|^\.|[. ]$/gu, "_")
    .replace(/^(?=(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[\d¹²³])\s*(\.|$))/i, "_");
}
