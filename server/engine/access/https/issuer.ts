// Obtains one certificate in a worker thread.

import { orderMsMax } from "../../../../shared/access/https/renewal.ts";
import type { IssuerResult, IssuerTask } from "./issuer_worker.ts";
import type { TlsPair } from "./pem.ts";

/** Issues a certificate. @throws if that fails, takes too long, or `signal` aborts */
export async function issueInWorker(task: IssuerTask, signal: AbortSignal): Promise<TlsPair> {
  signal.throwIfAborted();
  const worker = new Worker(new URL("./issuer_worker.ts", import.meta.url), { type: "module" });
  const { promise, resolve } = Promise.withResolvers<IssuerResult>();
  const abort = () => resolve({ failure: "the node stopped" });
  const timer = setTimeout(() => resolve({ failure: "the request timed out" }), orderMsMax);
  signal.addEventListener("abort", abort);
  worker.onmessage = ({ data }) => resolve(data);
  worker.onerror = (event) => {
    event.preventDefault();
    resolve({ failure: event.message });
  };
  worker.postMessage(task);
  const result = await promise;
  clearTimeout(timer);
  signal.removeEventListener("abort", abort);
  worker.terminate();
  if ("failure" in result) throw new Error(result.failure);
  return result;
}
