// The product's outbox over a simulated disk in virtual time. Outputs leave only when the state
// before them is durable. A full disk refuses writes until there is room again.

import { SkyringError } from "../../shared/base/errors.ts";
import { Outbox, type Released } from "../../server/engine/cluster/consensus/consensus_outbox.ts";
import type { SimDisk } from "./sim_disk.ts";

export interface SimOutboxOptions {
  readonly disk: SimDisk;
  /** Milliseconds that a write takes; 0: it is durable at once. */
  readonly syncMs: () => number;
  /** Runs an action later in virtual time, unless the node crashes before. */
  readonly later: (ms: number, action: () => void) => void;
  readonly release: (output: Released) => void;
}

/** An outbox for one start of a node. @throws the error of a failed write */
export function createSimOutbox(options: SimOutboxOptions): Outbox {
  const { disk, later, release } = options;
  let durable = 0;
  return new Outbox({
    release,
    database: { write: () => afterSync(options) },
    table: {
      show: (writes) => disk.write(writes),
      settled(transaction) {
        disk.sync(transaction - durable);
        durable = transaction;
      },
    },
    later(ms, action) {
      later(ms, action);
      return () => undefined;
    },
    soon: (action) => action(), // a run in virtual time has no microtasks
    noRoom: () => undefined,
    failed(error) {
      throw error;
    },
  });
}

/** Settles in virtual time when a write is durable or refused. A promise would not. */
function afterSync({ disk, syncMs, later }: SimOutboxOptions): PromiseLike<void> {
  const then = (done: () => unknown, refused: (error: unknown) => unknown) => {
    const end = () => {
      if (!disk.isFull) done();
      else refused(new SkyringError("metadata_full", "Cannot write database: it is full"));
    };
    const ms = syncMs();
    if (ms === 0) end();
    else later(ms, end);
  };
  return { then } as PromiseLike<void>;
}
