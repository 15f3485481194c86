// A lookup on the Chord ring from a tab. The tab asks node after node itself. If it is not
// connected to one of them, it dials that node for the time of the lookup, where the browser's
// policy allows it.

import { chordAskMs } from "../../shared/base/chord_limits.ts";
import { isSkyringError, undefinedIf } from "../../shared/base/errors.ts";
import { toHex } from "../../shared/base/hash.ts";
import { replicasDefault } from "../../shared/base/limits.ts";
import { allowed, checkOldName } from "../../shared/base/name.ts";
import { digestOf, parseCid } from "../../shared/blocks/cid.ts";
import { decodeChordReply, encodeChord } from "../../shared/cluster/chord/chord_message.ts";
import { findOwner, type OwnedRoute } from "../../shared/cluster/chord/find_owner.ts";
import type { Contact } from "../../shared/cluster/chord/member.ts";
import { positionOf } from "../../shared/cluster/chord/position.ts";
import { socketUrl } from "../../shared/peer/socket_address.ts";
import { digestOfKey } from "../../shared/cluster/ring/slot.ts";
import type { GroupNetwork } from "./group_network.ts";
import type { TabLookup } from "./messages.ts";
import type { Permit } from "./node_api.ts";
import type { NodeKeeper } from "./node_keeper.ts";
import type { NodeLink } from "./node_link.ts";

export interface RingLookupOptions {
  readonly network: Pick<GroupNetwork, "links" | "of">;
  readonly keeper: Pick<NodeKeeper, "permit" | "nameOf">;
  /** WebSocket URLs that the browser's policy allows. */
  readonly reach: ReadonlySet<string>;
  readonly signal: AbortSignal;
  /** Called at the start, after each answer, and at the end. */
  readonly show: (lookup: TabLookup) => void;
}

/** Finds the owners of a CID or file name. @throws {SkyringError} when it can be neither */
export async function lookUpOnRing(key: string, options: RingLookupOptions): Promise<void> {
  const { network, keeper, signal, show } = options;
  const position = BigInt(`0x${toHex(digestOfText(key))}`);
  const hops: TabLookup["hops"][number][] = [];
  show({ key, hops, owners: null });
  const permit = await keeper.permit();
  const dialled: NodeLink[] = [];
  const ask = async (to: Contact) => {
    const until = AbortSignal.any([signal, AbortSignal.timeout(chordAskMs)]);
    const startedAt = performance.now();
    const link = await linkTo(to, { ...options, permit, dialled, signal: until });
    const route = link === undefined ? null : await routeAt(link, position, until);
    const ms = route === null ? null : performance.now() - startedAt;
    hops.push({ node: keeper.nameOf(to.peer ?? ""), ms });
    show({ key, hops: [...hops], owners: null });
    return route;
  };
  try {
    const known = network.links().map(({ id, address }) => ({
      position: positionOf(id),
      peer: id,
      addresses: [address],
    }));
    const { keepers } = await findOwner(position, known, { ask, now: () => performance.now() });
    // The list continues with the nodes that would own further copies.
    const owners = keepers.slice(0, replicasDefault).map((id) => keeper.nameOf(id));
    show({ key, hops, owners });
  } finally {
    await Promise.all(dialled.map((link) => link.close("the lookup is over")));
  }
}

function digestOfText(key: string): Uint8Array {
  const parsed = parseCid(key);
  if (parsed.ok) return digestOf(parsed.cid);
  return digestOfKey({ kind: "file", name: allowed(checkOldName(key)) });
}

async function routeAt(
  link: NodeLink,
  key: bigint,
  signal: AbortSignal,
): Promise<OwnedRoute | null> {
  const asking = link.askRing(encodeChord({ kind: "route", key }), signal);
  // After an invalid reply, another node is asked.
  const reply = await undefinedIf(
    isSkyringError,
    asking.then((bytes) => bytes && decodeChordReply(bytes)),
  );
  return reply?.kind === "route" ? reply : null;
}

/** The open connection to a node, or a new one. */
async function linkTo(
  { peer, addresses }: Contact,
  options: RingLookupOptions & {
    readonly permit: Permit;
    /** New connections, for the caller to close. */
    readonly dialled: NodeLink[];
  },
): Promise<NodeLink | undefined> {
  const { network, reach, permit, dialled, signal } = options;
  const open = () => network.links().find(({ id }) => id === peer);
  if (open() !== undefined) return open();
  const listed = permit.nodes.find(({ id }) => id === peer)?.addresses ?? [];
  const address = [...addresses, ...listed].find((each) => reach.has(socketUrl(each) ?? ""));
  if (address === undefined) return undefined;
  const outcome = await (await network.of(permit)).dial(address, permit.ticket, signal);
  if (!outcome.ok) return open(); // the keeper may have dialled it meanwhile
  dialled.push(outcome.link);
  return outcome.link;
}
