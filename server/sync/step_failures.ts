// Tells why a step of `sync` failed, which decides whether it is repeated or reported.

import { hasCode, isSkyringError, messageOf } from "../../shared/base/errors.ts";
import { ChangedMeanwhile } from "../transfer/local/local_entry.ts";

/** Whether a step failed because one side has changed since it was planned. */
export function isMeanwhile(error: unknown): boolean {
  return error instanceof ChangedMeanwhile ||
    hasCode(error, "conflict", "exists", "precondition_failed", "not_found");
}

/** Whether the pool refused a step because another computer has locked the file. */
export function isInUse(error: unknown): boolean {
  return hasCode(error, "precondition_failed") && error.data["locked"] === true;
}

/** Whether the local disk is full. The system and the space budget use the same words. */
export function lacksSpace(error: unknown): boolean {
  return !(isSkyringError(error) && "status" in error.data) &&
    /no space left/i.test(messageOf(error));
}
