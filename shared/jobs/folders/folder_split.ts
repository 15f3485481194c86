// Decides what a folder link may show while a rename has split a folder between two names.

import { hasCode, SkyringError } from "../../base/errors.ts";
import type { RenameFacts } from "./rename_plan.ts";

/** An unfinished rename, as it affects one prefix. */
export interface FolderSplit extends Pick<RenameFacts, "from" | "to" | "targetHeld"> {
  /** The corresponding prefix under the folder's other name. */
  readonly other: string;
  /** Whether the rename has committed. Links still point to the old name for a moment. */
  readonly hasAllMoved: boolean;
  /** The ID of the job that ran the rename last. */
  readonly job: string | null;
}

/**
 * Whether a link to the folder `top` also opens the other name. It must either move there or
 * contain it, and that name must have nothing but the renamed files.
 */
export function coversOtherName(top: string, { from, other, targetHeld }: FolderSplit): boolean {
  return targetHeld === "nothing" && !from.startsWith(other) &&
    (top.startsWith(from) || other.startsWith(top));
}

/** The error for a listing that would be incomplete. It names no folder, since visitors see it. */
export function folderIsSplit(): SkyringError {
  const text =
    "Cannot list the folder: it is being renamed; try again when the rename has finished";
  return new SkyringError("not_ready", text, { data: { isSplit: true }, retriable: true });
}

/** Whether an error comes from folderIsSplit(), directly or in a node's response. */
export function isSplitError(error: unknown): boolean {
  return hasCode(error, "not_ready") && error.data["isSplit"] === true;
}
