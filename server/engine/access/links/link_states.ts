// Finds out which links are paused, so that a list says the same as a visit (open_link.ts).

import { hasCode, isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { asCid } from "../../../../shared/base/ids.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { SoughtContent } from "./kept_contents.ts";
import { linkLists, type LinkPorts, type LinkRecord, makerOfLink } from "./link_records.ts";
import { lacksAccess, mayFollow, readLinkList, soughtFiles } from "./open_link.ts";
import type { PickedFile } from "./picked_files.ts";

/** The reasons why a link is paused, except a deleted folder, which the link's record stores. */
export interface LinkState {
  /** True if all its files are deleted. Restoring one resumes the link. */
  readonly isFileDeleted?: boolean;
  /** True while its creator is suspended, or has no access to what it shares. */
  readonly lacksAccess?: boolean;
}

type Link = Omit<LinkRecord, "password"> & { readonly id: string; readonly hasPassword: boolean };

/** A list of links must appear even if the nodes that store their lists of files are offline. */
const listMsMax = 2_000;

/** Adds the state of each link, and omits those that can never work again. */
export async function withStates<One extends Link>(
  ports: LinkPorts,
  links: readonly One[],
): Promise<(One & LinkState)[]> {
  const states = await Promise.all(links.map((link) => stateOf(ports, link)));
  return links.flatMap((link, at) => states[at] ? [{ ...link, ...states[at] }] : []);
}

async function stateOf(ports: LinkPorts, link: Link): Promise<LinkState | undefined> {
  const rights = await ports.rightsOf(makerOfLink(link));
  if (rights === undefined || await hasLostPassword(ports, link)) return undefined;
  if (link.pause) return {};
  if (lacksAccess(rights, link)) return { lacksAccess: true };
  if (link.kind !== "files") return {};
  if (link.fileId !== undefined) {
    const name = await ports.files.nameOf(link);
    if (name === undefined) return { isFileDeleted: true };
    return await mayFollow(ports, { ...link, rights }, name) ? {} : { lacksAccess: true };
  }
  const mayRead = (name: string): boolean => rights.may("read", name);
  const sought = soughtFiles(await filesOf(ports, link), { id: link.id, record: link, mayRead });
  // While the file index is being built, a file's state may be unknown. Its link stays in the list,
  // so that it can be revoked.
  return sought.length === 0 ? {} : await stateOfFiles(ports, sought).catch(unknownIfNotReady);
}

async function stateOfFiles(
  { findContents }: LinkPorts,
  sought: readonly SoughtContent[],
): Promise<LinkState | undefined> {
  // Nearly always, the first file shows that the link works.
  for (const some of [sought.slice(0, 1), sought.slice(1)]) {
    if ((await findContents(some)).size > 0) return {};
  }
  if (!sought.some(({ name, mayRead }) => mayRead(name))) return { lacksAccess: true };
  const inTrash = sought.map((one) => ({ ...one, includesDeleted: true }));
  return (await findContents(inTrash)).size === 0 ? undefined : { isFileDeleted: true };
}

function unknownIfNotReady(error: unknown): LinkState {
  if (hasCode(error, "not_ready")) return {};
  throw error;
}

/** The files of a link to fixed versions; none if their list cannot be read in time. */
async function filesOf(
  { own }: LinkPorts,
  { id, files, subject, name }: Link,
): Promise<readonly Pick<PickedFile, "cid" | "name">[]> {
  if (files <= 1) return files === 1 ? [{ cid: asCid(subject), name }] : [];
  const stop = new AbortController();
  const list = own.files.open(linkLists.folder + id, { stale: true }).then((file) =>
    readLinkList(file, stop.signal)
  );
  return await within(undefinedIf(isSkyringError, list), listMsMax).finally(() => stop.abort()) ??
    [];
}

/** Whether a link's password was hashed with a pool key that no node has any more. */
async function hasLostPassword(
  ports: LinkPorts,
  { id, hasPassword, keyMark }: Link,
): Promise<boolean> {
  return hasPassword && keyMark !== null && keyMark !== ports.keyMark() &&
    !await ports.hasEarlierKey(id);
}
