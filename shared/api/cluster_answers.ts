// The answers of a cluster's gateway about its processes.

import * as v from "valibot";
import { count, text } from "./fields.ts";

/** One process. `pid` is null while it does not run. */
export const processShape = v.object({
  name: text,
  state: text,
  pid: v.nullable(count),
  starts: count,
  linePort: count,
  http: text,
});
