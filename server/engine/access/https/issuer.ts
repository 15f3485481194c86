// Obtains one certificate in a worker thread.

import { orderMsMax } from "../../../../shared/access/https/renewal.ts";
import { untilAborted, within } from "../../../platform/work/until_aborted.ts";
import { WorkerClient } from "../../../platform/work/worker_client.ts";
import type { IssuerResult, IssuerTask } from "./issuer_worker.ts";
import type { TlsPair } from "./pem.ts";

/** Issues a certificate. @throws if that fails, takes too long, or `signal` aborts */
export async function issueInWorker(task: IssuerTask, signal: AbortSignal): Promise<TlsPair> {
  signal.throwIfAborted();
  const module = new URL("./issuer_worker.ts", import.meta.url);
  const worker = new WorkerClient<IssuerTask, IssuerResult>(module);
  const reply = untilAborted(worker.request(task), signal);
  const result = await within(reply, orderMsMax).finally(() => worker.stop());
  if (!result) throw new Error(signal.aborted ? "the node stopped" : "the request timed out");
  if ("failure" in result) throw new Error(result.failure);
  return result;
}
