// The module `skyring/client`: the client library, and downloads through a link. Nodes serve it at
// /api/client/skyring.js. Encryption and seeding are loaded only when a program uses them.

import { LinkDownload, type OpenLinkOptions } from "../crowd/link_download.ts";

export * from "../client/skyring_client.ts";
export type { LinkProgress } from "../crowd/link_download.ts";
export type { LinkDownload, OpenLinkOptions };

/**
 * Opens the file of a link, which needs no key. It resolves before the content has arrived.
 * @throws {SkyringError} with the node's code; bad_setting if `seed` is set for a link that is not
 * a crowd link; or the reason of an abort
 */
export function openLink(url: string | URL, options: OpenLinkOptions = {}): Promise<LinkDownload> {
  return LinkDownload.open(String(url), options);
}
