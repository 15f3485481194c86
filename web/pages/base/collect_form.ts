// The form that deletes unused blocks, on the pages "Maintenance" and "Space".

import * as v from "valibot";
import type { FormSpec } from "./form_spec.ts";

/** With `force`, it also deletes the blocks that a rescue could use. */
export const collectForm = {
  action: "/ui/forms/maintenance/collect",
  subject: [],
  fields: { force: v.boolean() },
} as const satisfies FormSpec;
