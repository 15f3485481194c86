// Warnings for the operator of an edge node, about faults that every request would repeat.

import { messageOf } from "../../shared/base/errors.ts";

const repeatMs = 60_000;

/** Reports a fault. `what` must not depend on the visitor, because each value is remembered. */
export type Warn = (what: string, error: unknown) => void;

/** Writes each warning as one line, at most once a minute. */
export function limitWarnings(write: (line: string) => void): Warn {
  const writtenAt = new Map<string, number>();
  return (what, error) => {
    if (Date.now() - (writtenAt.get(what) ?? -Infinity) < repeatMs) return;
    writtenAt.set(what, Date.now());
    const cause = error instanceof Error && error.cause ? error.cause : error;
    // An error of fetch() can quote the URL, and a link's path is its secret.
    write(`${what}: ${messageOf(cause).replace(/\(?(https?:\/\/[^/\s]+)\/\S*/g, "$1")}`);
  };
}
