// The choice of the theme, in the footer of every page.

import * as v from "valibot";
import type { FormSpec } from "./form_spec.ts";

/** It only sets a cookie. */
export const themeForm = {
  action: "/ui/forms/theme/set",
  subject: [],
  fields: { theme: v.picklist(["auto", "light", "dark"]) },
  onlyReads: true,
} as const satisfies FormSpec;
