// Runs independent steps concurrently without changing which error their caller sees.

/**
 * Like Promise.all(), but waits for every promise, and throws the error of the first one in the
 * list that failed, as sequential code would.
 */
export async function allInOrder<const Steps extends readonly unknown[]>(
  steps: Steps,
): Promise<{ -readonly [At in keyof Steps]: Awaited<Steps[At]> }> {
  for (const result of await Promise.allSettled(steps)) {
    if (result.status === "rejected") throw result.reason;
  }
  return await Promise.all(steps);
}
