// The heartbeats and progress of syncing computers. They stay in the memory of the node that
// received them, because storing them would keep every node's disk awake. Other nodes ask for them
// only while someone is looking at a page. After a node restarts, an offline computer's last
// contact therefore falls back to about the time of its last synced change.

import * as v from "valibot";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { syncReportShape } from "../../../../shared/team/computers/sync_report.ts";
import { accountFolder, computerFolder } from "../../../../shared/names/own_names.ts";
import { workIsOver } from "../../../../shared/peer/wait.ts";
import type { Channel, ChannelLimits } from "../../../platform/net/network.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { Catalog } from "../../names/catalog.ts";

/** Limits for the channel on which nodes exchange heartbeats. */
export const presenceChannelLimits: ChannelLimits = {
  messageBytesMax: 1.75 * 2 ** 20,
  concurrencyMax: 4,
  queueMax: 64,
  roles: ["member"],
};

/** The number of computers that a node tracks. Their heartbeats must fit into one message. */
const entriesMax = 5_000;
/** How long a dashboard request waits for another node to return its computers' heartbeats. */
const peerMsMax = 1_500;

const { progress, isStalled, hasExited } = syncReportShape.entries.details.wrapped.entries;
const entryShape = v.object({
  seenAt: v.number(),
  activity: v.optional(v.object({ at: v.number(), progress, isStalled, hasExited })),
});
const replyShape = v.pipe(v.string(), v.parseJson(), v.array(v.tuple([v.string(), entryShape])));

/** When a computer last made a request, and what it was doing according to its last report. */
export type Sighting = v.InferOutput<typeof entryShape>;

interface PresencePorts {
  readonly catalog: Pick<Catalog, "onChange">;
  readonly channel?: Pick<Channel, "handle" | "request">;
  /** The other members that are online. */
  readonly peers: () => readonly NodeId[];
}

/** Tracks each computer's latest heartbeat, and wakes its long poll. */
export class Presence {
  readonly #ports: PresencePorts;
  readonly #sightings = new RecentMap<string, Sighting>(entriesMax);
  /** Waiting long polls, each with the name of its computer's record. */
  readonly #polls = new Map<AbortController, string>();
  #isStopped = false;

  constructor(ports: PresencePorts) {
    this.#ports = ports;
    ports.channel?.handle((_from, bytes) => {
      const prefix = new TextDecoder().decode(bytes);
      return utf8Of(
        JSON.stringify(this.#sightings.entries().filter(([id]) => id.startsWith(prefix))),
      );
    });
    ports.catalog.onChange((changes) => {
      if (this.#polls.size === 0) return;
      for (const { entry: { key: { name } } } of changes) {
        const isAccount = name.startsWith(accountFolder);
        if (!isAccount && !name.startsWith(computerFolder)) continue;
        for (const [poll, record] of this.#polls) {
          if (isAccount || name === record) poll.abort(workIsOver);
        }
      }
    });
  }

  /** Records a request that this node has received. */
  note(id: string, sighting: Sighting): void {
    this.#sightings.set(id, { ...this.#sightings.get(id), ...sighting });
  }

  /** Collects heartbeats from the nodes that respond in time, for computer IDs with this prefix. */
  async collect(prefix: string): Promise<ReadonlyMap<string, Sighting>> {
    const { channel, peers } = this.#ports;
    const ask = async (peer: NodeId): Promise<[string, Sighting][]> => {
      const bytes = await channel?.request(peer, utf8Of(prefix), { timeoutMs: peerMsMax });
      return v.parse(replyShape, new TextDecoder().decode(bytes));
    };
    // A node that does not respond only makes some heartbeats look older.
    const replies = await Promise.all(
      peers().map(async (peer) => await within(ask(peer).catch(() => []), peerMsMax) ?? []),
    );
    for (const [id, theirs] of replies.flat()) {
      const ours = this.#sightings.get(id) ?? theirs;
      const { activity } = (ours.activity?.at ?? 0) >= (theirs.activity?.at ?? 0) ? ours : theirs;
      this.note(id, { seenAt: Math.max(ours.seenAt, theirs.seenAt), activity });
    }
    return new Map(this.#sightings.entries());
  }

  /** A signal that aborts when a computer's record or any account changes, or the node stops. */
  watch(id: string): Disposable & { readonly signal: AbortSignal } {
    const poll = new AbortController();
    if (this.#isStopped) poll.abort(workIsOver);
    this.#polls.set(poll, computerFolder + id);
    return { signal: poll.signal, [Symbol.dispose]: () => void this.#polls.delete(poll) };
  }

  /** Ends all long polls, so that they do not delay a shutdown. */
  stop(): void {
    this.#isStopped = true;
    for (const poll of this.#polls.keys()) poll.abort(workIsOver);
  }
}
