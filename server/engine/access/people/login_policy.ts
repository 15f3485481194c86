// Lets admins read and change the pool's login policy.

import type { LoginPolicyChange } from "../../../../shared/api/login_answers.ts";
import type { LoginPolicy } from "../../../../shared/access/people/login_policy.ts";
import { loginPolicyText } from "../../../../shared/words/people_words.ts";
import { defaultLoginPolicy, loginPolicyId, loginPolicyRecords } from "./account_records.ts";
import { withAudit } from "./pending_commands.ts";
import { assertAdmin, type PeoplePorts } from "./user_changes.ts";

/** The policy as this node knows it. @throws {SkyringError} forbidden */
export async function viewLoginPolicy({ accounts, caller }: PeoplePorts): Promise<LoginPolicy> {
  assertAdmin(caller, "read");
  const { secondFactor, idleMinutes } = (await accounts.directory()).loginPolicy;
  return { secondFactor, idleMinutes };
}

/** Changes the given fields. @throws {SkyringError} forbidden; conflict if a node is too old */
export async function changeLoginPolicy(
  ports: PeoplePorts,
  change: LoginPolicyChange,
): Promise<LoginPolicy> {
  assertAdmin(ports.caller);
  const apply = (old: LoginPolicy): LoginPolicy => ({
    secondFactor: change.secondFactor ?? old.secondFactor,
    idleMinutes: change.idleMinutes === undefined ? old.idleMinutes : change.idleMinutes,
  });
  const old = (await ports.own.get(loginPolicyRecords, loginPolicyId))?.value ?? defaultLoginPolicy;
  const next = apply(old);
  if (next.secondFactor === old.secondFactor && next.idleMinutes === old.idleMinutes) return next;
  const deed = { action: "login.policy", subject: "", detail: loginPolicyText(next) };
  await withAudit(ports, deed, () =>
    ports.own.change(loginPolicyRecords, {
      id: loginPolicyId,
      edit(stored = defaultLoginPolicy) {
        const policy = apply(stored);
        const isShorter = (policy.idleMinutes ?? Infinity) < (stored.idleMinutes ?? Infinity);
        // If the timeout gets shorter, restart every session's idle time. Activity was saved too
        // rarely for the new timeout, so active sessions could otherwise look idle.
        return { ...policy, idleSince: isShorter ? ports.now() : stored.idleSince };
      },
    }));
  return next;
}
