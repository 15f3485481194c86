// The worker thread in which a node runs backups. Calls to fetch() in this thread go directly to
// the node's HTTP handler, so a backup needs no open port, certificate or saved token. Requests to
// the destination bucket use node:http instead, and go over the network.

import { orAborted } from "../../../shared/peer/wait.ts";
import { failureOf } from "../../command/cli_failure.ts";
import { BackupOperations, type ProgressState } from "./backup_operations.ts";
import { threadMain, type ThreadScope } from "../../platform/work/thread.ts";

type Failure = { kind: "failure"; id: number; message: string };

/** Messages to the worker. */
export type ToWorker =
  | { kind: "run"; id: number; name: keyof BackupOperations; input: unknown }
  | { kind: "response"; id: number; body: ArrayBuffer; init: ResponseInit }
  | Failure;

/** Messages from the worker. */
export type FromWorker =
  | { kind: "fetch"; id: number; url: string; init: RequestInit }
  | { kind: "progress"; progress: ProgressState }
  | { kind: "result"; id: number; value: unknown }
  | Failure;

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  const post = (message: FromWorker): void => scope.postMessage(message);
  const operations = new BackupOperations((progress) => post({ kind: "progress", progress }));
  const fetching = new Map<number, PromiseWithResolvers<Response>>();
  let lastId = 0;
  scope.fetch = async (input, options) => {
    const request = new Request(input, options as RequestInit);
    const { url, method, headers, signal } = request;
    const body = request.body && await request.arrayBuffer();
    const [id, waiting] = [++lastId, Promise.withResolvers<Response>()];
    fetching.set(id, waiting);
    post({ kind: "fetch", id, url, init: { method, headers: [...headers], body } });
    return await orAborted(waiting.promise, signal).finally(() => fetching.delete(id));
  };
  scope.onmessage = async ({ data }: MessageEvent<ToWorker>) => {
    const { id } = data;
    if (data.kind === "failure") return fetching.get(id)?.reject(new TypeError(data.message));
    if (data.kind === "response") {
      const body = data.body.byteLength > 0 ? data.body : null;
      return fetching.get(id)?.resolve(new Response(body, data.init));
    }
    try {
      post({ kind: "result", id, value: await operations[data.name](data.input as never) });
    } catch (error) {
      post({ kind: "failure", id, message: failureOf(error).message });
    }
  };
}
threadMain(serve);
