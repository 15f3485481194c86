// The "sets" channel between members. One node enters the members of a page and completes a set for
// all others: the first owner of the record that answers. So members that come through five nodes
// need one operation, and not five that disturb each other. If that node does not answer in time,
// the asker does the work itself. The registers decide in any case.

import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { controlMessageBytesMax } from "../../../../shared/base/limits.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import { slotOfKey } from "../../../../shared/cluster/ring/slot.ts";
import { isPage } from "../../../../shared/files/sets/member_page.ts";
import {
  decodeSetRequest,
  encodeSetRequest,
  type SetRequest,
} from "../../../../shared/files/sets/set_message.ts";
import { setKey } from "../../../../shared/files/sets/set_record.ts";
import type { Channel } from "../../../platform/net/network.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { RingView } from "../../blocks/place.ts";

/** Limits of the channel: a message is one page. */
export const setChannelLimits = {
  messageBytesMax: controlMessageBytesMax,
  concurrencyMax: 64,
  queueMax: 1_024,
  roles: ["member"],
} as const;

export interface SetTalkPorts {
  readonly channel: Channel;
  readonly ring: RingView;
  readonly clock: Clock;
}

/** What a node does for others. */
export interface SetWork {
  readonly enter: (name: string, page: Uint8Array) => Promise<Uint8Array>;
  /** Resolves when the set is complete, or when it cannot be now. */
  readonly finish: (id: string) => Promise<unknown>;
}

/** Longer than an operation takes, and shorter than the deadline of a change. */
const enterMs = 5_000;
/** The first owner says this often that it still completes a large set. */
const finishMs = 5_000;
const ownersAsked = 3;
const [working, done] = [0, 1];

/** Asks the first owner of a record, and answers others. No method but the work throws. */
export class SetTalk {
  readonly #ports: SetTalkPorts;

  constructor(ports: SetTalkPorts) {
    this.#ports = ports;
  }

  /** Whether this node is the first owner of a record that answers. */
  isFirst(key: RecordKey): boolean {
    return this.#firstOf(key) === this.#ports.ring.self;
  }

  /** Enters members through the first owner. @returns the page, or undefined without an answer */
  async enter(
    { name, page }: { readonly name: string; readonly page: Uint8Array },
  ): Promise<Uint8Array | undefined> {
    const to = this.#firstOf({ kind: "member", name });
    const body = await this.#ask(to, { kind: "enter", name, page }, enterMs);
    return body !== undefined && isPage(body) ? body : undefined;
  }

  /** Completes a set through the first owner. @returns false without an answer */
  async finish(id: string): Promise<boolean> {
    const to = this.#firstOf(setKey(id));
    for (;;) {
      const reply = await this.#ask(to, { kind: "finish", id }, 2 * finishMs);
      if (reply?.[0] !== working) return reply?.[0] === done;
    }
  }

  /** Does the work that others ask for. */
  answer({ enter, finish }: SetWork): void {
    const { channel, clock } = this.#ports;
    channel.handle(async (_from, message) => {
      const request = decodeSetRequest(message);
      if (request?.kind === "enter" && isPage(request.page)) {
        return await enter(request.name, request.page);
      }
      if (request?.kind !== "finish") return undefined;
      const state = await Promise.race([
        finish(request.id).then(() => done),
        clock.sleep(finishMs).then(() => working),
      ]);
      return Uint8Array.of(state);
    });
  }

  #firstOf(key: RecordKey): NodeId {
    const { ring } = this.#ports;
    const owners = ring.placement().ownersOf(slotOfKey(key), ownersAsked);
    return owners.find((id) => ring.isUsable(id)) ?? ring.self;
  }

  async #ask(
    to: NodeId,
    request: SetRequest,
    timeoutMs: number,
  ): Promise<Uint8Array | undefined> {
    if (to === this.#ports.ring.self) return undefined;
    // If that node is offline or busy, this one does the work.
    const reply = this.#ports.channel.request(to, encodeSetRequest(request), { timeoutMs });
    return await undefinedIf(isSkyringError, reply);
  }
}
