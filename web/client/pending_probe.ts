// Asks a node whether it is still working on a request (shared/api/pending_request.ts).

import { pendingHeader, requestIdHeader } from "../../shared/api/pending_request.ts";
import { redirect } from "./fetch_rules.ts";

/** Resolves with true if the node is still working on the request. @throws never */
export type PendingProbe = (signal: AbortSignal) => Promise<boolean>;

/**
 * Creates an ID for one request to the node at `base`. Returns the headers that carry the ID, and a
 * function that asks the node whether it is still working on that request.
 */
export function labelRequest(
  base: string,
): { readonly headers: Readonly<Record<string, string>>; readonly isPending: PendingProbe } {
  const id = Math.random().toString(36).slice(2);
  const isPending: PendingProbe = async (signal) => {
    try {
      const rules = { redirect, cache: "no-store" } as const;
      const response = await fetch(`${base}/health`, {
        ...rules,
        headers: { [pendingHeader]: id },
        signal,
      });
      await response.arrayBuffer();
      return response.headers.has(pendingHeader);
    } catch {
      return false;
    }
  };
  return { headers: { [requestIdHeader]: id }, isPending };
}
