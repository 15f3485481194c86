// The job that collects in the whole pool: this node and every member that answers remove their
// unreferenced blocks now. After a restart the job begins again and finds less to do.

import { messageOf, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import type { Control } from "./control.ts";
import type { JobRun } from "./jobs.ts";

export interface CollectPorts {
  readonly self: NodeId;
  readonly control: Control;
  /** Members that can be asked, without this node. */
  readonly peers: () => readonly NodeId[];
  readonly collect: (
    signal: AbortSignal,
  ) => Promise<{ readonly blocks: number; readonly freedBytes: number }>;
  /** Releases the brake of this node's collector. */
  readonly release: () => void;
}

/** The limit is long, because a member walks all its files first. */
const collectMsMax = 600_000;

/** Runs the job. @throws {SkyringError} the first refusal, once all members have answered */
export async function collectAll(run: JobRun, ports: CollectPorts): Promise<void> {
  const { signal } = run;
  const peers = ports.peers();
  const freed = { nodes: 0, blocks: 0, bytes: 0 };
  const add = (done: { readonly blocks: number; readonly freedBytes: number }) => {
    freed.nodes += 1;
    freed.blocks += done.blocks;
    freed.bytes += done.freedBytes;
    run.report({
      note: `${freed.blocks} blocks (${freed.bytes} bytes) removed on ${freed.nodes} of ` +
        `${peers.length + 1} nodes`,
      blocks: { done: freed.blocks, total: freed.blocks },
      bytes: { done: freed.bytes, total: freed.bytes },
    });
  };
  const isForced = run.params["force"] === true;
  if (isForced) ports.release();
  const work = [
    ports.collect(signal).then(add),
    ...peers.map(async (peer) => {
      const options = { timeoutMs: collectMsMax, signal };
      // A node of version 0.1.0 has no brake, and does not know the order.
      if (isForced) {
        await undefinedIf("bad_message", ports.control.ask(peer, { kind: "release" }, options));
      }
      const reply = await ports.control.ask(peer, { kind: "collect" }, options);
      if (reply.kind === "collected") add(reply);
    }),
  ];
  const failures = (await Promise.allSettled(work))
    .flatMap((one) => one.status === "rejected" ? [one.reason] : []);
  signal.throwIfAborted();
  const [first] = failures;
  if (first === undefined) return;
  const code = first instanceof SkyringError ? first.code : "internal";
  throw new SkyringError(
    code,
    `Cannot collect on ${failures.length} of ${peers.length + 1} nodes: ${messageOf(first)}`,
    { cause: first },
  );
}
