// Reads the texts of the flags and form fields that set a bucket's settings.

import { parseDuration, type Reading } from "../../base/units.ts";
import { dayMs } from "./lifecycle.ts";
import type { SettingForm } from "./setting_declaration.ts";
import type { DefaultRetention } from "./versioning.ts";

/** The longest period of a bucket's settings. */
export const daysMax = 1_000_000;

/** Reads one of several words. */
export function readChoice<const Choice extends string>(
  text: string,
  choices: readonly Choice[],
): Reading<Choice> {
  const value = choices.find((one) => one === text);
  return value === undefined ? { advice: `expected ${choices.join(", ")}` } : { value };
}

/** Reads `on` or `off`, and returns the value for that word. */
export function readSwitch<const Value>(
  text: string,
  values: Readonly<Record<"on" | "off", Value>>,
): Reading<Value> {
  const word = readChoice(text, ["on", "off"]);
  return "value" in word ? { value: values[word.value] } : word;
}

/** Reads a number of days, a duration of whole days, or `none` for null. */
export function readDays(text: string): Reading<number | null> {
  if (text === "none") return { value: null };
  const days = /^\d+$/.test(text) ? Number(text) : (parseDuration(text) ?? NaN) / dayMs;
  return Number.isInteger(days)
    ? { value: days }
    : { advice: "expected a whole number of days, such as 30d, or none" };
}

/** Reads `on`, or a mode with a number of days, such as `governance:30d`. */
export function readLock(text: string): Reading<{ retention?: DefaultRetention }> {
  if (text === "on") return { value: {} };
  const [, word, time = "none"] = /^(governance|compliance):(.+)$/.exec(text) ?? [];
  const days = readDays(time);
  if ("advice" in days) return days;
  if (days.value === null) return { advice: "expected on, governance:30d or compliance:30d" };
  const mode = word === "governance" ? "GOVERNANCE" : "COMPLIANCE";
  return { value: { retention: { mode, days: days.value } } };
}

/** The form field for a number of days, which responses have under the same name. */
export function daysField<const Name extends string>(
  name: Name,
  { label, min = 1 }: { readonly label: string; readonly min?: number },
): SettingForm<number | null, Readonly<Record<Name, number | null>>> {
  return {
    fields: [{ name, label, kind: "days", show: (view) => String(view[name] ?? "") }],
    read(text) {
      if (text === "") return { value: null };
      return /^\d+$/.test(text) && Number(text) >= min && Number(text) <= daysMax
        ? { value: Number(text) }
        : { advice: `enter a whole number of days from ${min} to a million, or nothing` };
    },
  };
}

/** A size that reads back as the same number of bytes. */
export function exactSize(bytes: number): string {
  const units = [["GiB", 2 ** 30], ["GB", 1e9], ["MiB", 2 ** 20], ["MB", 1e6]] as const;
  const [unit, size] = units.find(([, one]) => bytes >= one && bytes % one === 0) ?? ["B", 1];
  return `${bytes / size}${unit}`;
}
