// Permanent links outlive keys, accounts and the pool's secret. Whoever takes one of those away
// learns here what is still public, and how to end it.

import { hasCode, isSkyringError } from "../../../../shared/base/errors.ts";
import type { LinkInfo } from "../../../../web/client/links.ts";
import type { Command } from "../../../command/command.ts";
import { linkApi } from "../../../../shared/api/endpoints/link_endpoints.ts";
import { type ItemOf, listApi } from "../../../../web/client/api_call.ts";

/** The command that revokes a link. */
export function endCommand({ id }: Pick<LinkInfo, "id">): string {
  return `\`skyring links end ${id}\``;
}

/**
 * A line for each permanent link, or for those that `user` has published or has in their folder.
 * Call it before a change that may revoke the caller's own key.
 */
export async function permanentLinkLines(
  { client }: Pick<Command, "client">,
  user?: string,
): Promise<string[]> {
  let links: ItemOf<typeof linkApi.listLinks>[];
  try {
    links = await listApi(client, linkApi.listLinks, { query: { permanent: true } });
  } catch (error) {
    if (!isSkyringError(error)) throw error;
    // The change may be urgent, so it must not depend on this list.
    return hasCode(error, "forbidden") ? [] : ["check `skyring links` for permanent links"];
  }
  const concerns = ({ createdBy, names: [name] }: typeof links[number]): boolean =>
    user === undefined || createdBy === user || name?.startsWith(`${user}/`) === true;
  return links.filter((link) => link.isPermanent && concerns(link)).map((link) =>
    `the permanent link to ${link.names[0]} remains; revoke it with ${endCommand(link)}`
  );
}
