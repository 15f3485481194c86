// Users and their rights in words, for the dashboard and the command line.

import type { UserRow } from "../api/people_answers.ts";
import { formatDuration, formatSize } from "../base/units.ts";
import { counted, sizeOf } from "../base/words.ts";
import type { LoginPolicy } from "../access/people/login_policy.ts";
import { isoTime } from "../base/times.ts";

/** An access level in words. */
export const accessWords = { read: "read only", write: "read and write" } as const;

/** Rights in one line. */
export function grantsText(grants: readonly UserRow["grants"][number][]): string {
  const each = grants.map(({ folder, access, isPaused }) =>
    (folder || "all folders") + (access === "read" ? " (read only)" : "") +
    (isPaused ? " (paused)" : "")
  );
  return each.join(", ") || "no folders";
}

/** Whether a user can log in. */
export function loginText(user: UserRow): string {
  const { hasPassword, invitedUntil, sso, suspendedAt, secondFactor } = user;
  if (user.isUnreadable) return "unreadable record";
  if (suspendedAt !== undefined) return "suspended";
  if (sso !== undefined) return sso.isRefused ? "refused by the provider" : "single sign-on";
  if (hasPassword) return secondFactor?.isEnabled ? "password and second factor" : "has a password";
  return invitedUntil === null ? "needs an invitation" : "password pending";
}

/** The state of a user's second factor, such as "on, with 9 recovery codes left". */
export function secondFactorText({ secondFactor }: UserRow): string {
  const { isEnabled, isRequired, recoveryCodesLeft = 0 } = secondFactor ?? {};
  if (!isEnabled) return isRequired ? "required, but not set up yet" : "off";
  const codes = counted(recoveryCodesLeft, "recovery code");
  return `on${isRequired ? " and required" : ""}, with ${codes} left`;
}

/** Returns a warning about a user's consecutive failed logins, or undefined if there are none. */
export function failedLoginsText({ failedLogins }: UserRow): string | undefined {
  if (!failedLogins) return undefined;
  return `${counted(failedLogins, "failed login")} in a row from unknown browsers.`;
}

/** The display text for each setting of who must use a second factor. */
export const secondFactorRuleWords = {
  optional: "optional",
  admins: "required for admins",
  all: "required for all users",
} as const;

/** The login policy in one line. */
export function loginPolicyText({ secondFactor, idleMinutes }: LoginPolicy): string {
  const timeout = idleMinutes === null ? "none" : formatDuration(idleMinutes * 60_000);
  return `second factor ${secondFactorRuleWords[secondFactor]}; inactivity timeout ${timeout}`;
}

/** What a user's own folder holds. */
export function usedText({ used, quota, isQuotaUnreadable }: UserRow): string {
  if (isQuotaUnreadable) return `${formatSize(used)}, quota unreadable`;
  return quota === null ? formatSize(used) : sizeOf(used, quota);
}

const browsers = [["Edg", "Edge"], ["OPR", "Opera"], ["Firefox"], ["Chrome"], ["Safari"]] as const;
const systems = [
  ["Android"],
  ["iPhone"],
  ["iPad"],
  ["Windows"],
  ["Mac", "macOS"],
  ["Linux"],
] as const;

/** Such as "Firefox on Linux", from a User-Agent. Each browser also claims to be those after it. */
export function browserText(agent: string): string {
  const [browser, system] = [browsers, systems].map((known) =>
    known.find(([mark]) => agent.includes(mark))?.at(-1)
  );
  return [browser ?? "A program", system].filter(Boolean).join(" on ");
}

/** What becomes of the keys of a user with single sign-on; undefined if they never pause. */
export function keysPauseText({ sso }: Pick<UserRow, "sso">, now: number): string | undefined {
  if (sso?.isRefused) {
    return "Their password, links and keys are suspended until the provider admits them again, " +
      "or you unlink them.";
  }
  const at = sso?.keysPauseAt ?? undefined;
  if (at === undefined) return undefined;
  if (at <= now) return "Keys are suspended until the next login.";
  return `Without a login, keys will be suspended on ${isoTime(at).slice(0, 10)}.`;
}
