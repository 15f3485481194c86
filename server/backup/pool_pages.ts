// Reads a paged listing from the pool.

import type { BackupPorts } from "./backup_ports.ts";

/** Yields each page. The node prepares the next one while the caller works on this one. */
export async function* answersOf(
  { client }: BackupPorts,
  path: string,
  options: Readonly<Record<string, string>> = {},
): AsyncGenerator<unknown> {
  const ask = (cursor?: string) => {
    const query = new URLSearchParams({ ...options, limit: "1000", ...cursor && { cursor } });
    const answer = client.json("GET", `${path}?${query}`);
    // Its failure is thrown when its turn has come.
    answer.catch(() => undefined);
    return answer;
  };
  for (let coming: ReturnType<typeof ask> | undefined = ask(); coming !== undefined;) {
    const answer: Record<string, unknown> = await coming;
    coming = typeof answer["next"] === "string" ? ask(answer["next"]) : undefined;
    yield answer;
  }
}
