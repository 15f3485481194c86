// The error for a node that is too old for a request. The client has no fallbacks for such nodes.

import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { oldestPeerVersion } from "../../shared/base/version.ts";

/** The error that names the required version. `action` follows "Cannot". */
export function nodeTooOld(action: string): SkyringError {
  const text = `Cannot ${action}: the node is older than ${oldestPeerVersion}; ` +
    `upgrade all nodes to ${oldestPeerVersion} or later`;
  return new SkyringError("conflict", text);
}

/**
 * Awaits a request. A missing route becomes nodeTooOld(), so that no caller mistakes it for a
 * missing file. Released nodes distinguish the two only by their message.
 */
export function requireRoute<Answer>(action: string, request: Promise<Answer>): Promise<Answer> {
  return request.catch((error) => {
    throw isMissingRoute(error) ? nodeTooOld(action) : error;
  });
}

/** Whether a request failed because the node does not have its route. */
export function isMissingRoute(error: unknown): boolean {
  return hasCode(error, "method_not_allowed") ||
    hasCode(error, "not_found") && error.message === "Cannot find that path";
}
