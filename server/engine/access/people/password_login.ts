// The login with a password and, if the account has or needs one, a second factor.
//
// Invariant: such an account gets no session before a code has been accepted. The right password
// alone yields only a challenge.

import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  type Challenge,
  requiresSecondFactor,
} from "../../../../shared/access/people/login_policy.ts";
import { createChallenge, openChallenge } from "../auth/challenges.ts";
import { deviceOf, nameIn } from "../auth/credentials.ts";
import type { GuessSource } from "../auth/guess_limits.ts";
import { loginRefused, withLoginLog } from "../auth/login_log.ts";
import { isSame } from "../auth/signing.ts";
import type { Accounts, Login, LoginWish } from "./accounts.ts";
import { isLockedOut, type NamedUser } from "./directory.ts";
import { enableSecondFactor, redeemCode } from "./second_factor.ts";

/**
 * Runs either step of a login, or both at once, and logs the outcome.
 * @throws {SkyringError} unauthorized (see loginRefused()), busy, not_ready, no_quorum
 */
export async function logInWithPassword(accounts: Accounts, wish: LoginWish): Promise<Login> {
  const { challenge, code = "", client, device = "", address = client, browser = "" } = wish;
  const name = challenge ? nameIn(challenge) : wish.name.trim().toLowerCase();
  const user = (await accounts.current()).users.get(name);
  const { log } = accounts.options;
  const source = user !== undefined && isSame(device, deviceOf(user)) ? "device" : "unknown";
  const method = challenge || code ? "code" : "password";
  return await withLoginLog({ log, address, method, user: user?.name }, async () => {
    await accounts.assertPasswordsOn();
    const next = challenge
      ? user && await openChallenge(user, { ...accounts.options, challenge })
      : await checkFirstStep(accounts, { ...wish, name, user, source });
    if (user === undefined || (challenge && next === undefined)) throw loginRefused("expired");
    if (next !== undefined && code === "") throw loginRefused("code_required", next);
    if (next?.secret !== undefined) {
      const enabled = await enableSecondFactor(accounts, { user, secret: next.secret, code });
      if (enabled === undefined) throw loginRefused("wrong_code", next);
      const { recoveryCodes } = enabled;
      try {
        return { ...await accounts.loginOf(enabled.user, { address, browser }), recoveryCodes };
      } catch (error) {
        // Only hashes are stored, so this response is the user's one chance to get the codes.
        log.warn("session_not_started", { user: name, error });
        const text = "Cannot start a session, but your second factor is on. Save the recovery " +
          "codes, and log in again";
        throw new SkyringError("unauthorized", text, { data: { recoveryCodes } });
      }
    }
    if (next !== undefined && !await redeemCode(accounts, { user, code, source })) {
      throw loginRefused("wrong_code", next);
    }
    // Wrong passwords can lock an account for unrecognized browsers. A successful login unlocks it.
    await accounts.guesses.clear({ user, factor: "password", source: "unknown" });
    return await accounts.loginOf(user, { address, browser });
  });
}

/**
 * Creates the challenge that follows a correct password: the user must enter a second-factor code,
 * or set up a second factor. Returns undefined if the password alone is enough.
 */
export async function challengeFor(
  accounts: Accounts,
  { user, setupId }: Pick<LoginWish, "setupId"> & { readonly user: NamedUser },
): Promise<Challenge | undefined> {
  const { loginPolicy } = await accounts.current();
  const purpose = user.stored.secondFactor ? "code" : "setup";
  if (purpose === "setup" && !requiresSecondFactor(user.stored, loginPolicy)) return undefined;
  return await createChallenge(user, { ...accounts.options, purpose, setupId });
}

async function checkFirstStep(
  accounts: Accounts,
  { name, password, client, user, source, setupId }: LoginWish & {
    readonly user: NamedUser | undefined;
    readonly source: GuessSource;
  },
): Promise<Challenge | undefined> {
  const attempt = {
    client: source === "device" ? `device of ${name}` : client,
    target: name,
    stored: user?.stored.password,
  };
  const isRight = await accounts.guesses.check(
    { user: user ?? { name }, factor: "password", source },
    () => accounts.passwords.check(password, attempt),
  );
  if (user === undefined || !isRight) throw loginRefused("wrong_password");
  if (isLockedOut(user.stored, await accounts.current())) throw loginRefused("suspended");
  return await challengeFor(accounts, { user, setupId });
}
