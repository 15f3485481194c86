// Gives the links' engine the node's services, and names the caller.

import { Buffer } from "node:buffer";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type Caller, makerOf, may } from "../../../shared/access/people/rights.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { restoredSecrets } from "../../engine/access/auth/restored_secrets.ts";
import type { LinkOwner } from "../../engine/access/links/link_list.ts";
import type { LinkPorts, MakerRights } from "../../engine/access/links/link_records.ts";
import type { LinkMaker } from "../../engine/access/links/new_links.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { servicesOf } from "../app/caller_services.ts";
import type { Services } from "../app/services.ts";
import { findSplit } from "../../engine/jobs/folders/split_folders.ts";
import { markOf } from "../../engine/access/auth/stored_keys.ts";

/** The ports of links. */
export function linkPortsOf(services: Services): LinkPorts {
  const { own, shareKey, accessKeys: poolKeys, now, links, accounts, pool } = services;
  const rightsOf: LinkPorts["rightsOf"] = async (maker) => {
    if (maker === undefined) return { pool, may: () => true };
    const { caller, isSuspended = false } = await accounts.findMaker(maker) ?? {};
    return caller && { ...rightsWith(servicesOf(services, caller).pool, caller), isSuspended };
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
    const [restored] = await restoredSecrets({ own, poolKeys }, id);
    return restored === undefined ? shareKey() : Buffer.from(restored, "base64");
  };
  const isUser = async (name: string) => (await accounts.directory()).users.has(name);
  return {
    ...links,
    own,
    isUser,
    keyOf,
    hasEarlierKey: async (id) => (await restoredSecrets({ own, poolKeys }, id)).length > 0,
    keyMark: () => markOf(poolKeys()[0] ?? new Uint8Array(0)),
    now,
    rightsOf,
    audited,
    findSplit: (name) => findSplit(own, name),
  };
}

/** The caller as the maker of a link. */
export function linkMakerOf({ pool, caller }: Services, signal: AbortSignal): LinkMaker {
  return {
    ...rightsWith(pool, caller),
    user: makerOf(caller),
    expiresAt: caller.expiresAt,
    signal,
  };
}

/** The caller as one who lists or revokes links. @throws {SkyringError} forbidden */
export function ownerOf({ caller }: Services): LinkOwner {
  if (!caller.isLimited) return { caller };
  throw new SkyringError("forbidden", "Cannot list or revoke links with a restricted key");
}

function rightsWith(pool: Services["pool"], caller: Caller): MakerRights {
  return { pool, may: (access, name) => may(caller, access, name) };
}
