// Collects in the whole pool: this node and every member that answers remove their unreferenced
// blocks now. It is a job of its own, or a step of other work. After a restart the job begins again
// and finds less to do.
//
// A node refuses for some seconds after each start and each join, until all members have checked
// their metadata (settlement.ts), and for a minute after a restart. Such a refusal is waited out.

import { hasCode, messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted, countedOf } from "../../../../shared/base/words.ts";
import { isGone, type Liveness } from "../../../../shared/cluster/membership/status.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { Control } from "./control.ts";
import { type JobRun, newJobId } from "./jobs.ts";
import type { Collected, CollectHere } from "./polled_collections.ts";
import type { Progress } from "../../../../shared/upkeep/admin/job.ts";
import type {
  ControlReply,
  ControlRequest,
} from "../../../../shared/upkeep/admin/control_message.ts";

export interface CollectPorts {
  readonly self: NodeId;
  readonly control: Pick<Control, "ask">;
  /** The members of the roster, without this node. */
  readonly others: () => readonly Member[];
  readonly nameOf: (id: NodeId) => string;
  readonly collect: CollectHere;
  /** Releases the brake of this node's collector. */
  readonly release: () => void;
  readonly clock: Clock;
}

interface Member {
  readonly id: NodeId;
  readonly state: Liveness | undefined;
}

/** Without `params` and `report`, it is a step of other work. */
type CollectRun = Pick<JobRun, "signal"> & Partial<Pick<JobRun, "params" | "report">>;

/** One node's part of a collection. */
interface NodeCollection {
  readonly ports: CollectPorts;
  readonly id: string;
  readonly isForced: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: (records: Progress) => void;
}

const pollMsMax = 30_000;
/** Enough for the check of a million names after a start (record_sweep.ts). */
const patienceMs = 150_000;
const pauseMs = 2_000;

/**
 * Collects on all nodes.
 * @returns what stays and until when, in words; "" if nothing does
 * @throws {SkyringError} the first refusal, once all have answered
 */
export async function collectAll(run: CollectRun, ports: CollectPorts): Promise<string> {
  const [{ signal }, { clock }] = [run, ports];
  const nodes = [
    ports.self,
    ...ports.others().filter((one) => !isOffline(one)).map(({ id }) => id),
  ];
  const freed = { nodes: 0, blocks: 0, bytes: 0, kept: 0 };
  const add = (done: Collected) => {
    freed.nodes += 1;
    freed.blocks += done.blocks;
    freed.bytes += done.freedBytes;
    freed.kept += done.keptBytes ?? 0;
    run.report?.({
      state: "running",
      note:
        `${counted(freed.blocks, "block")} (${
          formatSize(freed.bytes)
        }) removed on ${freed.nodes} of ` +
        `${counted(nodes.length, "node")}${keptWords(freed.kept)}`,
      blocks: { done: freed.blocks, total: freed.blocks },
      bytes: { done: freed.bytes, total: freed.bytes },
    });
  };
  // Errors of the network know only ids.
  const reasonOf = (node: NodeId, error: unknown) =>
    nodes.reduce((text, id) => text.replaceAll(id, () => ports.nameOf(id)), messageOf(error))
      .replace(/^Cannot collect: /, "").replace(/^this node/, () => ports.nameOf(node));
  const isForced = run.params?.["force"] === true;
  const id = newJobId();
  const showWalk = walkReporter(run);
  const failures: { readonly node: NodeId; readonly error: unknown }[] = [];
  await Promise.all(nodes.map(async (node) => {
    let until = clock.now() + patienceMs;
    let walked = 0;
    const onProgress = (records: Progress): void => {
      // A walk that has run for hours must survive a short loss of the connection.
      if (records.done > walked) until = clock.now() + patienceMs;
      walked = Math.max(walked, records.done);
      showWalk(node, records);
    };
    while (!signal.aborted) {
      try {
        const collected = await collectOn(node, { ports, id, isForced, signal, onProgress });
        showWalk(node, undefined);
        return add(collected);
      } catch (error) {
        // While a member is offline, no node collects, however long it waits.
        const mayWait = isPassing(error) && !ports.others().some(isOffline) && clock.now() < until;
        if (!mayWait) return void failures.push({ node, error });
        run.report?.({ state: "waiting", note: `Waiting, because ${reasonOf(node, error)}` });
        await clock.sleep(pauseMs, signal);
      }
    }
  }));
  signal.throwIfAborted();
  const [first] = failures;
  if (first === undefined) return keptWords(freed.kept);
  const { node, error } = first;
  const others = failures.length > 1 ? ` and ${counted(failures.length - 1, "other node")}` : "";
  throw new SkyringError(
    error instanceof SkyringError ? error.code : "internal",
    `Cannot collect garbage on ${ports.nameOf(node)}${others}: ${reasonOf(node, error)}`,
    { cause: error },
  );
}

/** The end of a note, which says how many bytes cannot be deleted yet. */
function keptWords(bytes: number): string {
  if (bytes === 0) return "";
  return `; ${formatSize(bytes)} of recently used data is kept for about two more ` +
    "minutes, or until the running uploads and imports finish";
}

/** Returns a function that notes the progress or end of a node's walk, and reports the slowest. */
function walkReporter(run: CollectRun): (node: NodeId, records: Progress | undefined) => void {
  const walks = new Map<NodeId, Progress>();
  return (node, records) => {
    if (records === undefined || records.total === 0) return void walks.delete(node);
    walks.set(node, records);
    const work = walks.values().reduce((one, other) => one.done <= other.done ? one : other);
    const note = `checked ${countedOf(work, "name")}`;
    run.report?.({ state: "running", note, work });
  };
}

async function collectOn(
  node: NodeId,
  { ports, id, isForced, signal, onProgress }: NodeCollection,
): Promise<Collected> {
  if (node === ports.self) {
    if (isForced) ports.release();
    return await ports.collect(signal, onProgress);
  }
  const ask = (request: ControlRequest): Promise<ControlReply> =>
    ports.control.ask(node, request, { timeoutMs: pollMsMax, signal });
  if (isForced) await ask({ kind: "release" });
  let reply = await ask({ kind: "pollCollect", id });
  while (reply.kind === "collecting") {
    onProgress(reply);
    reply = await ask({ kind: "pollCollect", id });
  }
  if (reply.kind === "collected") return reply;
  throw new SkyringError("bad_message", `Cannot read the response: unexpected ${reply.kind}`);
}

/** A busy member is suspect for a moment now and then. */
function isOffline({ state }: Member): boolean {
  return isGone(state);
}

/** A refusal that names a damaged file stays, and each try would walk all files again. */
function isPassing(error: unknown): boolean {
  return hasCode(error, "unavailable", "read_only", "busy", "unreachable", "timeout") &&
    !("name" in error.data);
}
