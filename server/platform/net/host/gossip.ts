// Gossip: sends messages to all subscribers by gossipsub. Messages may be lost, for example before
// the mesh has formed, so receivers also compare their state by pull. Each group has its own
// topics, and only members take part.

import { gossipMeshPeersMax, gossipMessageBytesMax } from "../../../../shared/base/limits.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { SkyringLibp2p } from "./libp2p_node.ts";

const slowHeartbeatMs = 10_000;
/** Heartbeats at the normal rate before it drops, so that a starting pool forms its mesh. */
const settleHeartbeats = 30;

export interface GossipTopics {
  /** Sends a message to the topic's subscribers. @throws {SkyringError} too_large */
  publish(topic: string, message: Uint8Array): Promise<void>;
  /** Subscribes to a topic; `from` is the member that signed the message. */
  subscribe(topic: string, listener: (message: Uint8Array, from: NodeId) => void): void;
  /** The connected members that have subscribed to a topic. */
  subscribers(topic: string): readonly NodeId[];
}

/** The gossip of one group. Subscriptions from before attach() are kept. */
export function createGossip(
  group: string,
): GossipTopics & { /** Takes up a started node. */ attach(node: SkyringLibp2p): void } {
  const listeners = new Map<string, ((message: Uint8Array, from: NodeId) => void)[]>();
  const fullName = (topic: string) => `/skyring/${group}/${topic}`;
  let pubsub: SkyringLibp2p["services"]["gossip"] | undefined;

  return {
    attach(node) {
      pubsub = node.services.gossip;
      paceHeartbeat(pubsub);
      node.addEventListener("stop", () => pubsub = undefined);
      for (const name of listeners.keys()) pubsub.subscribe(name);
      pubsub.addEventListener("gossipsub:message", ({ detail: { msg } }) => {
        if (msg.type !== "signed" || msg.data.length > gossipMessageBytesMax) return;
        const from = asNodeId(msg.from.toString());
        for (const listener of listeners.get(msg.topic) ?? []) listener(msg.data, from);
      });
    },
    async publish(topic, message) {
      if (message.length > gossipMessageBytesMax) {
        throw new SkyringError(
          "too_large",
          `Cannot publish ${message.length} bytes: limit ${gossipMessageBytesMax}`,
          { data: { bytes: message.length, max: gossipMessageBytesMax } },
        );
      }
      await pubsub?.publish(fullName(topic), message);
    },
    subscribers: (topic) =>
      pubsub?.getSubscribers(fullName(topic)).map((id) => asNodeId(id.toString())) ?? [],
    subscribe(topic, listener) {
      const name = fullName(topic);
      const known = listeners.get(name);
      listeners.set(name, [...(known ?? []), listener]);
      if (known === undefined) pubsub?.subscribe(name);
    },
  };
}

/**
 * Slows gossipsub's heartbeat while the pool is so small that nodes notify each other directly. The
 * library has no method for this, but reads its options again after each heartbeat.
 */
export function paceHeartbeat(pubsub: SkyringLibp2p["services"]["gossip"]): void {
  const options: { heartbeatInterval: number } = Reflect.get(pubsub, "opts");
  const normalMs = options.heartbeatInterval;
  let unneeded = 0;
  pubsub.addEventListener("gossipsub:heartbeat", () => {
    unneeded = pubsub.getPeers().length > gossipMeshPeersMax ? 0 : unneeded + 1;
    options.heartbeatInterval = unneeded < settleHeartbeats ? normalMs : slowHeartbeatMs;
  });
}
