// What links need of a node, and who asks.

import type { LinkOwner } from "../../engine/links/link_list.ts";
import type { LinkPorts } from "../../engine/links/link_records.ts";
import type { LinkMaker } from "../../engine/links/new_links.ts";
import type { Services } from "../rest/services.ts";

/** The ports of links. */
export function linkPortsOf(services: Services): LinkPorts {
  const { own, shareKey: key, now, links, pool } = services;
  const rightsOf: LinkPorts["rightsOf"] = () => Promise.resolve({ pool, may: () => true });
  return { ...links, own, key, now, rightsOf };
}

/** The caller as the maker of a link. */
export function makerOf({ pool }: Services, signal: AbortSignal): LinkMaker {
  return { pool, may: () => true, user: undefined, signal };
}

/** Whose links the caller sees. */
export function ownerOf(_: Services): LinkOwner {
  return { onlyOf: undefined };
}
