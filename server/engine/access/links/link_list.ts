// Lists links, changes their expiry and revokes them. Callers see the links that they may revoke.

import { versionKey } from "../../../../shared/files/linked_versions.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { asCid, type Cid } from "../../../../shared/base/ids.ts";
import { shareLifetimeMsMax } from "../../../../shared/base/limits.ts";
import {
  type Caller,
  controls,
  expiryWithin,
  may,
  mayRevokeLink,
} from "../../../../shared/access/people/rights.ts";
import type { OwnPage } from "../../files/own/own_records.ts";
import { isUnlisted, linkIdIn, linkPath } from "./link_grant.ts";
import {
  blankLink,
  expiryOf,
  folderOfLink,
  linkKeys,
  linkLists,
  type LinkPorts,
  type LinkRecord,
  linkRecords,
} from "./link_records.ts";
import { dropUnfinished } from "./link_uploads.ts";
import { topOf } from "../../../../shared/base/paths.ts";
import { type OwnRecord, sortedById } from "../../files/own/record_index.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { readLinkList } from "./open_link.ts";
import { withStates } from "./link_states.ts";
import type { PauseState } from "../../../../shared/access/people/pause_reasons.ts";
import { isPermanent, permanentIdPrefix } from "../../../../shared/api/data_set_urls.ts";

/** A link as its maker sees it. */
export interface ListedLink extends Omit<LinkRecord, "password">, PauseState {
  readonly id: string;
  /** Its path; "" for a caller who may revoke it, but not open all its files. */
  readonly url: string;
  readonly expiresAt: number;
  readonly hasPassword: boolean;
}

/** Who lists or revokes links. */
export interface LinkOwner {
  readonly caller: Caller;
}

/** Concurrent revocations share their messages and their writes to disk. */
const linksAtOnce = 16;

/** The link of a record. */
export async function listedLink(
  { keyOf }: LinkPorts,
  { id, value: { password, ...record } }: { readonly id: string; readonly value: LinkRecord },
): Promise<ListedLink> {
  const url = linkPath({ ...record, id }, await keyOf(id));
  return {
    ...record,
    id,
    url,
    expiresAt: expiryOf(id, record),
    hasPassword: password !== undefined,
  };
}

/** A page of links, sorted by initial expiry. @throws {SkyringError} as OwnRecords.list() */
export async function listLinks(
  ports: LinkPorts,
  { caller, after, limit, onlyPermanent }: LinkOwner & {
    readonly after: string | undefined;
    readonly limit: number;
    readonly onlyPermanent?: boolean | undefined;
  },
): Promise<Omit<OwnPage<never>, "items"> & { readonly items: readonly ListedLink[] }> {
  const stale = after === undefined && !await ports.own.refresh();
  const index = await ports.own.index(linkRecords, { tolerate: true });
  const owned = [`${caller.name}/`, ...caller.inherited ?? []].map((folder) => `${topOf(folder)}/`);
  const keys = caller.role === "admin"
    ? [linkKeys.all]
    : [caller.id, ...owned].map((revoker) => linkKeys.revoker + revoker);
  const items: ListedLink[] = [];
  let last = after?.slice(linkRecords.folder.length) ?? (onlyPermanent ? permanentIdPrefix : "");
  const isListed = ({ id, value }: OwnRecord<LinkRecord>): boolean =>
    id !== last && expiryOf(id, value) > ports.now() && mayRevoke(value, caller);
  while (items.length < limit) {
    const wanted = limit - items.length;
    const found = sortedById(
      keys.flatMap((key) => [...index.at(key, last).filter(isListed).take(wanted + 1)]),
    );
    const links = await Promise.all(found.slice(0, wanted).map((one) => listedLink(ports, one)));
    for (const link of await withStates(ports, links)) {
      items.push(await withCurrentName(ports, { caller, link: shownTo(caller, link) }));
    }
    if (found.length <= wanted) return { items, next: null, stale };
    last = links.at(-1)?.id ?? last;
  }
  return { items, next: linkRecords.folder + last, stale };
}

