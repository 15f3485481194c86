// The part of the page "People" that sets up single sign-on.

import * as v from "valibot";
import type { SsoSetting, SsoView } from "../../../shared/api/sso_answers.ts";
import { ssoCallbackPath } from "../../../shared/access/people/sso.ts";
import { Checkbox, InputField } from "../base/fields.tsx";
import { CopyField, Section } from "../base/picture.tsx";
import { readBy, required, trimmed, wholeNumber } from "../base/field_shapes.ts";
import { bindForm, type BoundForm, buttonForm, Form } from "../base/form.tsx";
import type { FormSpec, Shown } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";

export interface SsoPart extends SsoView {
  /** The address at which this page was opened. */
  readonly origin: string;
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

const groups = readBy((text) => ({
  value: text.split(",").map((one) => one.trim()).filter(Boolean),
}));

/** The settings of single sign-on. */
export const ssoForm = {
  action: "/ui/forms/sso/change",
  subject: [],
  edits: true,
  fields: {
    issuer: required("Enter the provider's address"),
    client: required("Enter the client ID"),
    secret: trimmed,
    url: required("Enter the address of this pool"),
    allowGroups: groups,
    adminGroups: groups,
    everybody: v.boolean(),
    passwords: v.boolean(),
    label: trimmed,
    keyDays: wholeNumber({ min: 0, max: 3_660, empty: 30 }),
    groupsClaim: readBy((text) => ({ value: text || "groups" })),
    scope: trimmed,
  },
  neverShown: ["secret"],
} as const satisfies FormSpec;

/** "Turn off single sign-on". */
export const removeSsoForm = {
  action: "/ui/forms/sso/remove",
  subject: [],
  fields: {},
} as const satisfies FormSpec;

/** What the form shows. */
export function ssoValues({ setting, origin }: SsoPart): Shown<typeof ssoForm> {
  const values = { url: origin, groupsClaim: "groups", keyDays: 30, ...setting };
  const texts = (Object.keys(labels) as TextField[])
    .map((name) => [name, [values[name] ?? ""].flat().join(", ")]);
  return {
    ...Object.fromEntries(texts) as Record<TextField, string>,
    secret: "",
    everybody: setting?.everybody ?? false,
    passwords: setting?.passwords ?? true,
  };
}

/** The section. */
export function SsoSection({ part, frame }: { readonly part: SsoPart; readonly frame: FrameView }) {
  const { setting, redirect, origin } = part;
  const form = bindForm(frame, ssoForm, { shown: ssoValues(part) });
  return (
    <Section
      id="sso"
      title="Single sign-on"
      small={setting
        ? `People log in with ${setting.label}.`
        : "Let people log in with their existing accounts, using OpenID Connect."}
    >
      {setting !== null && (
        <Form {...buttonForm(removeSsoForm, {})} look="tools block-s">
          <a class="btn" href="/ui/sso/test">Test a login</a>
          <button type="submit" class="btn btn-risk">Turn off single sign-on</button>
        </Form>
      )}
      <details open={form.refused !== undefined}>
        <summary>{setting ? "Change settings" : "Set it up"}</summary>
        <div class="share block-s">
          <p>At the provider, create a confidential client with this redirect address:</p>
          <CopyField label="Redirect address" value={redirect ?? origin + ssoCallbackPath} />
        </div>
        <SsoForm form={form} isNew={setting === null} />
      </details>
    </Section>
  );
}

function SsoForm(
  { form, isNew }: { readonly form: BoundForm<typeof ssoForm>; readonly isNew: boolean },
) {
  const field = (name: TextField) => (
    <InputField
      label={labels[name]}
      {...form.text(name)}
      required={["issuer", "client", "url"].includes(name)}
      autocomplete="off"
      autocapitalize="none"
    />
  );
  const mayStayEmpty = !isNew && !form.refused?.omitted.includes("secret");
  const check = (name: "everybody" | "passwords", text: string) => (
    <Checkbox {...form.box(name)}>{text}</Checkbox>
  );
  return (
    <Form {...form.props} look="form form-s block-s">
      {field("issuer")}
      {field("client")}
      <InputField
        label={`Client secret${mayStayEmpty ? "; leave empty to keep the current one" : ""}`}
        type="password"
        autocomplete="off"
        required={isNew}
        {...form.text("secret")}
      />
      {(["url", "allowGroups", "adminGroups"] as const).map(field)}
      {check("everybody", "Allow everyone who has an account at the provider")}
      {check("passwords", "People can also log in with a password")}
      {(["label", "keyDays", "groupsClaim", "scope"] as const).map(field)}
      <button type="submit" class="btn btn-main">Save</button>
    </Form>
  );
}
