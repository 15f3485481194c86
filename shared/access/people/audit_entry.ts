// An entry of the audit log, as the log and an unfinished command store it.

import * as v from "valibot";

/** An entry as it is stored. */
export const auditEntryShape = v.object({
  at: v.number(),
  by: v.nullable(v.string()),
  node: v.string(),
  action: v.string(),
  subject: v.string(),
  detail: v.string(),
});
