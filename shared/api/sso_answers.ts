// The requests and answers about the login by OpenID Connect.

import * as v from "valibot";
import { answer, type Shaped, text, texts, whole } from "./fields.ts";

const fields = {
  issuer: text,
  client: text,
  url: v.pipe(text, v.description("The address at which people reach the pool")),
  label: v.pipe(text, v.description("The provider's name on the login button")),
  allowGroups: texts,
  adminGroups: texts,
  everybody: v.pipe(v.boolean(), v.description("Allows everyone with an account at the provider")),
  groupsClaim: text,
  scope: v.pipe(
    text,
    v.description(
      "The scopes to request; if empty, they are chosen from those that the provider offers",
    ),
  ),
  passwords: v.pipe(v.boolean(), v.description("Whether people can still log in with passwords")),
  keyDays: v.pipe(
    whole(0, 3_660),
    v.description("Days without a login until a user's keys are suspended; 0 means never"),
  ),
};

/** The setting without its secret. */
export const ssoSettingShape = v.object(fields);
export type SsoSetting = Shaped<typeof ssoSettingShape>;

/** The setting, if there is one. */
export const ssoAnswer = answer(
  "Sso",
  v.object({
    setting: v.nullable(ssoSettingShape),
    redirect: v.pipe(
      v.nullable(text),
      v.description("The redirect URI to register with the provider"),
    ),
  }),
);
export type SsoView = Shaped<typeof ssoAnswer>;

/** A change of the setting. What it leaves out stays, unless it names another issuer. */
export const ssoChangeShape = v.partial(v.strictObject({ ...fields, secret: text }));
export type SsoChange = Shaped<typeof ssoChangeShape>;

/** Links a user to a person at the provider. */
export const ssoLinkShape = v.strictObject({
  subject: v.pipe(text, v.minLength(1), v.maxLength(255)),
});
