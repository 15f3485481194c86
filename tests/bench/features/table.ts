// Formats the results of `bench features` as the Markdown table of the manual.

import { quantile } from "../report.ts";

/** One row's figures from one run. */
export interface Result {
  readonly title: string;
  readonly peer: string;
  readonly unit: "s" | "MiB";
  readonly skyring: number;
  readonly other: number;
  /** The figure of a bare Deno program, if the row has one. */
  readonly floor?: number | undefined;
}

/** Gives medians, and the ratio's range after several runs. Bold means that Skyring costs more. */
export function tableOf(results: readonly Result[]): string {
  const rows = [...Map.groupBy(results, ({ title }) => title).values()];
  const hasRanges = rows.some((runs) => runs.length > 1);
  const lines = rows.map((runs, at) => {
    const [{ title, peer, unit, floor }] = runs;
    const ratios = runs.map(({ skyring, other }) => skyring / other);
    const ratio = rounded(median(ratios));
    return [
      title,
      peer === rows[at - 1]?.[0].peer ? "" : peer,
      amount(median(runs.map(({ skyring }) => skyring)), unit),
      amount(median(runs.map(({ other }) => other)), unit),
      floor === undefined ? "" : amount(median(runs.map(({ floor = NaN }) => floor)), unit),
      Number(ratio) > 1 ? `**${ratio}**` : ratio,
      `${rounded(Math.min(...ratios))} to ${rounded(Math.max(...ratios))}`,
    ];
  });
  return [
    ["work", "peer", "Skyring", "the peer", "floor", "ratio", "range"],
    ["---", "---", "--:", "--:", "--:", "--:", "--:"],
    ...lines,
  ].map((cells) => `| ${cells.slice(0, hasRanges ? 7 : 6).join(" | ")} |`).join("\n");
}

/** Of an even number of values, this is the mean of the middle two. */
function median(values: readonly number[]): number {
  return (quantile(values, 0.5) - quantile(values.map((value) => -value), 0.5)) / 2;
}

function amount(value: number, unit: Result["unit"]): string {
  return `${unit === "MiB" ? value.toFixed(0) : rounded(value)} ${unit}`;
}

function rounded(value: number): string {
  return value >= 99.5 ? value.toFixed(0) : value.toPrecision(2);
}
