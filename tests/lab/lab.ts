// A small internet of network namespaces, with no way out. It needs root, iproute2 and nftables.
//
//   internet 11.0.0.0/24 ─┬─ a host with a public address
//                         └─ a router that masquerades ── 192.168.1.0/24 ── hosts at home
//   a local network 10.x.y.0/24 ── hosts, and the test
//
// All homes use the same private addresses, as real homes do. The test reaches each host of the
// internet and the homes over a wire of its own. That wire has no address on the host's side, so a
// node cannot announce it, and neither cuts nor slow lines touch it.

import { join } from "node:path";
import { ip } from "./ip.ts";
import { LabHost } from "./lab_host.ts";
import { Lan } from "./lan.ts";
import { Machine } from "./machine.ts";

const publicNet = "11.0.0";
const homeNet = "192.168.1";

/** A namespace with a bridge, and the first three numbers of the addresses on that bridge. */
interface Network {
  readonly space: string;
  readonly net: string;
}

/** Hosts and routers. `await using` removes them, with their processes and folders. */
export class Lab implements AsyncDisposable {
  readonly #tag = `sk${crypto.randomUUID().slice(0, 5)}`;
  /** The addresses of the test's own wires. */
  readonly #wires = randomNet();
  readonly #folder = Deno.makeTempDirSync({ prefix: "skyring-lab-" });
  readonly #spaces: string[] = [];
  readonly #hosts: LabHost[] = [];
  readonly #routers: Machine[] = [];
  /** How many machines each network has, by its namespace. */
  readonly #counts = new Map<string, number>();
  #internet: Network | undefined;

  /** A home's router. It lets nothing in that was not asked for, but see `Machine.forward()`. */
  async router(name: string): Promise<Machine> {
    const router = new Machine(await this.#plug(name, await this.#networkOf(undefined)));
    this.#routers.push(router);
    await addBridge(router.space, `${homeNet}.1`);
    await router.must(["sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
    await router.must(["nft", routerRules]);
    return router;
  }

  /** A host with a public address, or at the home of a router. */
  async host(name: string, { behind }: { readonly behind?: Machine } = {}): Promise<LabHost> {
    const place = await this.#plug(name, await this.#networkOf(behind));
    const wire = `${this.#tag}w${this.#spaces.length}`;
    const [here, there] = [`${this.#wires}.254`, `${this.#wires}.${this.#spaces.length}`];
    await ip(["link", "add", wire, "type", "veth", "peer", "name", "test", "netns", place.space]);
    await ip(["addr", "add", here, "peer", there, "dev", wire]);
    await ip(["link", "set", wire, "up"]);
    await ip(["-n", place.space, "link", "set", "test", "addrgenmode", "none", "up"]);
    await ip(["-n", place.space, "route", "add", "local", there, "dev", "lo"]);
    await ip(["-n", place.space, "route", "add", here, "dev", "test"]);
    const host = new LabHost({ ...place, home: join(this.#folder, name), reachedAt: there });
    this.#hosts.push(host);
    return host;
  }

  /** A local network with so many hosts. */
  async lan(size: number): Promise<Lan> {
    const { space, net } = await this.#addNetwork("switch", randomNet());
    const wire = `${this.#tag}w${this.#spaces.length}`;
    await ip(["link", "add", wire, "type", "veth", "peer", "name", "test", "netns", space]);
    await ip(["-n", space, "link", "set", "test", "master", "lan", "up"]);
    await ip(["addr", "add", `${net}.254/24`, "dev", wire]);
    await ip(["link", "set", wire, "up"]);
    for (let index = 0; index < size; index++) {
      const place = await this.#plug(`host${this.#hosts.length}`, { space, net });
      const home = join(this.#folder, place.name);
      this.#hosts.push(new LabHost({ ...place, home, reachedAt: place.address }));
    }
    return new Lan(this.#hosts.slice(-size));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#hosts, ...this.#routers].map((machine) => machine.end()));
    for (const space of this.#spaces) await ip(["netns", "del", space]);
    await Deno.remove(this.#folder, { recursive: true });
  }

  /** The home of a router, or the internet. */
  async #networkOf(router: Machine | undefined): Promise<Network> {
    if (router !== undefined) return { space: router.space, net: homeNet };
    return this.#internet ??= await this.#addNetwork("internet", publicNet);
  }

  async #addNetwork(name: string, net: string): Promise<Network> {
    const space = await this.#addSpace(name);
    await addBridge(space, `${net}.1`);
    return { space, net };
  }

  /** Makes a namespace whose `eth0` is on a network. */
  async #plug(name: string, { space: network, net }: Network) {
    const count = (this.#counts.get(network) ?? 0) + 1;
    this.#counts.set(network, count);
    const space = await this.#addSpace(name);
    const port = `port${count}`;
    const address = `${net}.${count + 1}`;
    await ip(["-n", network, "link", "add", port, "type", "veth", "peer", "eth0", "netns", space]);
    await ip(["-n", network, "link", "set", port, "master", "lan", "up"]);
    await ip(["-n", space, "addr", "add", `${address}/24`, "dev", "eth0"]);
    await ip(["-n", space, "link", "set", "eth0", "up"]);
    // Select CUBIC congestion control, which most systems use but this kernel may not default to.
    // CUBIC fills queues and slows down on packet loss.
    const cubic = ["dev", "eth0", "congctl", "cubic"];
    await ip(["-n", space, "route", "replace", `${net}.0/24`, ...cubic]);
    await ip(["-n", space, "route", "add", "default", "via", `${net}.1`, ...cubic]);
    return { name, space, address, socket: { network, port } };
  }

  async #addSpace(name: string): Promise<string> {
    const space = `${this.#tag}-${this.#spaces.length}-${name}`;
    await ip(["netns", "add", space]);
    this.#spaces.push(space);
    await ip(["-n", space, "link", "set", "lo", "up"]);
    return space;
  }
}

const routerRules = `table ip router {
  chain in { type nat hook prerouting priority -100; }
  chain out { type nat hook postrouting priority 100; oif eth0 masquerade; }
  chain self { type filter hook input priority 0; iif eth0 ct state new drop; }
}`;

function randomNet(): string {
  return `10.${crypto.getRandomValues(new Uint8Array(2)).join(".")}`;
}

async function addBridge(space: string, address: string): Promise<void> {
  await ip(["-n", space, "link", "add", "lan", "type", "bridge", "mcast_snooping", "0"]);
  await ip(["-n", space, "addr", "add", `${address}/24`, "dev", "lan"]);
  await ip(["-n", space, "link", "set", "lan", "up"]);
}
