// The fields that the pool's and a node's settings pages share.

import * as v from "valibot";
import { splitDuration } from "../../../../shared/base/duration_words.ts";
import { formatTimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { parseDuration } from "../../../../shared/base/units.ts";
import { durationFlags, settingLabels } from "../../../../shared/words/setting_words.ts";
import { InputField, SelectField, TextField } from "../../base/fields.tsx";
import { meansUnset, unsetWords } from "../../../../shared/upkeep/admin/pool_settings.ts";
import type { BoundForm } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** The fields of a setting. `pin` is the button that saves a value without an edit. */
export const settingFields = {
  value: v.pipe(v.string(), v.maxLength(100, "Enter a shorter value")),
  unit: v.pipe(v.string(), v.maxLength(20)),
  pin: v.string(),
} as const;

/** What an empty field means, for the settings whose default is not a number. */
const placeholders: Readonly<Record<string, string>> = {
  ...unsetWords,
  "repair-rate": "no limit",
};

/** The values of the settings that are switches. */
const choices: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  "stale-reads": [["false", "Refuse"], ["true", "Allow"]],
};

const wholeHours = Array.from(
  { length: 24 },
  (_, hour) => formatTimeOfDay({ value: hour * 3_600_000 }),
);

const unitOptions = ["second", "minute", "hour", "day", "week", "month", "year"]
  .map((unit) => [`${unit}s`, `${unit}s`] as const);

/** What the fields show for a value in the syntax of its flag. */
export function settingValues(
  { flag, value }: Readonly<Record<"flag" | "value", string>>,
): Record<keyof typeof settingFields, string> {
  if (!durationFlags.includes(flag)) return { value, unit: "", pin: "" };
  const ms = parseDuration(value);
  const { count, unit } = ms === undefined ? { count: "", unit: "day" } : splitDuration(ms);
  return { value: `${count}`, unit: `${unit}s`, pin: "" };
}

/** The opposite: the value in the syntax of its flag, or "" to unset it. */
export function typedSetting(
  flag: string,
  { value = "", unit = "" }: Partial<Record<"value" | "unit", string>>,
): string {
  return value.trim() === "" || meansUnset(flag, value) ? "" : `${value.trim()} ${unit}`.trim();
}

/** The input for a setting. A duration has a number and a unit. */
export function SettingField({ flag, form }: {
  readonly flag: string;
  readonly form: Pick<BoundForm<FormSpec & { fields: typeof settingFields }>, "text">;
}) {
  const input = { label: settingLabels[flag] ?? flag, ...form.text("value") };
  const [placeholder, options] = [placeholders[flag] ?? "default", choices[flag]];
  if (options !== undefined) return <SelectField {...input} options={options} />;
  if (flag === "maintenance-time") {
    const times = new Set([...wholeHours, input.value].sort());
    return <SelectField {...input} options={times.entries()} data-times-of-day />;
  }
  if (!durationFlags.includes(flag)) return <TextField {...input} placeholder={placeholder} />;
  return (
    <span class="duration" role="group" aria-label={input.label}>
      <InputField {...input} type="number" min={0} step="any" placeholder={placeholder} />
      <SelectField label="Unit" {...form.text("unit")} options={unitOptions} />
    </span>
  );
}

/** Submits a setting's form. */
export function SaveButton({ flag }: { readonly flag: string }) {
  return (
    <button type="submit" class="btn">
      Save<span class="sr">: {settingLabels[flag] ?? flag}</span>
    </button>
  );
}

/** Removes the saved value. It must follow "Save", because Enter presses a form's first button. */
export function ResetButton({ flag, action }: Readonly<Record<"flag" | "action", string>>) {
  return (
    <button type="submit" class="btn btn-bare" formaction={action} formnovalidate>
      Reset<span class="sr">: {settingLabels[flag] ?? flag}</span>
    </button>
  );
}
