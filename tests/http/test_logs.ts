// Logs for tests of HTTP code.

import { createLog, type Log } from "../../server/platform/work/log.ts";

/** A log at the default level that adds its lines to `lines`. */
export function logInto(lines: string[]): Log {
  return createLog({ format: "text", level: "info", now: () => 0, write: (l) => lines.push(l) });
}

/** A log that nobody reads. */
export const unreadLog: Log = createLog({
  format: "text",
  level: "error",
  now: () => 0,
  write: () => undefined,
});
