// Runs the collections that other nodes request. A walk over all files can take hours, far longer
// than a request may, so the other node polls. A collection that nobody polls any more is stopped.

import type { ControlReply } from "../../../../shared/upkeep/admin/control_message.ts";
import type { Progress } from "../../../../shared/upkeep/admin/job.ts";
import type { Clock } from "../../../platform/work/clock.ts";

/** What one node has removed, and the unreferenced bytes that it has to keep for now. */
export type Collected = Omit<Extract<ControlReply, { kind: "collected" }>, "kind">;

/** Removes the unreferenced blocks of this node, and reports how many records it has walked. */
export type CollectHere = (
  signal?: AbortSignal,
  onProgress?: (records: Progress) => void,
) => Promise<Collected>;

interface Collection {
  readonly result: Promise<Collected>;
  readonly state: { records: Progress; polledAt: number };
}

const pollWaitMs = 2_000;
/** Longer than the requesting node keeps retrying after it has lost its connection. */
const abandonedMs = 300_000;

/** Returns a function that starts the collection with an ID, or briefly waits for its result. */
export function createPolledCollections(
  collect: CollectHere,
  clock: Clock,
): (id: string) => Promise<ControlReply> {
  const collections = new Map<string, Collection>();
  const isAbandoned = ({ polledAt }: Collection["state"]): boolean =>
    clock.now() - polledAt > abandonedMs;

  function start(): Collection {
    const abort = new AbortController();
    const state = { records: { done: 0, total: 0 }, polledAt: clock.now() };
    const result = collect(abort.signal, (records) => {
      state.records = records;
      if (isAbandoned(state)) abort.abort();
    });
    return { result, state };
  }

  return async (id) => {
    for (const [key, { state }] of collections) if (isAbandoned(state)) collections.delete(key);
    const collection = collections.get(id) ?? start();
    collections.set(id, collection);
    const { result, state } = collection;
    state.polledAt = clock.now();
    const poll = new AbortController();
    const hasEnded = await Promise.race([
      Promise.allSettled([result]),
      clock.sleep(pollWaitMs, poll.signal),
    ]);
    poll.abort();
    if (!hasEnded) return { kind: "collecting", ...state.records };
    collections.delete(id);
    return { kind: "collected", ...await result };
  };
}
