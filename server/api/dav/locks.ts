// Locks of files and folders. A lock is in the record of what it locks, and so it holds at all
// nodes: whoever changes a file decides by the same register. A folder's locks are in its mark, and
// every change below reads the marks of the folders above.
//
// Locks bind WebDAV clients and `sync` (lock_condition.ts). If another program replaces a locked
// file, the lock is gone. Its owner then learns that the file has changed, and cannot overwrite it.
// Source: RFC 4918, 6 and 7

import { SkyringError } from "../../../shared/base/errors.ts";
import { filePages, openIfThere } from "../../engine/files/pool_reads.ts";
import { type Lock, locksIn } from "../../../shared/files/drive_locks.ts";
import { locksHeader } from "../../../shared/files/file_labels.ts";
import { folderOf, foldersOf } from "../../../shared/base/paths.ts";
import type { KnownFile } from "../../engine/files/read_results.ts";
import { element, repairedXml, text } from "../http/xml.ts";
import { DavError, failureOf } from "./dav_answers.ts";
import { type DavPorts, hrefOf } from "./dav_request.ts";

const locksBytesMax = 8_192;

type Headers = Readonly<Record<string, string>>;

/** Headers with other locks. @throws {SkyringError} full: there are too many */
export function withLocks(headers: Headers, locks: readonly Lock[]): Headers {
  const { [locksHeader]: _old, ...others } = headers;
  if (locks.length === 0) return others;
  const stored = JSON.stringify(locks);
  if (new TextEncoder().encode(stored).length <= locksBytesMax) {
    return { ...others, [locksHeader]: stored };
  }
  throw new SkyringError(
    "full",
    `Cannot lock: the locks of this file or folder would exceed ${locksBytesMax} bytes`,
  );
}

/** Whether two locks can hold for the same resource. @throws never */
export function mayShare(one: Pick<Lock, "scope">, other: Pick<Lock, "scope">): boolean {
  return one.scope === "shared" && other.scope === "shared";
}

/** A name whose locks a request must respect. */
export interface Touched {
  readonly name: string;
  /** Whether it is added to its folder, or removed from it. */
  readonly isMember?: boolean;
  /** Whether the request is refused for a folder, so that a folder's locks do not concern it. */
  readonly isFile?: boolean;
}

/**
 * All locks that hold for a name: its own, and those of the folders above that lock all below. With
 * `isMember`, also those that fix what is directly in its folder. @throws {SkyringError} no_quorum
 */
export async function locksOver(
  name: string,
  { pool, now }: DavPorts,
  { isMember = false, isFile = false }: Omit<Touched, "name"> = {},
): Promise<readonly Lock[]> {
  const records = lockRecordsOf({ name, isFile });
  const found = await Promise.all(records.map((record) => openIfThere(record, pool)));
  return found.flatMap((file) => {
    if (file === undefined) return [];
    const record = file.info.name;
    const isOwn = record === name || record === `${name}/` ||
      (isMember && record === folderOf(name));
    return locksIn(file.info, now()).filter(({ isDeep }) => isOwn || isDeep);
  });
}

/**
 * Lists the names whose locks can apply to a path: the path as a file, the path as a folder, and
 * every parent folder.
 */
export function lockRecordsOf({ name, isFile }: Touched): readonly string[] {
  return name === "" ? [] : [name, ...foldersOf(isFile ? name : `${name}/`)];
}

/** What the lock tokens of a client let it do. */
export interface Keyring {
  readonly tokens: readonly string[];
  /** Whether the client may change a record, as it is at the time of the write. */
  readonly unlocks: (current: KnownFile) => boolean;
}

/** A test of whether a client with these lock tokens may change a record. */
export function unlocksWith(tokens: readonly string[], now: () => number): Keyring["unlocks"] {
  return (current) => opensAll(tokens, locksIn(current, now()));
}

/** Whether the tokens include one for each record that these locks cover. */
export function opensAll(tokens: readonly string[], locks: readonly Lock[]): boolean {
  return locks.every(({ record }) =>
    locks.some((lock) => lock.record === record && tokens.includes(lock.token))
  );
}

/** The refusal of a change because of locks. @throws never */
export function lockedBy(locks: readonly Lock[]): DavError {
  const hrefs = locks.map(({ record }) => text("D:href", hrefOfRecord(record)));
  const condition = element("D:lock-token-submitted", ...new Set(hrefs));
  return new DavError(423, "The file or folder is locked by another program", condition);
}

function hrefOfRecord(record: string): string {
  return hrefOf({
    name: record.replace(/\/$/, ""),
    kind: record.endsWith("/") ? "folder" : "file",
  });
}

/** A lock as clients see it. @throws never */
export function lockXml({ token, scope, isDeep, owner, until, record }: Lock, now: number): string {
  return element(
    "D:activelock",
    element("D:locktype", "<D:write/>"),
    element("D:lockscope", `<D:${scope}/>`),
    text("D:depth", isDeep ? "infinity" : "0"),
    repairedXml(owner),
    text("D:timeout", `Second-${Math.max(0, Math.round((until - now) / 1_000))}`),
    element("D:locktoken", text("D:href", token)),
    element("D:lockroot", text("D:href", hrefOfRecord(record))),
  );
}

/** The responses of what is locked by others below a folder. @throws {SkyringError} */
export async function lockedBelow(
  folder: string,
  keyring: Keyring,
  ports: DavPorts,
): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const files of filePages(ports.pool, { prefix: `${folder}/`, fresh: true })) {
    for (const file of files) {
      const locks = locksIn(file, ports.now());
      if (!opensAll(keyring.tokens, locks)) {
        found.push(failureOf(hrefOfRecord(file.name), lockedBy(locks)));
      }
    }
  }
  return found;
}
