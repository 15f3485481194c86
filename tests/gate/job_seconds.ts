// How long each job of the gate took on two cores. The longest jobs start first, so that no lane
// ends long after the others. `deno task ok --record` measures them again.

/** Seconds by the name of a job. */
export type JobSeconds = Readonly<Record<string, number>>;

const file = new URL("./seconds.json", import.meta.url);

/** The recorded seconds. */
export function recordedSeconds(): JobSeconds {
  return JSON.parse(Deno.readTextFileSync(file));
}

/** Replaces the recorded seconds, sorted by name so that a diff is easy to read. */
export function recordSeconds(seconds: JobSeconds): void {
  const rows = Object.keys(seconds).sort().map((name) => [name, Math.round(seconds[name] ?? 0)]);
  Deno.writeTextFileSync(file, `${JSON.stringify(Object.fromEntries(rows), null, 2)}\n`);
}

/** The jobs in the order in which they start. A new job may be long, so it comes first. */
export function longestFirst<Job extends { readonly name: string }>(
  jobs: readonly Job[],
  seconds: JobSeconds = recordedSeconds(),
): Job[] {
  const secondsOf = ({ name }: Job) => seconds[name] ?? Number.MAX_SAFE_INTEGER;
  return jobs.toSorted((one, other) => secondsOf(other) - secondsOf(one));
}
