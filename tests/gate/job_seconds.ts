// How long each job of the gate took on two cores. The longest jobs start first, so that no lane
// ends long after the others. `.ci/run --record` measures them again.

/** Seconds by the name of a job. */
export type JobSeconds = Readonly<Record<string, number>>;

const file = new URL("./seconds.json", import.meta.url);

/** The recorded seconds. */
export function recordedSeconds(): JobSeconds {
  return JSON.parse(Deno.readTextFileSync(file));
}

/** Updates the recorded seconds, and drops those of jobs that no longer exist. */
export function recordSeconds(
  measured: JobSeconds,
  jobs: readonly { readonly name: string }[],
): void {
  const seconds = { ...recordedSeconds(), ...measured };
  const rows = jobs.map(({ name }) => name).filter((name) => name in seconds).sort()
    .map((name) => [name, Math.round(seconds[name] ?? 0)]);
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
