// Users and their rights in words, for the dashboard and the command line.

import type { UserRow } from "../api/people_answers.ts";
import { formatSize } from "../base/units.ts";
import { sizeOf } from "../base/words.ts";
import type { Grant } from "../people/rights.ts";

/** An access level in words. */
export const accessWords = { read: "read only", write: "read and write" } as const;

/** Rights in one line. */
export function grantsText(grants: readonly Grant[]): string {
  const each = grants.map(({ folder, access }) =>
    `${folder || "all folders"}${access === "read" ? " (read only)" : ""}`
  );
  return each.join(", ") || "no folders";
}

/** Whether a user can log in. */
export function loginText({ hasPassword, invitedUntil, sso }: UserRow): string {
  if (sso !== undefined) return "single sign-on";
  if (hasPassword) return "has a password";
  return invitedUntil === null ? "needs an invitation" : "invited";
}

/** What a user's own folder holds. */
export function usedText({ used, quota }: UserRow): string {
  return quota === null ? formatSize(used) : sizeOf(used, quota);
}

const browsers = [["Edg", "Edge"], ["OPR", "Opera"], ["Firefox"], ["Chrome"], ["Safari"]] as const;
const systems = [["Android"], ["iPhone"], ["iPad"], ["Windows"], ["Mac", "macOS"], [
  "Linux",
]] as const;

/** Such as "Firefox on Linux", from a User-Agent. Each browser also claims to be those after it. */
export function browserText(agent: string): string {
  const [browser, system] = [browsers, systems].map((known) =>
    known.find(([mark]) => agent.includes(mark))?.at(-1)
  );
  return [browser ?? "A program", system].filter(Boolean).join(" on ");
}

/** What becomes of the keys of a user with single sign-on; undefined if they never pause. */
export function keysPauseText({ sso }: Pick<UserRow, "sso">, now: number): string | undefined {
  const at = sso?.keysPauseAt ?? undefined;
  if (at === undefined) return undefined;
  if (at <= now) return "Keys are suspended until the next login.";
  return `Without a login, keys will be suspended on ${new Date(at).toISOString().slice(0, 10)}.`;
}
