// Dials a member in all ways that may reach it, the best first: its addresses, then its WebSocket
// addresses alone, then through other members.
//
// libp2p tries addresses one after the other, TCP first, and waits some seconds at each that
// swallows packets, as the private addresses of another network do. So a later way does not wait
// until the one before has failed. But it does wait while a handshake is running: the peer is then
// reachable, and another handshake would only add to its load. The first admitted connection ends
// all other attempts.

import type { Connection } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import { handshakeMsMax } from "../../../../shared/base/connection_limits.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { addressPeerId, dialableAddress, isPlainTcp, relayOf } from "../addresses/address.ts";
import { unreachable } from "../dial_refusal.ts";
import { addressThrough } from "./relay.ts";

/** How long a way is tried alone. */
const headStartMs = 1_500;
/** A relay may come back while the direct dial still waits. */
const relaysAgainMs = 4_000;
const attemptMsMax = 10_000;
const socketsMax = 3;

/** Controls one dial. */
export interface DialControl {
  readonly signal: AbortSignal;
  /** Reports that a socket has connected, or that the dial has given it up. */
  readonly onHandshake: (isRunning: boolean) => void;
}

export interface MemberDialPorts {
  /** The admitted connections of a peer, the best first. */
  readonly connectionsOf: (id: NodeId) => readonly Connection[];
  /** Direct connections to members that may relay, the best first. */
  readonly relays: () => readonly Connection[];
  readonly isLoopback: (address: Multiaddr) => boolean;
  /** Dials through libp2p's queue, which runs one dial for each peer. Resolves after admission. */
  readonly dial: (
    addresses: Multiaddr[],
    how: DialControl & { readonly label: string; readonly force: boolean },
  ) => Promise<unknown>;
  /** The same for one address, beside that queue. */
  readonly dialBeside: (address: Multiaddr, how: DialControl) => Promise<unknown>;
}

/** A member, and the addresses that it has told. */
export interface DialledMember {
  readonly id: NodeId;
  readonly addresses: readonly string[];
}

/** Whether the present connection is as good as any that these addresses could give. */
export function isWellConnected(ports: MemberDialPorts, member: DialledMember): boolean {
  const [best] = ports.connectionsOf(member.id);
  return best !== undefined && betterThan(best, usableOf(member)).length === 0;
}

/** Opens a first or a better connection. @throws {SkyringError} unreachable, not_admitted */
export async function dialMember(
  ports: MemberDialPorts,
  { signal: given, ...member }: DialledMember & { readonly signal: AbortSignal },
): Promise<void> {
  const { id } = member;
  const [best] = ports.connectionsOf(id);
  const addresses = best === undefined ? usableOf(member) : betterThan(best, usableOf(member));
  if (addresses.length === 0) throw unreachable(id, "no allowed address");
  const over = new AbortController();
  const signal = AbortSignal.any([given, over.signal]);
  const handshakes = new Set<DialControl>();
  const control = controlOf(handshakes, signal);
  const direct = ports.dial(addresses, { ...control, label: id, force: best !== undefined });
  const failed = new AbortController();
  direct.catch(() => failed.abort());
  const others = dialOtherwise(ports, { id, addresses, signal, handshakes, failed: failed.signal });
  try {
    await Promise.any([direct, others]);
  } catch {
    await direct; // its error says most
  } finally {
    over.abort();
    await Promise.allSettled([direct, others]);
  }
}

interface Attempt {
  readonly id: NodeId;
  readonly addresses: readonly Multiaddr[];
  readonly signal: AbortSignal;
  /** The dials whose handshake or admission is running. */
  readonly handshakes: Set<DialControl>;
  /** Aborts when the dial of all addresses has failed. */
  readonly failed: AbortSignal;
}

async function dialOtherwise(ports: MemberDialPorts, attempt: Attempt): Promise<void> {
  const { addresses, signal, failed } = attempt;
  const pause = async (ms: number) => {
    await waitFor(ms, AbortSignal.any([signal, failed]));
    // The wait is limited, because a proxy may accept connections to addresses that lead nowhere.
    for (
      let waitedMs = 0;
      waitedMs < handshakeMsMax && attempt.handshakes.size > 0;
      waitedMs += headStartMs
    ) {
      await waitFor(headStartMs, signal);
    }
    signal.throwIfAborted();
  };
  await pause(headStartMs);
  const sockets = failed.aborted
    ? []
    : addresses.filter((address) => !isPlainTcp(address) && !ports.isLoopback(address));
  const relayed = async () => {
    await pause(sockets.length === 0 ? 0 : headStartMs);
    while (!await dialThroughRelays(ports, attempt)) {
      if (failed.aborted) throw unreachable(attempt.id, "no node can relay the connection");
      await pause(relaysAgainMs);
    }
  };
  await Promise.any([
    ...sockets.slice(0, socketsMax).map((address) => ports.dialBeside(address, limited(attempt))),
    relayed(),
  ]);
}

/** @returns whether it has opened a connection */
async function dialThroughRelays(ports: MemberDialPorts, attempt: Attempt): Promise<boolean> {
  const { id, addresses, signal } = attempt;
  const isHere = addresses.every(ports.isLoopback);
  for (const relay of ports.relays()) {
    if (signal.aborted || ports.connectionsOf(id).length > 0) return false;
    // Another node of this machine reaches nothing on it that this one does not.
    if (isHere && ports.isLoopback(relay.remoteAddr)) continue;
    const opening = ports.dialBeside(addressThrough(relay, id), limited(attempt));
    if (await opening.then(() => true, () => false)) return true;
  }
  return false;
}

function limited({ handshakes, signal }: Attempt): DialControl {
  return controlOf(handshakes, AbortSignal.any([signal, AbortSignal.timeout(attemptMsMax)]));
}

function controlOf(handshakes: Set<DialControl>, signal: AbortSignal): DialControl {
  const control: DialControl = {
    signal,
    onHandshake: (isRunning) => isRunning ? handshakes.add(control) : handshakes.delete(control),
  };
  return control;
}

/** TCP is faster than WebSockets, and both are faster than a relay. */
function betterThan({ remoteAddr }: Connection, addresses: Multiaddr[]): Multiaddr[] {
  if (relayOf(remoteAddr) !== undefined) return addresses;
  return isPlainTcp(remoteAddr) ? [] : addresses.filter(isPlainTcp);
}

function usableOf({ id, addresses }: DialledMember): Multiaddr[] {
  return addresses.flatMap((text) => {
    const address = dialableAddress(text);
    if (address === undefined) return [];
    const named = addressPeerId(address);
    if (named !== undefined && named !== id) return [];
    return [named === undefined ? address.encapsulate(`/p2p/${id}`) : address];
  });
}
