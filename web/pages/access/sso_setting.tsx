// The part of the page "People" that sets up single sign-on.

import type { SsoSetting, SsoView } from "../../../shared/api/sso_answers.ts";
import { ssoCallbackPath } from "../../../shared/access/people/sso.ts";
import { Checkbox, InputField } from "../base/fields.tsx";
import { CopyField, Section } from "../base/picture.tsx";

export interface SsoPart extends SsoView {
  /** The address at which this page was opened. */
  readonly origin: string;
  /** What a refused form had; null if none was. */
  readonly typed: URLSearchParams | null;
}

type TextField = Exclude<keyof SsoSetting, "everybody" | "passwords">;

const labels: Readonly<Record<TextField, string>> = {
  issuer: "Issuer, such as https://id.example",
  client: "Client ID",
  url: "Address of this pool",
  allowGroups: "Groups that may log in, separated by commas",
  adminGroups: "Admin groups",
  label: "Name on the login button",
  groupsClaim: "Groups claim",
  scope: "Scopes (optional)",
  keyDays: "Suspend keys after this many days without a login; 0 for never",
};

/** The section. */
export function SsoSection({ part }: { readonly part: SsoPart }) {
  const { setting, redirect, origin, typed } = part;
  return (
    <Section
      id="sso"
      title="Single sign-on"
      small={setting
        ? `People log in with ${setting.label}.`
        : "Let people log in with their existing accounts, using OpenID Connect."}
    >
      {setting !== null && (
        <form method="post" action="/ui/people/sso/remove" class="tools block-s">
          <a class="btn" href="/ui/sso/test">Test a login</a>
          <button type="submit" class="btn btn-risk">Turn off single sign-on</button>
        </form>
      )}
      <details open={typed !== null}>
        <summary>{setting ? "Change settings" : "Set it up"}</summary>
        <div class="share block-s">
          <p>At the provider, create a confidential client with this redirect address:</p>
          <CopyField label="Redirect address" value={redirect ?? origin + ssoCallbackPath} />
        </div>
        <SsoForm part={part} />
      </details>
    </Section>
  );
}

function SsoForm({ part: { setting, origin, typed } }: { readonly part: SsoPart }) {
  const values = { url: origin, groupsClaim: "groups", keyDays: 30, passwords: true, ...setting };
  const field = (name: TextField) => (
    <InputField
      label={labels[name]}
      name={name}
      value={typed?.get(name) ?? [values[name] ?? ""].flat().join(", ")}
      required={["issuer", "client", "url"].includes(name)}
      autocomplete="off"
      autocapitalize="none"
    />
  );
  const check = (name: "everybody" | "passwords", text: string) => (
    <Checkbox name={name} checked={typed?.has(name) ?? values[name] === true}>{text}</Checkbox>
  );
  return (
    <form method="post" action="/ui/people/sso" class="form form-s block-s">
      {field("issuer")}
      {field("client")}
      <label class="field">
        <span>Client secret{setting && "; leave empty to keep the current one"}</span>
        <input class="input" type="password" name="secret" autocomplete="off" required={!setting} />
      </label>
      {(["url", "allowGroups", "adminGroups"] as const).map(field)}
      {check("everybody", "Allow everyone who has an account at the provider")}
      {check("passwords", "People can also log in with a password")}
      {(["label", "keyDays", "groupsClaim", "scope"] as const).map(field)}
      <button type="submit" class="btn btn-main">Save</button>
    </form>
  );
}
