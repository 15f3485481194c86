// Several SWIM drivers with one network and one clock that the test moves. Messages pass as bytes
// in the next turn, or are lost.

import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import { GiB } from "../../../../../../shared/base/limits.ts";
import { createPrng } from "../../../../../../shared/base/prng.ts";
import type { Profile } from "../../../../../../shared/cluster/membership/profile.ts";
import { createLog } from "../../../../../../server/platform/work/log.ts";
import type { Channel, ChannelHandler } from "../../../../../../server/platform/net/network.ts";
import {
  SwimDriver,
  type SwimDriverOptions,
} from "../../../../../../server/engine/cluster/membership/swim_driver.ts";

interface Timer {
  readonly ms: number;
  next: number;
  readonly tick: () => void;
}

export class SwimHub {
  readonly ids: readonly NodeId[];
  readonly drivers = new Map<NodeId, SwimDriver>();
  readonly down = new Set<NodeId>();
  readonly lines: string[] = [];
  now = 0;
  readonly #handlers = new Map<NodeId, ChannelHandler>();
  readonly #timers = new Set<Timer>();
  readonly #boots = new Map<NodeId, number>();
  #letters: { readonly from: NodeId; readonly to: NodeId; readonly bytes: Uint8Array }[] = [];

  constructor(count: number) {
    this.ids = Array.from({ length: count }, (_, index) => asNodeId(`12D3KooWNode${index}`));
    for (const index of this.ids.keys()) this.restart(index, {});
  }

  /** A new process of node `index` in place of the old one. Its starts are counted. */
  restart(index: number, { left }: { readonly left?: ReadonlyMap<NodeId, number> }): void {
    const self = this.ids[index] as NodeId;
    const boot = (this.#boots.get(self) ?? 0) + 1;
    this.#boots.set(self, boot);
    void this.drivers.get(self)?.stop({ clean: false });
    const driver = new SwimDriver({
      self,
      boot,
      ...(left === undefined ? {} : { left }),
      prng: createPrng(index + 1),
      channel: this.channelOf(self),
      now: () => this.now,
      scheduler: this.#scheduler(),
      log: createLog({
        format: "text",
        level: "debug",
        write: (line) => this.lines.push(line),
        now: () => this.now,
      }),
    });
    driver.setMembers(this.ids);
    driver.start();
    this.drivers.set(self, driver);
  }

  driver(index: number): SwimDriver {
    const driver = this.drivers.get(this.ids[index] as NodeId);
    if (driver === undefined) throw new Error(`no driver ${index}`);
    return driver;
  }

  #scheduler(): SwimDriverOptions["scheduler"] {
    return {
      isIdle: false,
      noteActivity: () => undefined,
      every: ({ ms }, tick) => {
        const timer = { ms, next: this.now + ms, tick };
        this.#timers.add(timer);
        return () => this.#timers.delete(timer);
      },
    };
  }

  channelOf(self: NodeId): Channel {
    return {
      name: "swim",
      // A goodbye is the only request.
      request: (to, bytes) => {
        this.#letters.push({ from: self, to, bytes });
        return Promise.resolve(new Uint8Array(0));
      },
      notify: (to, bytes) => {
        this.#letters.push({ from: self, to, bytes });
      },
      handle: (handler) => {
        this.#handlers.set(self, handler);
      },
    };
  }

  deliver(
    letter: { readonly from: NodeId; readonly to: NodeId; readonly bytes: Uint8Array },
  ): void {
    if (this.down.has(letter.from) || this.down.has(letter.to)) return;
    this.#handlers.get(letter.to)?.(letter.from, letter.bytes);
  }

  get timers(): number {
    return this.#timers.size;
  }

  run(ms: number): void {
    for (const until = this.now + ms; this.now < until;) {
      this.now += 10;
      const letters = this.#letters;
      this.#letters = [];
      for (const letter of letters) this.deliver(letter);
      for (const timer of this.#timers) {
        if (timer.next > this.now) continue;
        timer.next += timer.ms;
        timer.tick();
      }
    }
  }

  async stop(): Promise<void> {
    for (const driver of this.drivers.values()) await driver.stop({ clean: false });
  }
}

/** What a member says that lacks nothing under the first roster. */
export function profileOf(name: string): Profile {
  return {
    name,
    zone: "here",
    bootId: name,
    version: "1",
    http: null,
    line: null,
    addresses: [],
    phase: { phase: "seeding", since: 0, because: "it holds what it owns" },
    capacity: GiB,
    used: 0,
    metadata: 0,
    epoch: 1,
    arriving: 0,
    ready: true,
    blocks: { held: 0, wanted: 0, surplus: 0 },
  };
}
