// The requests and responses for second factors, password resets and the login policy.

import * as v from "valibot";
import { challengeShape, loginPolicyShape } from "../access/people/login_policy.ts";
import { answer, count, type Shaped, text, texts } from "./fields.ts";

/** The pool's rules for dashboard logins. */
export const loginPolicyAnswer = answer("LoginPolicy", loginPolicyShape);

/** Changes the login policy. Omitted fields are unchanged. */
export const loginPolicyChangeShape = v.partial(v.strictObject(loginPolicyShape.entries));
export type LoginPolicyChange = Shaped<typeof loginPolicyChangeShape>;

/** The request field for the caller's authenticator code or recovery code. */
export const codeField = v.pipe(
  v.optional(text),
  v.description("A code from the app, or a recovery code; required with a second factor"),
);

/** The option to revoke keys together with a change of the password. */
export const revokeKeysField = v.pipe(
  v.optional(v.boolean()),
  v.description("Revokes all of the user's keys, and the links and keys created with them"),
);

/** The password and second-factor code that a user enters again to confirm an account change. */
export const confirmationShape = v.strictObject({ password: text, code: codeField });

/** The secret for a new authenticator app, as text and as an `otpauth:` URI. */
export const factorSetupAnswer = answer("SecondFactorSetup", challengeShape);

/** The request that completes the setup of an authenticator app, with a code from that app. */
export const factorProofShape = v.strictObject({ challenge: text, code: text });

/** New recovery codes. The pool stores only their hashes. */
export const recoveryCodesAnswer = answer("RecoveryCodes", v.object({ recoveryCodes: texts }));

/** The options of a password reset: whether to revoke the user's sessions and keys at once. */
export const passwordResetShape = v.strictObject({
  revokeSessions: v.pipe(
    v.optional(v.boolean()),
    v.description(
      "Revokes the user's sessions and the current password. With `revokeKeys`, it also revokes " +
        "their links and unlinks their single sign-on account",
    ),
  ),
  revokeKeys: revokeKeysField,
});
export type PasswordReset = Shaped<typeof passwordResetShape>;

/** The fields of a link that asks a user to approve a computer. `from` is its IP address. */
export type DeviceRequest = Readonly<Record<"computer" | "from" | "id", string>>;

/** The codes of a computer that waits for approval. */
export const deviceLoginAnswer = answer(
  "DeviceLogin",
  v.object({
    deviceCode: v.pipe(text, v.description("The secret with which the computer polls")),
    userCode: v.pipe(text, v.description("The code that the user enters at `url`")),
    url: v.pipe(text, v.startsWith("/")),
    shortUrl: v.optional(
      v.pipe(text, v.startsWith("/"), v.description("A page that finds the request by its code")),
    ),
    expiresInMs: count,
  }),
);

/** The user's decision about a computer, and the secret of its key after an approval. */
export const deviceStateAnswer = answer(
  "DeviceLoginState",
  v.object({
    state: v.picklist(["pending", "approved", "denied", "expired"]),
    secret: v.optional(text),
  }),
);
export type DeviceLoginState = Shaped<typeof deviceStateAnswer>;
