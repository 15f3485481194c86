// Helpers for the forms that set a password or a second factor, which revokes the user's sessions.

import type { Challenge } from "../../../../shared/access/people/login_policy.ts";
import { isRefusal, type SkyringError } from "../../../../shared/base/errors.ts";
import { browserText } from "../../../../shared/words/people_words.ts";
import type { Login } from "../../../engine/access/people/accounts.ts";
import type { NamedUser } from "../../../engine/access/people/directory.ts";
import { challengeFor } from "../../../engine/access/people/password_login.ts";
import { addressOf } from "../../app/gateway_word.ts";
import type { Services } from "../../app/services.ts";
import { fieldError } from "../base/form_values.ts";
import type { FormContext } from "../base/serve_form.ts";

/** A new session, the second step that it still needs, or why there is neither. */
export type NewSession =
  | { readonly login: Login }
  | { readonly challenge: Challenge }
  | { readonly failure: Pick<SkyringError, "code" | "message"> };

/** Starts a user's next session. Their change is already stored, so a refusal is not thrown. */
export async function startSession(
  { accounts, config }: Services,
  { user, hasEnteredCode, request, connection }: Pick<FormContext, "request" | "connection"> & {
    readonly user: NamedUser;
    readonly hasEnteredCode: boolean;
  },
): Promise<NewSession> {
  try {
    const challenge = hasEnteredCode ? undefined : await challengeFor(accounts, { user });
    if (challenge !== undefined) return { challenge };
    const address = addressOf(request, { config, connection });
    const browser = browserText(request.headers.get("user-agent") ?? "");
    return { login: await accounts.loginOf(user, { address, browser }) };
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return { failure: { code: error.code, message: error.message } };
  }
}

/** A new password that was typed twice. @throws {SkyringError} bad_setting */
export function repeatedPassword(
  { password, again }: Record<"password" | "again", string>,
): string {
  if (password === again) return password;
  throw fieldError("again", "Cannot save the password: the two entries differ");
}
