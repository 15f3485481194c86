// Requests of WebDAV, and the addresses of files and folders below /dav/. With and without the last
// slash, a path means the same.

import { SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkOldName, encodeName } from "../../../shared/base/name.ts";
import { isOwnName, ownNameRefused } from "../../../shared/names/own_names.ts";
import type { ChangeCaller } from "../../engine/files/write_options.ts";
import type { Pool } from "../../engine/files/pool.ts";
import type { Services } from "../app/services.ts";
import type { Log } from "../../platform/work/log.ts";
import { callerOf, decodeSegments, readSmall } from "../http/requests.ts";
import { type Element, readXml } from "../http/xml.ts";
import type { DriveRoom } from "./drive_room.ts";

/** What a path names. */
export interface DavPath {
  /** Without a slash at its end; "" is the folder above all others. */
  readonly name: string;
  /** The same as the client wrote it: S3 clients store names that are not in NFC. */
  readonly written: string;
  readonly hasSlash: boolean;
}

export interface DavRequest {
  readonly raw: Request;
  readonly path: DavPath;
}

/** What the operations need. */
export interface DavPorts {
  /** For moves, copies and deletions of folders. */
  readonly folders: Pick<Services, "operations" | "caller" | "own">;
  readonly pool: Pool;
  /** Wall time in milliseconds. */
  readonly now: () => number;
  readonly log: Log;
  readonly room: (name: string) => Promise<DriveRoom>;
}

const xmlBytesMax = 64 * 1024;

/** Where a path leads. @throws {SkyringError} bad_request, bad_name, forbidden */
export function pathOf(url: string): DavPath {
  const text = decodeSegments(url, 1).join("/");
  const hasSlash = text.endsWith("/");
  const written = hasSlash ? text.slice(0, -1) : text;
  if (text === "") return { name: "", written, hasSlash: true };
  const name = allowed(checkOldName(written.normalize("NFC")));
  if (isOwnName(`${name}/`)) throw ownNameRefused(name);
  return { name, written, hasSlash };
}

/** The address of a file or folder. @throws never */
export function hrefOf({ name, kind }: { name: string; kind: "file" | "folder" }): string {
  return `/dav/${encodeName(name.toWellFormed())}${kind === "folder" && name !== "" ? "/" : ""}`;
}

/**
 * The caller of a change that goes on when its client leaves. Some clients, such as rclone, leave
 * when an answer begins. @throws {SkyringError} bad_request
 */
export function lastingCaller({ raw }: DavRequest): ChangeCaller {
  const { signal: _signal, ...caller } = callerOf(raw);
  return caller;
}

/** The XML of a request; undefined without a body. @throws {SkyringError} bad_request, too_large */
export async function documentIn({ raw }: DavRequest): Promise<Element | undefined> {
  const bytes = await readSmall(raw, xmlBytesMax);
  if (bytes.length === 0) return undefined;
  // UTF-16 begins with a byte order mark, whose bytes never occur in UTF-8. Source: RFC 4918, 19
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  const root = readXml(new TextDecoder(encoding).decode(bytes));
  if (typeof root !== "string") return root;
  throw new SkyringError("bad_request", `Cannot read the XML body: ${root}`);
}
