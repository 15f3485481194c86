// Hosts on one switch. The test is on that switch too, so it reaches the addresses that the nodes
// tell each other, also while they are cut from each other.

import assert from "node:assert/strict";
import type { NodeChildOptions } from "../e2e/node_child.ts";
import type { LabHost } from "./lab_host.ts";

/** The hosts of a local network, by their index. */
export class Lan {
  readonly #hosts: readonly LabHost[];

  constructor(hosts: readonly LabHost[]) {
    this.#hosts = hosts;
  }

  host(index: number): LabHost {
    const host = this.#hosts[index];
    assert.ok(host, `The network has no host ${index}`);
    return host;
  }

  /** The option `place` of a `NodePool` with one node on each host. */
  readonly place = (index: number): Partial<NodeChildOptions> => {
    const { address, wrapper } = this.host(index);
    return { host: address, wrapper };
  };

  /** All packets between the two sides are lost silently, as with a broken switch. */
  async cut(left: readonly number[], right: readonly number[]): Promise<void> {
    const wrong = ["lladdr", "02:00:00:00:00:99", "nud", "permanent"];
    for (const [from, to] of this.#pairs(left, right)) {
      await from.must(["ip", "neigh", "replace", to.address, "dev", "eth0", ...wrong]);
    }
  }

  async heal(left: readonly number[], right: readonly number[]): Promise<void> {
    for (const [from, to] of this.#pairs(left, right)) {
      await from.must(["ip", "neigh", "del", to.address, "dev", "eth0"]);
    }
  }

  #pairs(left: readonly number[], right: readonly number[]): (readonly [LabHost, LabHost])[] {
    return left.flatMap((one) =>
      right.flatMap((other) => {
        const [here, there] = [this.host(one), this.host(other)];
        return [[here, there], [there, here]] as const;
      })
    );
  }
}
