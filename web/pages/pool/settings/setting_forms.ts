// The forms of the page "Settings".

import * as v from "valibot";
import { parseRate, rateDoubt } from "../../../../shared/base/units.ts";
import { sizeBy, trimmed } from "../../base/field_shapes.ts";
import { type FormSpec, resultType } from "../../base/form_spec.ts";
import { settingFields } from "./setting_fields.tsx";

/** One of the settings that apply to all nodes. */
export const poolSettingForm = {
  action: "/ui/forms/settings/save",
  subject: ["flag"],
  edits: true,
  isOneValue: true,
  fields: settingFields,
} as const satisfies FormSpec;

/** Its button "Reset". */
export const resetSettingForm = {
  action: "/ui/forms/settings/reset",
  subject: ["flag"],
  ignores: ["value", "unit"],
  fields: {},
} as const satisfies FormSpec;

/** The address for notifications. */
export const notifyForm = {
  action: "/ui/forms/settings/notify",
  subject: [],
  fields: { url: v.pipe(v.string(), v.trim(), v.maxLength(2_048, "Enter a shorter address")) },
} as const satisfies FormSpec;

/** "Send a test message". */
export const testNotifyForm = {
  action: "/ui/forms/settings/test-notify",
  subject: [],
  fields: {},
} as const satisfies FormSpec;

/** Turns the daily summary on or off. */
export const dailyNotifyForm = {
  action: "/ui/forms/settings/daily-notify",
  subject: [],
  fields: { isDaily: v.boolean() },
} as const satisfies FormSpec;

/** "Remove the address". */
export const removeNotifyForm = {
  action: "/ui/forms/settings/remove-notify",
  subject: [],
  fields: {},
} as const satisfies FormSpec;

/** The pool's address. An empty one removes the URL. */
export const addressForm = {
  action: "/ui/forms/settings/address",
  subject: [],
  edits: true,
  fields: { address: v.pipe(trimmed, v.maxLength(300, "Enter a shorter address")) },
} as const satisfies FormSpec;

/** The repair limit in bytes per second; null removes it. */
export const repairLimitForm = {
  action: "/ui/forms/settings/repair",
  subject: [],
  edits: true,
  fields: {
    rate: sizeBy<number | null>((text) => {
      const value = text === "" ? null : parseRate(text);
      if (value !== undefined) return { value };
      return { advice: rateDoubt(text) ?? "expected a rate such as 5Mbit/s or 10MB/s" };
    }),
  },
} as const satisfies FormSpec;

/** Shows a new admin token, which is not in use yet. */
export const offerTokenForm = {
  action: "/ui/forms/token/offer",
  subject: [],
  result: resultType<string>(),
  fields: {},
} as const satisfies FormSpec;

/** Puts that token into effect. */
export const useTokenForm = {
  action: "/ui/forms/token/use",
  subject: [],
  fields: { token: trimmed },
} as const satisfies FormSpec;
