// Reads a paged listing from the pool.

import { pageLimitMax } from "../../shared/api/parameters.ts";
import type { BackupPorts } from "./backup_ports.ts";

/** Yields each page. The node prepares the next one while the caller works on this one. */
export async function* answersOf(
  { client }: BackupPorts,
  pathOf: (query: { readonly limit: number; readonly cursor: string | undefined }) => string,
): AsyncGenerator<unknown> {
  const ask = (cursor?: string) => {
    const answer = client.json("GET", pathOf({ limit: pageLimitMax, cursor: cursor || undefined }));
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
