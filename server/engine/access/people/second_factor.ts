// Enables, verifies and removes a user's second factor.
//
// Invariant: a code is accepted only by the write that marks it as used in the user's record. It
// therefore works once in the whole pool, and not at all without a quorum.

import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  type Challenge,
  type LoginFailure,
  requiresSecondFactor,
} from "../../../../shared/access/people/login_policy.ts";
import { createChallenge, openChallenge } from "../auth/challenges.ts";
import { randomId } from "../auth/credentials.ts";
import type { GuessSource } from "../auth/guess_limits.ts";
import { loginRefused, withLoginLog } from "../auth/login_log.ts";
import { findTotpStep, generateRecoveryCodes, hashRecoveryCode } from "../auth/totp.ts";
import { type StoredUser } from "./account_records.ts";
import type { Accounts, LoginWish } from "./accounts.ts";
import { audit } from "./audit.ts";
import type { NamedUser } from "./directory.ts";
import { withAudit } from "./pending_commands.ts";
import {
  accountNameOf,
  assertAdmin,
  editUser,
  editUserAndKeys,
  type PeoplePorts,
  requireUser,
} from "./user_changes.ts";

/** What an authenticated user enters again before changing how they log in. */
export interface Confirmation {
  readonly password: string;
  /** An authenticator or recovery code. Required if the user has a second factor. */
  readonly code?: string | undefined;
  /** The client's IP address, for the log. */
  readonly address: string;
}

/** Verifies all of the caller's factors. @throws {SkyringError} forbidden, busy, no_quorum */
export async function confirmIdentity(
  { accounts, caller, own }: PeoplePorts,
  { password, code, address }: Confirmation,
): Promise<NamedUser> {
  const name = accountNameOf(caller);
  const user = { name, stored: await requireUser(own, name) };
  const { log } = accounts.options;
  return await withLoginLog({ log, address, method: "confirmation", user: name }, async () => {
    const attempt = { client: `session of ${name}`, target: name, stored: user.stored.password };
    const isRight = await accounts.guesses.check(
      { user, factor: "password", source: "session" },
      () => accounts.passwords.check(password, attempt),
    );
    if (!isRight) throw notConfirmed("wrong_password", "the current password is wrong");
    if (user.stored.secondFactor === undefined) return user;
    if (!code) throw notConfirmed("code_required", "it needs a code from your authenticator app");
    if (await redeemCode(accounts, { user, code, source: "session" })) return user;
    throw notConfirmed("wrong_code", "the code is wrong or has already been used");
  });
}

/**
 * Uses up a code from the app, or a recovery code. @returns whether it was valid and unused
 * @throws {SkyringError} busy, no_quorum
 */
export async function redeemCode(
  accounts: Accounts,
  { user, code, source }: { user: NamedUser; code: string; source: GuessSource },
): Promise<boolean> {
  const { own, now } = accounts.options;
  const { name } = user;
  // Read the user through a quorum first, so that an outage fails right and wrong codes alike.
  const { secondFactor } = await requireUser(own, name);
  if (secondFactor === undefined) return false;
  const [hash, lastUse] = [hashRecoveryCode(code), randomId()];
  const redeem = async (step?: number): Promise<boolean> => {
    const edit = (stored: StoredUser): StoredUser => {
      const factor = stored.secondFactor;
      if (factor === undefined || stored.sessionKey !== user.stored.sessionKey) return stored;
      const recoveryHashes = factor.recoveryHashes.filter((other) => other !== hash);
      const lastStep = step ?? factor.lastStep;
      const isUnused = lastStep > factor.lastStep || factor.recoveryHashes.includes(hash);
      if (!isUnused) return stored;
      return { ...stored, secondFactor: { ...factor, recoveryHashes, lastStep, lastUse } };
    };
    return (await editUser(own, { name, edit })).secondFactor?.lastUse === lastUse;
  };
  // Recovery codes cannot be guessed, so they work even while other codes are locked out.
  if (secondFactor.recoveryHashes.includes(hash) && await redeem()) {
    await audit({ accounts, caller: { name } }, { action: "factor.recover", subject: name });
    return true;
  }
  return await accounts.guesses.check({ user, factor: "code", source }, async () => {
    const step = await findTotpStep(code, { secret: secondFactor.secret, now: now() });
    return step !== undefined && await redeem(step);
  });
}

/**
 * Starts setting up the caller's authenticator app. An existing one works until the setup is done.
 * @throws as confirmIdentity(); {SkyringError} conflict if a node is too old
 */
export async function beginSetup(
  ports: PeoplePorts,
  { setupId, ...given }: Confirmation & Pick<LoginWish, "setupId">,
): Promise<Challenge> {
  const user = await confirmIdentity(ports, given);
  return await createChallenge(user, { ...ports.accounts.options, purpose: "setup", setupId });
}

