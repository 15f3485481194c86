// Connects a node's admin tokens with the other members.

import { AdminTokens } from "../../../engine/upkeep/admin/admin_tokens.ts";
import { tokenChannelLimits, TokenTalk } from "../../../engine/upkeep/admin/token_talk.ts";
import { readSecret } from "../../../platform/disk/secret_file.ts";
import type { CommonParts } from "../base/engine_parts.ts";

/** The tokens that a node accepts, and the loop that spreads the pool's, not started. */
export interface NodeTokens {
  readonly tokens: AdminTokens;
  readonly tokenTalk: TokenTalk;
}

/** Opens the tokens of a node. @throws {SkyringError} disk_failed */
export async function makeTokens(
  { config, seat, log, network }: Pick<CommonParts, "config" | "seat" | "log" | "network">,
): Promise<NodeTokens> {
  const { self, host, netmap, consensus } = network;
  const { folder } = seat.lock;
  // A node may start again in its process, after the token has changed.
  const token = await readSecret(folder, "token") ?? seat.token;
  const tokens = await AdminTokens.open({
    folder,
    token,
    isProvisional: seat.awaitsToken && token === seat.token,
    isStandalone: config.control === "self",
    revocation: () => network.keyring.revocation(),
    now: Date.now,
    log,
  });
  const tokenTalk = new TokenTalk({
    self,
    tokens,
    channel: host.channel("token", tokenChannelLimits),
    roster: () => consensus.roster(),
    peers: () => [...new Set([...netmap.aliveOthers(), ...host.connected()])],
    now: () => performance.now(),
  });
  consensus.onRoster(() => tokenTalk.wake());
  host.onPeer((event) => void (event.kind === "admitted" && tokenTalk.wake(event.id)));
  return { tokens, tokenTalk };
}
