// Which names of the pool a local disk can have. Other people chose these names, so a path must
// stay inside the user's folder, and must have no special meaning on the local system.

import { printable, turningCharacter } from "./visible.ts";

/** Local files with this prefix belong to this program; `upload -r` skips them. */
export const reservedPrefix = ".skyring-";

/** Windows reads these characters as separators, drives, streams or patterns. */
const windowsCharacters = /[\\:*?"<>|]/;
/** Names of devices, with any extension, and endings that Windows removes. */
const windowsNames = /^(con|prn|aux|nul|conin\$|conout\$|(com|lpt)[0-9¹²³])\s*(\.|$)|[. ]$/i;

/** Why no system may have this segment in a path; undefined if it may. */
export function segmentFault(segment: string): string | undefined {
  if (["", ".", ".."].includes(segment)) return "it is not a safe relative path";
  const turning = turningCharacter(segment);
  if (turning !== undefined) return `it contains ${turning}, which changes the direction of text`;
  if (!segment.toLowerCase().startsWith(reservedPrefix)) return undefined;
  return `names with ${reservedPrefix} are reserved for Skyring`;
}

/** Why Windows cannot have this segment in a path; undefined if it can. */
export function windowsFault(segment: string): string | undefined {
  if (!windowsCharacters.test(segment) && !windowsNames.test(segment)) return undefined;
  return `Windows does not allow the file name "${printable(segment)}"`;
}
