// Prometheus text exposition, version 0.0.4. A label's values must come from a small set, such as
// the members. A CID or a file name as a label would make a new series for each, without end.
// Source: prometheus.io/docs/instrumenting/exposition_formats

import { durationBounds, type DurationCounts } from "../../platform/work/durations.ts";

/** One metric: samples, or the durations of a histogram. */
export type MetricFamily =
  & {
    /** `skyring_...`, with the unit and `_total` for counters. */
    readonly name: string;
    readonly help: string;
  }
  & (
    | { readonly type: "counter" | "gauge"; readonly samples: readonly MetricSample[] }
    | { readonly type: "histogram"; readonly durations: DurationCounts }
  );

export interface MetricSample {
  readonly value: number;
  readonly labels?: Readonly<Partial<Record<MetricLabel, string>>>;
}

/** The only labels there are; each has few values. */
export type MetricLabel =
  | "lane"
  | "node"
  | "id"
  | "version"
  | "refused"
  | "code"
  | "severity"
  | "state"
  | "kind"
  | "direction"
  | "method"
  | "status"
  | "worker"
  | "phase"
  | "role"
  | "source";

/** The families as text, in the given order. @throws never */
export function metricsText(families: readonly MetricFamily[]): string {
  return families.map(familyText).join("");
}

type Samples = readonly MetricSample[] | number;

/** A metric that can rise and fall. Without a value, it has no sample. */
export function gauge(name: string, help: string, value: Samples = []): MetricFamily {
  return { name, help, type: "gauge", samples: typeof value === "number" ? [{ value }] : value };
}

/** A metric that only rises. */
export function counter(name: string, help: string, value: Samples): MetricFamily {
  return { name, help, type: "counter", samples: typeof value === "number" ? [{ value }] : value };
}

function familyText(family: MetricFamily): string {
  const head = `# HELP ${family.name} ${escapeHelp(family.help)}\n` +
    `# TYPE ${family.name} ${family.type}\n`;
  if (family.type === "histogram") return head + histogramText(family.name, family.durations);
  return head + family.samples.map((sample) => sampleText(family.name, sample)).join("");
}

/** Each bucket also counts the shorter durations. */
function histogramText(name: string, { counts, sumSeconds }: DurationCounts): string {
  let count = 0;
  const buckets = counts.map((more, index) => {
    count += more;
    return `${name}_bucket{le="${numberText(durationBounds[index] ?? Infinity)}"} ${count}\n`;
  });
  return `${buckets.join("")}${name}_sum ${numberText(sumSeconds)}\n${name}_count ${count}\n`;
}

function sampleText(name: string, sample: MetricSample): string {
  const labels = Object.entries(sample.labels ?? {})
    .map(([label, value]) => `${label}="${escapeLabel(value)}"`);
  const braces = labels.length === 0 ? "" : `{${labels.join(",")}}`;
  return `${name}${braces} ${numberText(sample.value)}\n`;
}

function numberText(value: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
  return String(value);
}

function escapeHelp(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

function escapeLabel(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"');
}
