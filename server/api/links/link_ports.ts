// Gives the links' engine the node's services, and names the caller.

import { Buffer } from "node:buffer";
import { linkRefusalOf } from "../../../shared/api/endpoints/link_endpoints.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type Caller, makerOf, may, whyNotShare } from "../../../shared/access/people/rights.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { formerKeysOf, marksOf, openingKeys } from "../../engine/access/auth/former_keys.ts";
import { restoredSecrets } from "../../engine/access/auth/restored_secrets.ts";
import type { LinkOwner } from "../../engine/access/links/link_list.ts";
import {
  type LinkPorts,
  linkRecords,
  type MakerRights,
} from "../../engine/access/links/link_records.ts";
import type { LinkMaker } from "../../engine/access/links/new_links.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { withStale } from "../../engine/files/pool_reads.ts";
import { servicesOf } from "../app/caller_services.ts";
import { pausedByRevocationOf, type Services } from "../app/services.ts";
import type { AccessPorts } from "../../engine/jobs/folders/access_list.ts";
import { findSplit } from "../../engine/jobs/folders/split_folders.ts";
import { markOf } from "../../engine/access/auth/stored_keys.ts";

/** The ports of links. */
export function linkPortsOf(services: Services): LinkPorts {
  const { own, shareKey, accessKeys: poolKeys, now, links, accounts, pool } = services;
  const staleReads = services.config.staleReads === true;
  const forVisitors = (own: Services["pool"]) => withStale(own, staleReads);
  const rightsOf: LinkPorts["rightsOf"] = async (maker) => {
    if (maker === undefined) return { pool: forVisitors(pool), may: () => true };
    const { caller, isSuspended = false } = await accounts.findMaker(maker) ?? {};
    return caller &&
      { ...rightsWith(forVisitors(servicesOf(services, caller).pool), caller), isSuspended };
  };
  const audited: LinkPorts["audited"] = (
    { verb, id, kind, folder, name, location, expiresAt },
    change,
  ) => {
    const expiry = verb === "change" && expiresAt ? `, until ${isoTime(expiresAt)}` : "";
    const deed = {
      action: `link.${verb}`,
      subject: location ?? folder + name,
      detail: `${kind}, ${id}${expiry}`,
    };
    return withAudit(services, { ...deed, cleanup: [id] }, change);
  };
  const keyOf: LinkPorts["keyOf"] = async (id) => {
    const current = shareKey();
    return await earlierKeyOf(services, id) ?? current;
  };
  const isUser = async (name: string) => (await accounts.directory()).users.has(name);
  return {
    ...links,
    own,
    staleReads,
    isUser,
    keyOf,
    hasEarlierKey: async (id) => await earlierKeyOf(services, id) !== undefined,
    pausedByRevocation: () => pausedByRevocationOf(services),
    keyMark: () => markOf(poolKeys()[0] ?? new Uint8Array(0)),
    now,
    rightsOf,
    audited,
    findSplit: (name) => findSplit(own, name),
  };
}

/** The ports of the list of who has access. */
export function accessPortsOf(services: Services): Services & AccessPorts {
  return { ...services, linkPorts: linkPortsOf(services) };
}

/** The caller as the maker of a link. */
export function linkMakerOf({ pool, caller, accounts }: Services, signal: AbortSignal): LinkMaker {
  return {
    ...rightsWith(pool, caller),
    user: makerOf(caller),
    expiresAt: caller.expiresAt,
    async whyNotPublish(folder) {
      const { membersShare } = await accounts.directory();
      return whyNotShare(caller, { folder, access: "read", membersShare });
    },
    signal,
  };
}

/** The caller as one who lists or revokes links. @throws {SkyringError} forbidden */
export function ownerOf({ caller }: Services): LinkOwner {
  const refusal = linkRefusalOf(caller);
  if (refusal) throw new SkyringError("forbidden", refusal);
  return { caller };
}

/** The key of a link that has outlived the pool key with which it was created. */
async function earlierKeyOf(
  { own, accessKeys, formerKeys }: Services,
  id: string,
): Promise<Uint8Array | undefined> {
  // Read before the records, which a carry-over may change meanwhile.
  const keys = { current: accessKeys(), former: formerKeys() };
  const [restored] = await restoredSecrets({ own, poolKeys: () => openingKeys(keys) }, id);
  if (restored !== undefined) return Buffer.from(restored, "base64");
  const link = keys.former && (await own.peek(linkRecords, id, { tolerate: true }))?.value;
  if (link === undefined) return undefined;
  return formerKeysOf({ marks: marksOf(link), madeAt: link.createdAt }, keys.former)?.share;
}

function rightsWith(pool: Services["pool"], caller: Caller): MakerRights {
  return { pool, may: (access, name) => may(caller, access, name) };
}
