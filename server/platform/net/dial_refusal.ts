// Errors of a failed dial: nobody answered, or admission failed.

import { hasCode, SkyringError } from "../../../shared/base/errors.ts";

/** Nobody answered at an address. @throws never */
export function unreachable(label: string, reason: string, cause?: unknown): SkyringError {
  return new SkyringError("unreachable", `Cannot dial ${label}: ${reason}`, {
    data: { address: label },
    cause,
    retriable: true,
  });
}

/** One of the sides refused admission; `detail` is the full reason. @throws never */
export function notAdmitted(label: string, reason: string, detail = reason): SkyringError {
  return new SkyringError("not_admitted", `Cannot join ${label}: ${detail}`, {
    data: { address: label, reason },
  });
}

/** Whether a dial reached its peer, but the handshake or the admission timed out. */
export function isBusy(error: unknown): boolean {
  return hasCode(error, "not_admitted") && error.data["reason"] === "timeout";
}
