// What a page that seeds asks of its node: a ticket for its peer id, the blocks with the fewest
// copies, and the list of connected tabs. A ticket lets a peer read and hold blocks, so getting one
// needs the same rights as a write.

import { peerIdFromString } from "@libp2p/peer-id";
import { seedMax, tabApi } from "../../../../shared/api/endpoints/tab_endpoints.ts";
import { ticketBody } from "../../../../shared/api/tab_answers.ts";
import { noteSeeder } from "../../../engine/access/people/seeders.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { untiedTicketLifeMs } from "../../../../shared/base/limits.ts";
import { encodeTicket } from "../../../../shared/peer/ticket_text.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { PeerInfo } from "../../../platform/net/network.ts";
import { isDirect } from "../../../platform/net/addresses/direct_visits.ts";
import { serve } from "../../app/serve.ts";
import { listOf } from "./nodes.ts";
import { parseCid, readJson } from "../../http/requests.ts";
import { jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services, TabService } from "../../app/services.ts";
import { hashOfToken, sessionKeyMark } from "../../../engine/access/auth/credentials.ts";
import { isSame } from "../../../engine/access/auth/signing.ts";
import type { TabLogin } from "../../../engine/access/people/tab_logins.ts";
import { adminTokens, notLetIn, sentToken } from "../../http/auth.ts";
import { peerOf, urlOf } from "../../http/plain_request.ts";
import { tokenSessionsIn } from "../../http/session.ts";

/** A tab stops dialling when a few nodes have answered. */
const nodesMax = 16;

/** Adds the routes. */
export function routeTabs(app: App, services: Services): void {
  const { tabs, peers } = services;
  serve(app, tabApi.createTabTicket, async ({ request }) => {
    // Before the body, which a client could delay until after its logout.
    const login = await loginOf(request, services);
    const { peer } = await readJson(request, ticketBody);
    const lasting = tabs.ticket(peerId(peer));
    await noteSeeder(services, peerId(peer));
    // A gateway forwards a WebSocket without a trace, but not this request.
    const visit = { peer: peerOf(request), headers: new Map(request.headers) };
    const noted = isDirect(visit) ? { ...login, isDirect: true } : login;
    const isStored = await services.accounts.tabLogins.note(peerId(peer), noted);
    const ticket = isStored ? lasting : tabs.ticket(peerId(peer), untiedTicketLifeMs);
    return jsonResponse({
      ticket: encodeTicket(ticket),
      expiresAt: ticket.expiresAt,
      group: services.status().group,
      nodes: nodesFor(services, tabs),
    });
  });
  serve(app, tabApi.reportTabBlocks, ({ body, request }) => {
    const userAgent = request.headers.get("user-agent") ?? "";
    const session = sessionOf(request, services);
    tabs.note({ ...body, peer: peerId(body.peer), user: services.caller.name, userAgent, session });
  });
  serve(app, tabApi.findMissingBlocks, async ({ body }) => {
    return jsonResponse(await tabs.missing(body.cids.map((text) => parseCid(text))));
  });
  serve(app, tabApi.listRareBlocks, async ({ query }) => {
    const { limit, seed = services.now() % seedMax } = query;
    return jsonResponse({ items: await tabs.rare({ limit, seed }) });
  });
  serve(app, tabApi.listTabs, ({ query }) => {
    const rows = tabRows(peers());
    return listOf(rows, { query, keyOf: (tab) => `${tab.id} ${tab.address}` });
  });
}

/** The ID of the browser session that came with a request, if any. */
export function sessionOf(request: Request, { caller, config, now }: Services): string | undefined {
  return caller.sessionId ??
    tokenSessionsIn(request.headers, { tokens: adminTokens(config), now: now() })[0];
}

/** The session or admin token that authenticated a request. @throws {SkyringError} unauthorized */
async function loginOf(
  request: Request,
  { caller, accounts, config, now }: Services,
): Promise<TabLogin> {
  const { method, headers } = request;
  const question = { method, headers, url: urlOf(request), now: now() };
  if (caller.kind === "user") {
    if (caller.sessionId === undefined) return {};
    const user = (await accounts.current()).users.get(caller.name ?? "");
    if (user === undefined) throw notLetIn(question);
    const keyMark = sessionKeyMark(user.stored);
    return { session: caller.sessionId, user: { name: user.name, keyMark } };
  }
  const sent = sentToken(question) ?? "";
  const tokens = adminTokens(config);
  if (tokens.some((token) => isSame(sent, token))) return { tokenHash: hashOfToken(sent) };
  for (const token of tokens) {
    for (const session of tokenSessionsIn(headers, { tokens: [token], now: question.now })) {
      if (!await accounts.isSessionOver(session)) return { session, tokenHash: hashOfToken(token) };
    }
  }
  throw notLetIn(question);
}

/** Connections of tabs. `given` and `taken` are what the tab gave to and took from this node. */
function tabRows(peers: readonly PeerInfo[]) {
  return peers.filter(({ role }) => role === "tab").map((peer) => ({
    id: peer.id,
    address: peer.address,
    since: peer.since,
    given: peer.bytesIn,
    taken: peer.bytesOut,
  }));
}

/** WebSocket addresses for a tab, without peer ids: this node first, then all living ones. */
export function nodesFor({ status, nodes }: Services, tabs: TabService) {
  const { id, name } = status();
  const others = nodes().filter((node) => node.id !== id && node.state === "alive");
  const all: Pick<NodeSnapshot, "id" | "name" | "addresses">[] = [
    { id, name, addresses: tabs.addresses() },
    ...others,
  ];
  return all.map((node) => ({
    id: node.id,
    name: node.name,
    addresses: node.addresses.map((address) => address.replace(/\/p2p\/[^/]+$/, ""))
      .filter((address) => /\/wss?$/.test(address)),
  })).filter(({ addresses }) => addresses.length > 0).slice(0, nodesMax);
}

/** The text of an Ed25519 peer id. @throws {SkyringError} bad_setting */
function peerId(text: string): string {
  try {
    const id = peerIdFromString(text);
    if (id.type === "Ed25519") return id.toString();
  } catch (cause) {
    throw new SkyringError("bad_setting", "Cannot create ticket: 'peer' is not a valid peer ID", {
      cause,
    });
  }
  throw new SkyringError("bad_setting", "Cannot create ticket: 'peer' is not an Ed25519 peer ID");
}