/** Lists the links to the named files, even deleted ones. Omits links the caller cannot revoke. */
export async function linksToFiles(
  ports: LinkPorts,
  { caller, names }: LinkOwner & { readonly names: readonly string[] },
): Promise<ListedLink[]> {
  const index = await ports.own.index(linkRecords, { tolerate: true });
  const records = names.filter((name) => may(caller, "read", name)).flatMap((name) => {
    if (name.endsWith("/")) return [...index.below(linkKeys.pick + name)];
    const fileId = ports.files.idOf(name);
    const unkeyed = index.at(linkKeys.pick + name).filter(({ value }) => value.lacksFileIds);
    return [...unkeyed, ...fileId ? index.below(linkKeys.version + versionKey(fileId)) : []];
  }).filter(({ id, value }) => expiryOf(id, value) > ports.now() && mayRevoke(value, caller));
  const links = await Promise.all(sortedById(records).map((one) => listedLink(ports, one)));
  const active = await withStates(ports, links);
  return await Promise.all(
    active.map((link) => withCurrentName(ports, { caller, link: shownTo(caller, link) })),
  );
}

/** Refuses an expiry in the past, or more than a year ahead. @throws {SkyringError} bad_setting */
export function checkExpiry(expiresAt: number, now: number): void {
  const latest = now + shareLifetimeMsMax;
  if (expiresAt > now && expiresAt <= latest) return;
  const text = "Cannot set that expiry: a link must expire in the future, within 366 days";
  throw new SkyringError("bad_setting", text, { data: { latest } });
}

/**
 * Changes when an active link expires. Its URL stays the same.
 * @throws {SkyringError} not_found, forbidden, bad_setting, conflict (a node is too old)
 */
export async function changeExpiry(
  ports: LinkPorts,
  { link, signal, caller, expiresAt: requested }: LinkOwner & {
    readonly link: string;
    readonly expiresAt: number;
    readonly signal: AbortSignal;
  },
): Promise<ListedLink> {
  checkExpiry(requested, ports.now());
  const old = await findLink(ports, { id: linkIdIn(link) ?? "", caller });
  if (old.expiresAt <= ports.now()) throw unknownLink();
  if (isPermanent(old.expiresAt)) {
    throw new SkyringError(
      "bad_setting",
      "Cannot set an expiry: that link is permanent until it is revoked",
    );
  }
  const [{ id }, expiresAt] = [old, Math.floor(expiryWithin(caller, requested))];
  // A link grants access with its creator's permissions, so only the creator or an admin may extend
  // it. The owner of the shared folder may only make it expire sooner.
  if (expiresAt > old.expiresAt && caller.role !== "admin" && old.maker?.id !== caller.id) {
    throw new SkyringError(
      "forbidden",
      "Cannot extend that link: only its creator or an admin can",
    );
  }
  const cids = await fixedContentsOf(ports, { id, record: old, signal });
  await ports.audited({ ...old, expiresAt, verb: "change" }, async () => {
    const edit = (record: LinkRecord) => ({ ...record, expiresAt });
    if (!await ports.own.changeIfThere(linkRecords, { id, edit })) throw unknownLink();
  });
  await ports.files.updateRetention(cids, { old: old.expiresAt, new: expiresAt });
  return { ...old, expiresAt };
}

/** One link that has not ended. @throws {SkyringError} not_found */
export async function findLink(
  ports: LinkPorts,
  { id, caller }: LinkOwner & { readonly id: string },
): Promise<ListedLink> {
  const record = linkIdIn(id) === id ? await ports.own.get(linkRecords, id) : undefined;
  if (record === undefined || record.value.endedAt !== undefined || !isOf(record.value, caller)) {
    throw unknownLink();
  }
  const stored = await listedLink(ports, record);
  const [known = stored] = await withStates(ports, [stored]);
  const link = await withCurrentName(ports, { caller, link: known });
  if (link.url === "") throw unknownLink();
  return link;
}

/**
 * Ends a link, which is named by its id or its address.
 * @throws {SkyringError} not_found, forbidden
 */
export async function endLink(
  ports: LinkPorts,
  { link, signal, caller }: LinkOwner & { readonly link: string; readonly signal: AbortSignal },
): Promise<void> {
  const id = linkIdIn(link);
  if (id === undefined) throw unknownLink();
  const record = await requireRecord(ports, id);
  if (!mayRevoke(record, caller)) {
    const isShown = record.endedAt === undefined && may(caller, "read", folderOfLink(record));
    const text = "Cannot revoke that link: only its creator, the folder's owner or an admin can";
    throw isShown ? new SkyringError("forbidden", text) : unknownLink();
  }
  await ports.audited({ ...record, verb: "end", id }, () => markRevoked(ports, { id, record }));
  await dropUnfinished(ports, { id, ...record });
  await tryToUpdateRetention(ports, { id, record, signal }, { old: expiryOf(id, record) });
}

/**
 * After a link is created or revoked, updates how long the file versions that it serves are kept.
 * This is best effort.
 */
