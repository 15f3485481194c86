// A host or router of the lab, and what can happen to its line.

import assert from "node:assert/strict";
import { ip } from "./ip.ts";

/** Where a machine is. */
export interface Place {
  readonly name: string;
  /** Its network namespace. */
  readonly space: string;
  /** The address of its `eth0`. */
  readonly address: string;
  /** The namespace and the interface at the other end of `eth0`. */
  readonly socket: { readonly network: string; readonly port: string };
}

/** One network namespace with a line. */
export class Machine {
  readonly name: string;
  readonly space: string;
  #address: string;
  readonly #socket: Place["socket"];

  constructor(place: Place) {
    this.name = place.name;
    this.space = place.space;
    this.#address = place.address;
    this.#socket = place.socket;
  }

  get address(): string {
    return this.#address;
  }

  /** Runs a program in its network. @throws with the program's errors when it fails */
  async must(command: readonly string[]): Promise<void> {
    await ip(["netns", "exec", this.space, ...command]);
  }

  /** Its line loses all packets silently. */
  async cut(): Promise<void> {
    await ip(["-n", this.#socket.network, "link", "set", this.#socket.port, "nomaster"]);
  }

  async heal(): Promise<void> {
    await ip(["-n", this.#socket.network, "link", "set", this.#socket.port, "master", "lan"]);
  }

  /** Limits its line in both directions, with a modem's queue of a tenth of a second. */
  async slow({ upMbit, downMbit }: { readonly upMbit: number; readonly downMbit: number }) {
    const { network, port } = this.#socket;
    for (const [space, device, mbit] of [[this.space, "eth0", upMbit], [network, port, downMbit]]) {
      const queue = `tbf rate ${mbit}mbit burst 32kb latency 100ms`;
      await ip(`netns exec ${space} tc qdisc replace dev ${device} root ${queue}`.split(" "));
    }
  }

  /** All bytes that have arrived over its line, including the headers of packets. */
  async receivedBytes(): Promise<number> {
    const args = ["-n", this.space, "-json", "-stats", "link", "show", "eth0"];
    const { stdout } = await new Deno.Command("ip", { args, stdin: "null" }).output();
    return JSON.parse(new TextDecoder().decode(stdout))[0].stats64.rx.bytes;
  }

  /** Gives it another address of its network, which ends in `last`. */
  async move(last: number): Promise<void> {
    const net = this.#address.replace(/\.\d+$/, "");
    assert.ok(last > 1 && last < 255);
    this.#address = `${net}.${last}`;
    await ip(["-n", this.space, "addr", "flush", "dev", "eth0"]);
    await ip(["-n", this.space, "addr", "add", `${this.#address}/24`, "dev", "eth0"]);
    await ip(["-n", this.space, "route", "replace", "default", "via", `${net}.1`]);
  }

  /** A router passes a TCP port on to a host at its home, as `docker run -p` does too. */
  async forward(port: number, to: Machine, toPort = port): Promise<void> {
    const rule = `iif eth0 tcp dport ${port} dnat to ${to.address}:${toPort}`;
    await this.must(["nft", `add rule ip router in ${rule}`]);
  }

  /** A firewall that lets only these TCP ports in from its line. */
  async allowOnly(ports: readonly number[]): Promise<void> {
    const rules = `iif eth0 tcp dport { ${ports.join(", ")} } accept; iif eth0 ct state new drop;`;
    const chain = `chain in { type filter hook input priority 0; ${rules} }`;
    await this.must(["nft", `table inet firewall { ${chain}; }`]);
  }
}
