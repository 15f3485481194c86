// The JSON of /api/settings.

import * as v from "valibot";
import { answer, text } from "./fields.ts";

const setting = v.object({
  name: text,
  value: v.pipe(text, v.description("The value on the responding node, in the syntax of its flag")),
  source: v.picklist(["pool", "node", "merge"]),
  /** The online nodes that use another value. */
  differing: v.array(v.object({ node: text, value: text })),
});

export type PoolSetting = v.InferOutput<typeof setting>;

/** The settings that can be set for all nodes. */
export const settingsAnswer = answer("PoolSettings", v.object({ items: v.array(setting) }));

/** A new value, such as "90d" or "03:00+09:00". Null unsets it. */
export const settingBody = v.strictObject({ value: v.nullable(v.pipe(text, v.maxLength(128))) });