export async function tryToUpdateRetention(
  ports: LinkPorts,
  link: Parameters<typeof fixedContentsOf>[1],
  expiry: { readonly old?: number } = {},
): Promise<void> {
  const cids = await undefinedIf(isRefusal, fixedContentsOf(ports, link)) ?? [];
  const update = () => ports.files.updateRetention(cids, expiry);
  if (cids.length > 0) await undefinedIf(isRefusal, ports.files.whenIndexed(update));
}

/**
 * Finishes a revocation that endLink() has authorized. The link's unfinished uploads expire.
 * @throws {SkyringError} not_found
 */
export async function finishLinkRevocation(ports: RecordPorts, id: string): Promise<void> {
  await markRevoked(ports, { id, record: await requireRecord(ports, id) });
}

/**
 * Revokes all links that a user has created, even paused ones. Their unfinished uploads expire.
 * @returns how many there were @throws {SkyringError} no_quorum
 */
export async function revokeLinksOf(ports: RecordPorts, userId: string): Promise<number> {
  const index = await ports.own.index(linkRecords, { fresh: true, tolerate: true });
  const links = [...index.at(linkKeys.revoker + userId)]
    .filter(({ id, value }) => expiryOf(id, value) > ports.now());
  await forEachConcurrent(
    links,
    linksAtOnce,
    ({ id, value: record }) => markRevoked(ports, { id, record }),
  );
  return links.length;
}

type RecordPorts = Pick<LinkPorts, "own" | "now">;

/** An unlisted link has no record until it is revoked. @throws {SkyringError} not_found */
async function requireRecord({ own, now }: RecordPorts, id: string): Promise<LinkRecord> {
  const stored = (await own.get(linkRecords, id))?.value;
  if (stored !== undefined) return stored;
  if (!isUnlisted(id)) throw unknownLink();
  return { ...blankLink, createdAt: now() };
}

function markRevoked(
  { own, now }: RecordPorts,
  { id, record }: { readonly id: string; readonly record: LinkRecord },
): Promise<void> {
  const endedAt = now();
  return own.change(linkRecords, { id, edit: (last = record) => ({ ...last, endedAt }) });
}

function isOf(link: LinkRecord, caller: Caller): boolean {
  const isOwn = link.maker !== undefined && link.maker.id === caller.id;
  return mayRevokeLink(caller, { folder: folderOfLink(link), isOwn });
}

/** The owner of any of its files may revoke a link. */
function mayRevoke(link: LinkRecord, caller: Caller): boolean {
  return isOf(link, caller) ||
    placesOf(link).some((folder) => mayRevokeLink(caller, { folder, isOwn: false }));
}

function placesOf({ folder, names, topFolders = [], location }: LinkRecord): string[] {
  return [
    ...names.filter((name) => name.startsWith(folder)),
    ...topFolders,
    ...location ? [location] : [],
  ];
}

/** The owner of only some of a link's files gets neither its address nor the other names. */
function shownTo(caller: Caller, link: ListedLink): ListedLink {
  if (isOf(link, caller)) return link;
  const own = placesOf(link).filter((place) => controls(caller, place));
  const names = own.filter((place) => !own.some((one) => one !== place && one.startsWith(place)));
  return { ...link, url: "", names };
}

/** For a link that tracks a file, fills in the file's current name if the caller may read it. */
async function withCurrentName(
  { files }: LinkPorts,
  { caller, link }: LinkOwner & { readonly link: ListedLink },
): Promise<ListedLink> {
  const { fileId, location = link.names[0] ?? "" } = link;
  if (fileId === undefined) return link;
  const name = await files.nameOf(link) ?? location;
  if (may(caller, "read", name)) return { ...link, names: [name] };
  // The caller cannot read the file's current location, so hide the link's URL, except from admins
  // and the link's creator.
  const mayOpen = caller.role === "admin" || link.maker?.id === caller.id;
  return { ...link, url: mayOpen ? link.url : "" };
}

async function fixedContentsOf(
  { own }: LinkPorts,
  { id, record, signal }: {
    readonly id: string;
    readonly record: LinkRecord;
    readonly signal: AbortSignal;
  },
): Promise<Cid[]> {
  if (record.kind !== "files" || record.fileId !== undefined || record.files === 0) return [];
  if (record.files === 1) return [asCid(record.subject)];
  const files = await readLinkList(
    await own.files.open(linkLists.folder + id, { stale: true }),
    signal,
  );
  return files.map(({ cid }) => cid);
}

function unknownLink(): SkyringError {
  return new SkyringError(
    "not_found",
    "Cannot find that link: it may have expired or been revoked",
  );
}
