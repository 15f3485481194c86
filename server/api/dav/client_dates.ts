// How programs tell the date of a file, for which WebDAV itself has no way. The apps of ownCloud
// and Nextcloud, and rclone, send a header or set `lastmodified`. Explorer sets a property of its
// own.

import { SkyringError } from "../../../shared/base/errors.ts";
import { parseHttpDate } from "../http/conditions.ts";
import type { XmlName } from "../http/xml.ts";

/** In seconds since 1970. A server that keeps the date answers with the same header. */
export const mtimeHeader = "x-oc-mtime";

/** Whether a property stands for the date of the file. */
export function isDateProperty({ space, name }: XmlName): boolean {
  return (space === "urn:schemas-microsoft-com:" && name === "Win32LastModifiedTime") ||
    (space === "DAV:" && name === "lastmodified");
}

/** An HTTP date, or seconds since 1970, in ms; undefined for other text. */
export function parseClientDate(text: string): number | undefined {
  const date = text.trim();
  return /^-?\d{1,11}(\.\d+)?$/.test(date) ? Math.round(Number(date) * 1_000) : parseHttpDate(date);
}

/** The date that came with an upload, in ms. @throws {SkyringError} bad_request */
export function uploadDate(headers: Headers): number | undefined {
  const text = headers.get(mtimeHeader);
  const date = text === null ? undefined : parseClientDate(text);
  if (text === null || date !== undefined) return date;
  throw new SkyringError("bad_request", "Cannot read X-OC-Mtime: expected seconds since 1970");
}
