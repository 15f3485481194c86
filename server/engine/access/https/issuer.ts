// Obtains one certificate in a worker thread.

import { orderMsMax } from "../../../../shared/access/https/renewal.ts";
import { untilAborted, within } from "../../../platform/work/until_aborted.ts";
import { WorkerClient } from "../../../platform/work/worker_client.ts";
import type { AcmeOutcome } from "./acme_order.ts";
import type { IssuerTask } from "./issuer_worker.ts";

/** Runs one task. @throws if it takes too long, or `signal` aborts */
export async function issueInWorker(task: IssuerTask, signal: AbortSignal): Promise<AcmeOutcome> {
  signal.throwIfAborted();
  const module = new URL("./issuer_worker.ts", import.meta.url);
  const worker = new WorkerClient<IssuerTask, AcmeOutcome>(module);
  const reply = untilAborted(worker.request(task), signal);
  const result = await within(reply, orderMsMax).finally(() => worker.stop());
  if (!result) throw new Error(signal.aborted ? "the node stopped" : "the request timed out");
  return result;
}
