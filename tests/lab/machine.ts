// A host or router of the lab, and what can happen to its line.

import assert from "node:assert/strict";
import { ip } from "./ip.ts";
import { insertEmulator, type LinkEmulator } from "./link_emulator.ts";
import type { LinkShape } from "./link_queue.ts";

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
  #socket: Place["socket"];
  #emulator: LinkEmulator | undefined;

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

  /** Changes the given properties of the machine's network connection, and keeps the others. */
  async shape(shape: Partial<LinkShape>): Promise<void> {
    this.#emulator ??= await insertEmulator(this.#socket);
    this.#socket = { ...this.#socket, port: this.#emulator.port };
    await this.#emulator.change(shape);
  }

  /** The bytes that this machine has received, including packet headers. */
  receivedBytes(): Promise<number> {
    return bytesReceivedAt({ network: this.space, port: "eth0" });
  }

  /**
   * The bytes that this machine has sent, excluding dropped packets. The count restarts at the
   * first call of shape(), which inserts a link emulator.
   */
  sentBytes(): Promise<number> {
    return bytesReceivedAt(this.#socket);
  }

  /** Stops the machine's processes. */
  async end(): Promise<void> {
    await this.#emulator?.stop();
    this.#emulator = undefined;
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

async function bytesReceivedAt({ network, port }: Place["socket"]): Promise<number> {
  const args = ["-n", network, "-json", "-stats", "link", "show", port];
  const { stdout } = await new Deno.Command("ip", { args, stdin: "null" }).output();
  return JSON.parse(new TextDecoder().decode(stdout))[0].stats64.rx.bytes;
}