/** Completes beginSetup(). @returns the recovery codes @throws {SkyringError} forbidden */
export async function finishSetup(
  { accounts, caller, own }: PeoplePorts,
  { challenge, code }: Readonly<Record<"challenge" | "code", string>>,
): Promise<string[]> {
  const name = accountNameOf(caller);
  const user = { name, stored: await requireUser(own, name) };
  const secret = (await openChallenge(user, { ...accounts.options, challenge }))?.secret;
  if (secret === undefined) throw notConfirmed("expired", "the setup has expired. Start it again");
  const enabled = await enableSecondFactor(accounts, { user, secret, code });
  if (enabled === undefined) throw notConfirmed("wrong_code", "the code is wrong");
  return enabled.recoveryCodes;
}

/** Stores a new secret and revokes the user's sessions. @returns undefined if the code is wrong */
export async function enableSecondFactor(
  accounts: Accounts,
  { user, secret, code }: { user: NamedUser; secret: string; code: string },
): Promise<{ readonly user: NamedUser; readonly recoveryCodes: string[] } | undefined> {
  const lastStep = await findTotpStep(code, { secret, now: accounts.options.now() });
  if (lastStep === undefined) return undefined;
  const recoveryCodes = generateRecoveryCodes();
  const secondFactor = { secret, lastStep, recoveryHashes: recoveryCodes.map(hashRecoveryCode) };
  const fields = { secondFactor, sessionKey: randomId() };
  const changed = await changeOwnLogin(accounts, {
    user,
    action: "factor.enable",
    edit: () => fields,
  });
  return { user: changed, recoveryCodes };
}

/** Replaces all of the caller's recovery codes. @throws as confirmIdentity(), and conflict */
export async function renewRecoveryCodes(
  ports: PeoplePorts,
  given: Confirmation,
): Promise<string[]> {
  await requireSecondFactor(ports, accountNameOf(ports.caller));
  const codes = generateRecoveryCodes();
  await changeOwnLogin(ports.accounts, {
    user: await confirmIdentity(ports, given),
    action: "factor.codes",
    edit: ({ secondFactor: factor }) => ({
      secondFactor: factor && { ...factor, recoveryHashes: codes.map(hashRecoveryCode) },
    }),
  });
  return codes;
}

/** Removes the caller's second factor and revokes their sessions. @throws as confirmIdentity() */
export async function disableSecondFactor(
  ports: PeoplePorts,
  given: Confirmation,
): Promise<NamedUser> {
  const { accounts, caller } = ports;
  const stored = await requireSecondFactor(ports, accountNameOf(caller));
  if (requiresSecondFactor(stored, (await accounts.current()).loginPolicy)) {
    throw new SkyringError("forbidden", "Cannot turn off the second factor: an admin requires it");
  }
  const user = await confirmIdentity(ports, given);
  const fields = { secondFactor: undefined, sessionKey: randomId() };
  return await changeOwnLogin(accounts, { user, action: "factor.disable", edit: () => fields });
}

/**
 * Removes the second factor of a user who has lost it. Their sessions are revoked too, since the
 * lost phone may have one. @throws {SkyringError} forbidden, not_found, conflict
 */
export async function resetSecondFactor(ports: PeoplePorts, name: string): Promise<void> {
  assertAdmin(ports.caller);
  await requireSecondFactor(ports, name);
  const edit = (user: StoredUser) => ({ ...user, secondFactor: undefined, sessionKey: randomId() });
  const deed = { action: "factor.reset", subject: name };
  await withAudit(ports, deed, () => editUser(ports.own, { name, edit }));
}

/**
 * Applies and audits a change by a user whose factors have just been verified.
 * @throws {SkyringError} unauthorized if their sessions have been revoked since, as by a suspension
 */
export async function changeOwnLogin(
  accounts: Accounts,
  { user: { name, stored: verified }, edit, action, revokeKeys }: {
    readonly user: NamedUser;
    readonly action: string;
    readonly revokeKeys?: boolean | undefined;
    readonly edit: (user: StoredUser) => Partial<StoredUser>;
  },
): Promise<NamedUser> {
  const change = () =>
    editUserAndKeys(accounts.options.own, {
      name,
      revokeKeys,
      edit(user) {
        if (user.sessionKey !== verified.sessionKey) throw loginRefused("expired");
        return { ...user, ...edit(user) };
      },
    });
  const detail = revokeKeys ? "keys revoked" : "";
  const entry = { action, subject: name, detail, refusals: ["unauthorized"] } as const;
  return { name, stored: await withAudit({ accounts, caller: { name } }, entry, change) };
}

async function requireSecondFactor({ own }: PeoplePorts, name: string): Promise<StoredUser> {
  const user = await requireUser(own, name);
  if (user.secondFactor !== undefined) return user;
  throw new SkyringError("conflict", `Cannot change the second factor: ${name} has none`);
}

function notConfirmed(reason: LoginFailure, why: string): SkyringError {
  return new SkyringError("forbidden", `Cannot make this change: ${why}`, { data: { reason } });
}
