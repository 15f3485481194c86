// The fields and the confirmation that the pool's and a node's settings pages share.

import { splitDuration } from "../../../shared/base/duration_words.ts";
import { parseDuration } from "../../../shared/base/units.ts";
import {
  durationFlags,
  settingLabels,
  spellSettingText,
} from "../../../shared/words/setting_words.ts";
import { InputField, SelectField, TextField } from "../base/fields.tsx";
import { ConfirmChange } from "../base/outcome.tsx";

/** A submitted value that awaits confirmation, and what it would delete. */
export type UnconfirmedSetting = Readonly<Record<"flag" | "value" | "warning", string>>;

const unitOptions = ["second", "minute", "hour", "day", "week", "month", "year"]
  .map((unit) => [`${unit}s`, `${unit}s`] as const);

/** The input for a setting. A duration has a number and a unit. */
export function SettingField({ flag, value }: Readonly<Record<"flag" | "value", string>>) {
  const label = settingLabels[flag] ?? flag;
  if (!durationFlags.includes(flag)) return <TextField label={label} name="value" value={value} />;
  const ms = parseDuration(value);
  const { count, unit } = ms === undefined ? { count: "", unit: "day" } : splitDuration(ms);
  return (
    <span class="duration" role="group" aria-label={label}>
      <InputField label={label} name="value" type="number" min={0} step="any" value={`${count}`} />
      <SelectField label="Unit" name="unit" value={`${unit}s`} options={unitOptions} />
    </span>
  );
}

/** Asks to confirm a lower value. `fields` are sent with it. */
export function ConfirmLowering({ action, back, fields, setting: { flag, value, warning } }: {
  readonly action: string;
  readonly back: string;
  readonly fields?: Record<string, string>;
  readonly setting: UnconfirmedSetting;
}) {
  return (
    <ConfirmChange
      action={action}
      back={back}
      warning={warning}
      fields={new URLSearchParams({ confirmed: "1", flag, value, ...fields })}
      label={value === "" ? "Reset it" : `Lower it to ${spellSettingText(flag, value)}`}
    />
  );
}
