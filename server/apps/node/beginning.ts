// How a node without a pool begins: it looks for one, and may found its own.

import { toHex } from "../../../shared/base/hash.ts";
import { secretRefusals } from "../../../shared/peer/admission.ts";
import { automaticFeatures } from "../../../shared/base/version.ts";
import type { ConsensusBeginning } from "../../engine/cluster/consensus/consensus_driver.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import type { Log } from "../../platform/work/log.ts";
import type { Config } from "../launch/config.ts";
import { usesDiscovery } from "./seat/neighbours.ts";
import type { NodeDisk } from "./base/node_disk.ts";
import type { NodeNetwork } from "./base/node_network.ts";
import type { Seat } from "./seat/seat.ts";

type Founds = Extract<ConsensusBeginning, { kind: "begin" }>["founds"];

/** A node that knows of a pool founds none, unless an operator says that it has ended. */
export function foundsOf({ config, seat, disk }: {
  readonly config: Pick<Config, "noMdns" | "host" | "newPool">;
  readonly seat: Pick<Seat, "join" | "sibling">;
  readonly disk: Pick<NodeDisk, "returns">;
}): Founds {
  if (seat.join.length > 0 || disk.returns) return config.newPool ? "if alone" : "never";
  return !usesDiscovery(config) && seat.sibling.length === 0 ? "at once" : "if alone";
}

/** The order to join a pool, or to found one. */
export function beginningOf(
  { disk, seat }: { readonly disk: Pick<NodeDisk, "blocks">; readonly seat: Pick<Seat, "zone"> },
  founds: Founds,
): ConsensusBeginning {
  const { capacityBytes: capacity } = disk.blocks.use();
  const salt = toHex(crypto.getRandomValues(new Uint8Array(16)));
  return { kind: "begin", capacity, zone: seat.zone, salt, founds, features: automaticFeatures };
}

/**
 * A new node that meets its group on the network under another secret founds no second pool,
 * because its files would be in the wrong one. Call it when a peer was refused.
 * @throws never
 */
export function yieldToOtherPool(
  { network: { host, consensus }, disk, config, seat, log }: {
    readonly network: Pick<NodeNetwork, "host" | "consensus">;
    readonly disk: Pick<NodeDisk, "blocks" | "returns">;
    readonly config: Pick<Config, "group" | "host">;
    readonly seat: Pick<Seat, "zone" | "apartFrom">;
    readonly log: Log;
  },
): void {
  if (isLoopback(config.host) || seat.apartFrom !== undefined) return;
  const isOther = secretRefusals.some((reason) => host.refusals().has(reason));
  const { roster, founds } = consensus.status();
  if (!isOther || roster !== undefined || !founds || disk.returns) return;
  consensus.start(beginningOf({ disk, seat }, "never"));
  const help = `The pool ${config.group} on this network has a different secret, so this node is ` +
    "waiting. To join that pool, run `skyring invite` on one of its nodes, and restart this node " +
    "with --join INVITATION. To create a separate pool, use another --group";
  log.error("other_secret", { help });
}
