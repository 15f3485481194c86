// Sets up a backup by the dashboard's two forms.

import { type Edits, sendForm } from "../http/html_forms.ts";
import type { Ask } from "../http/team.ts";

/** Step 1, by default for a disk of the serving node. @returns the next page */
export async function testTarget(ask: Ask, { kind = "disk", ...edits }: Edits): Promise<string> {
  const page = `/ui/backup/new?kind=${kind}`;
  return (await sendForm(ask, { page, action: "/ui/forms/backup/test", edits })).text;
}

/** Step 2, by default with the key on its page. */
export async function startBackup(ask: Ask, page: string, key = recoveryKeyIn(page)) {
  return {
    key,
    ...await sendForm(ask, { page, action: "/ui/forms/backup/create", edits: { key } }),
  };
}

/** The key that step 2 shows. */
export function recoveryKeyIn(page: string): string {
  return /(\w{8}-){7}\w{8}/.exec(page)?.[0] ?? "";
}
