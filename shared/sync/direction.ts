// The directions in which a folder can be synced. Each is named like its flag.

import { formatDuration } from "../base/units.ts";

export const oneWayDirections = ["upload-only", "download-only"] as const;
export const directions = [...oneWayDirections, "two-way"] as const;

export type Direction = typeof directions[number];

/** A folder's direction. The flags always replace both fields together. */
export interface Flow {
  readonly direction: Direction;
  /** With `upload-only`: how long a stored file stays on the disk after its last change. */
  readonly removeAfterMs?: number | undefined;
}

/** Describes a one-way sync, as in "upload only". @returns undefined for a two-way sync */
export function flowText(
  { direction = "two-way", removeAfterMs }: Omit<Flow, "direction"> & {
    readonly direction?: Direction | undefined;
  },
): string | undefined {
  if (direction === "two-way") return undefined;
  const text = direction.replace("-", " ");
  if (removeAfterMs === undefined) return text;
  const when = removeAfterMs === 0 ? "once stored" : `after ${formatDuration(removeAfterMs)}`;
  return `${text}, removing local files ${when}`;
}
