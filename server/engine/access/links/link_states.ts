// Finds out which links are paused, so that a list says the same as a visit (open_link.ts).

import type { PauseState } from "../../../../shared/access/people/pause_reasons.ts";
import { hasCode, isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { asCid } from "../../../../shared/base/ids.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { reasonOfPause } from "../people/pause_states.ts";
import type { SoughtContent } from "./kept_contents.ts";
import { linkLists, type LinkPorts, type LinkRecord, makerOfLink } from "./link_records.ts";
import { lacksAccess, mayFollow, readLinkList, soughtFiles } from "./open_link.ts";
import type { PickedFile } from "./picked_files.ts";
import { markerLabelOf } from "../../../../shared/files/frozen.ts";

type Link = Omit<LinkRecord, "password"> & { readonly id: string; readonly hasPassword: boolean };

/** A list of links must appear even if the nodes that store their lists of files are offline. */
const listMsMax = 2_000;

/** Adds the state of each link, and omits those that can never work again. */
export async function withStates<One extends Link>(
  ports: LinkPorts,
  links: readonly One[],
): Promise<(One & PauseState)[]> {
  const revoked = ports.pausedByRevocation();
  const states = await Promise.all(links.map((link) => stateOfLink(ports, link, revoked)));
  return links.flatMap((link, at) => states[at] ? [{ ...link, ...states[at] }] : []);
}

/**
 * The state of a link; undefined if it can never work again.
 * @param revoked the result of LinkPorts.pausedByRevocation()
 */
export async function stateOfLink(
  ports: LinkPorts,
  link: Link,
  revoked: ReadonlySet<string>,
): Promise<PauseState | undefined> {
  if (!revoked.has(link.id)) {
    return await hasLostPassword(ports, link) ? undefined : await stateOfTarget(ports, link);
  }
  const state = await stateOfTarget(ports, link);
  const pausedBy = link.hasPassword ? "secret-replaced" : "url-replaced";
  return state && { pausedBy, ...state };
}

async function stateOfTarget(ports: LinkPorts, link: Link): Promise<PauseState | undefined> {
  const rights = await ports.rightsOf(makerOfLink(link));
  if (rights === undefined) return undefined;
  const { folder, pause } = link;
  if (pause) {
    const mayRead = rights.may("read", folder);
    return { pausedBy: await reasonOfPause(ports.own, { folder, pause, mayRead }) };
  }
  if (lacksAccess(rights, link)) return { pausedBy: "no-access" };
  if (link.dataSet !== undefined) {
    const label = markerLabelOf(await rights.pool.peek(folder));
    const isThere = label?.content?.cid === link.dataSet || await ports.findSplit(folder);
    return isThere ? {} : { pausedBy: "folder-deleted" };
  }
  if (link.kind !== "files") return {};
  if (link.fileId !== undefined) {
    const name = await ports.files.nameOf(link);
    if (name === undefined) return { pausedBy: "file-deleted" };
    return await mayFollow(ports, { ...link, rights }, name) ? {} : { pausedBy: "no-access" };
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
): Promise<PauseState | undefined> {
  // Nearly always, the first file shows that the link works.
  for (const some of [sought.slice(0, 1), sought.slice(1)]) {
    if ((await findContents(some)).size > 0) return {};
  }
  if (!sought.some(({ name, mayRead }) => mayRead(name))) return { pausedBy: "no-access" };
  const inTrash = sought.map((one) => ({ ...one, includesDeleted: true }));
  return (await findContents(inTrash)).size === 0 ? undefined : { pausedBy: "file-deleted" };
}

function unknownIfNotReady(error: unknown): PauseState {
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
