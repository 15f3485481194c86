// The fields and the confirmation that the pool's and a node's settings pages share.

import { splitDuration } from "../../../../shared/base/duration_words.ts";
import { parseDuration } from "../../../../shared/base/units.ts";
import {
  durationFlags,
  settingLabels,
  spellSettingText,
} from "../../../../shared/words/setting_words.ts";
import { InputField, SelectField, Shown, TextField } from "../../base/fields.tsx";
import { ConfirmChange } from "../../base/outcome.tsx";
import { unsetWords } from "../../../../shared/upkeep/admin/pool_settings.ts";

/** A submitted value that awaits confirmation, and what it would delete. */
export type UnconfirmedSetting = Readonly<Record<"flag" | "value" | "warning", string>>;

/** What an empty field means, for the settings whose default is not a number. */
const placeholders: Readonly<Record<string, string>> = {
  ...unsetWords,
  "repair-rate": "no limit",
};

/** The values of the settings that are switches. */
const choices: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  "stale-reads": [["false", "Refuse"], ["true", "Allow"]],
};

const unitOptions = ["second", "minute", "hour", "day", "week", "month", "year"]
  .map((unit) => [`${unit}s`, `${unit}s`] as const);

/** The input for a setting, with its current value. A duration has a number and a unit. */
export function SettingField({ flag, value }: Readonly<Record<"flag" | "value", string>>) {
  const label = settingLabels[flag] ?? flag;
  const placeholder = placeholders[flag] ?? "default";
  if (!durationFlags.includes(flag)) {
    const options = choices[flag];
    return (
      <>
        {options === undefined
          ? <TextField label={label} name="value" value={value} placeholder={placeholder} />
          : <SelectField label={label} name="value" value={value} options={options} />}
        <Shown field="value" value={value} />
      </>
    );
  }
  const ms = parseDuration(value);
  const { count, unit } = ms === undefined ? { count: "", unit: "day" } : splitDuration(ms);
  return (
    <span class="duration" role="group" aria-label={label}>
      <InputField
        label={label}
        name="value"
        type="number"
        min={0}
        step="any"
        value={`${count}`}
        placeholder={placeholder}
      />
      <SelectField label="Unit" name="unit" value={`${unit}s`} options={unitOptions} />
      <Shown field="value" value={`${count}`} />
      <Shown field="unit" value={`${unit}s`} />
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
export function ResetButton({ flag }: { readonly flag: string }) {
  return (
    <button type="submit" class="btn btn-bare" name="reset" value="1" formnovalidate>
      Reset<span class="sr">: {settingLabels[flag] ?? flag}</span>
    </button>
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
