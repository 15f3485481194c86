// A pool of a small server and two homes behind routers. The homes reach each other only through
// the server.

import type { NodeChild } from "../e2e/node_child.ts";
import type { Lab } from "./lab.ts";
import { formPool, labSecret, untilWhole } from "./lab_pool.ts";
import type { LinkShape } from "./link_queue.ts";

/**
 * Creates a server and two hosts behind home routers, and waits until their nodes form a pool. The
 * returned `router` is in front of the host `home`. `link` sets the speed, delay and loss of all
 * three connections.
 */
export async function formHomes(
  lab: Lab,
  { link, flags = [labSecret] }: { link?: Partial<LinkShape>; flags?: readonly string[] } = {},
) {
  const [router, other] = [await lab.router("router"), await lab.router("other")];
  const hosts = {
    server: await lab.host("server"),
    home: await lab.host("home", { behind: router }),
    friend: await lab.host("friend", { behind: other }),
  };
  if (link) { for (const site of [hosts.server, router, other]) await site.shape(link); }
  const server = hosts.server.node(flags);
  const home = hosts.home.node(flags);
  const friend = hosts.friend.node(flags);
  await formPool([server, home], `http://${hosts.server.address}:8080`);
  // The friend cannot reach the node that invites.
  const { invite } = await (await home.request("/api/invites", { method: "POST" })).json();
  await friend.start([`--join=${invite}`]);
  await untilWhole([server, home, friend]);
  return { router, hosts, server, home, friend };
}

/** How many bytes a node has passed on between others. */
export async function relayedBytes(node: NodeChild): Promise<number> {
  const metrics = await (await node.request("/metrics")).text();
  return Number(/^skyring_relayed_bytes_total\S* (\d+)/m.exec(metrics)?.[1]);
}
