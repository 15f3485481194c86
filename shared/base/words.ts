// Numbers, times and lists inside sentences, for the dashboard and the health report.

import { agreeing, nounFor } from "./plurals.ts";
import { formatDuration, formatSize } from "./units.ts";

/** A whole number with thousands apart: `12,345`. */
export function whole(value: number): string {
  return Math.round(value).toString().replace(/\B(?=(\d{3})+(?!\d))/g, ",");
}

/** `1 block`, `12,345 blocks`; with a verb, `1 copy stays` and `2 copies stay`. */
export function counted(count: number, noun: string, verb?: string): string {
  const subject = `${whole(count)} ${nounFor(count, noun)}`;
  return verb === undefined ? subject : `${subject} ${agreeing(count, verb)}`;
}

/** `3 of 10 files`. A total that was counted in advance can be too low, so it grows with `done`. */
export function countedOf(
  { done, total }: { readonly done: number; readonly total: number },
  noun: string,
): string {
  return `${whole(done)} of ${counted(Math.max(done, total), noun)}`;
}

/** The same text with a capital letter first. */
export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** A share of 0 to 1 as `42 %`; never 0 % or 100 % by rounding. */
export function percent(share: number): string {
  if (share > 0 && share < .01) return "under 1 %";
  if (share < 1 && share > .99) return "99 %";
  return `${Math.round(share * 100)} %`;
}

/** The time since an event in one unit: `9 s`, `4 m`, `6 d`. */
export function sinceText(ms: number): string {
  const [first = "0", unit = "s"] = formatDuration(Math.max(1_000, ms)).split(" ");
  const names: Record<string, string> = { m: "min", d: nounFor(Number(first), "day") };
  return `${first} ${names[unit] ?? unit}`;
}

/** A list as people say it: `a`, `a and b`, `a, b and c`. */
export function listed(items: readonly string[], last: "and" | "or" = "and"): string {
  if (items.length < 2) return items[0] ?? "";
  return `${items.slice(0, -1).join(", ")} ${last} ${items.at(-1)}`;
}

/** `3.2 of 30 GB` when both have one unit, else `312 MB of 30 GB`. @throws never */
export function sizeOf(part: number, total: number): string {
  const [amount = "", unit] = formatSize(part).split(" ");
  const text = formatSize(total);
  return text.endsWith(` ${unit}`) ? `${amount} of ${text}` : `${formatSize(part)} of ${text}`;
}
