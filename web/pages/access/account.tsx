// A user's own page: their folders, their access keys, their logins and their password.

import * as v from "valibot";
import type { KeyRow, LoginRow, UserRow } from "../../../shared/api/people_answers.ts";
import type { Grant } from "../../../shared/access/people/rights.ts";
import {
  failedLoginsText,
  grantsText,
  keysPauseText,
  usedText,
} from "../../../shared/words/people_words.ts";
import { type FrameView, Head, Page, type PageProps } from "../base/frame.tsx";
import { DisplayNameField, NewPassword } from "./invitation.tsx";
import { Section } from "../base/picture.tsx";
import { KeyTable, shownUserKey } from "./key_parts.tsx";
import { LoginTable } from "./logins.tsx";
import { PasswordGate, type TrustView } from "./trust_steps.tsx";
import { NewUserKeyBox, NewUserKeyForm, newUserKeyForm } from "./user_keys.tsx";
import { RevokeKeysField } from "./login_controls.tsx";
import {
  ConfirmationFields,
  confirmationFields,
  secondFactorForms,
  SecondFactorSection,
} from "./second_factor.tsx";
import { trimmed } from "../base/field_shapes.ts";
import { bindForm, Form, FormNotice } from "../base/form.tsx";
import { type FormSpec, resultOf } from "../base/form_spec.ts";

interface AccountView {
  readonly now: number;
  readonly user: UserRow;
  /** Also those of the user's groups. */
  readonly grants: readonly Grant[];
  readonly keys: readonly KeyRow[];
  readonly logins: readonly LoginRow[];
  /** The logins of this browser. */
  readonly ownIds: readonly string[];
  readonly sso: { readonly label: string; readonly passwords: boolean } | undefined;
  readonly trust?: TrustView | undefined;
  /** Suggestions for a new key. */
  readonly folders: readonly string[];
}

/** "Save name". */
export const displayNameForm = {
  action: "/ui/forms/account/name",
  subject: [],
  edits: true,
  fields: { displayName: trimmed },
} as const satisfies FormSpec;

/** "Change password". */
export const passwordForm = {
  action: "/ui/forms/account/password",
  subject: [],
  fields: {
    ...confirmationFields,
    password: v.string(),
    again: v.string(),
    revokeKeys: v.boolean(),
  },
  neverShown: ["old", "code", "password", "again"],
  ignores: ["user"],
} as const satisfies FormSpec;

/** The whole page. */
export function AccountPage({ view, frame }: PageProps<AccountView>) {
  const { user, keys, now } = view;
  const { name, displayName = "" } = user;
  const made = resultOf(frame, newUserKeyForm);
  const form = bindForm(frame, displayNameForm, { shown: { displayName } });
  const isPasswordRefused = [passwordForm, ...Object.values(secondFactorForms)]
    .some(({ action }) => action === frame.forms.refused?.action);
  const reach = user.role === "admin" ? "everything, as an admin" : grantsText(view.grants);
  return (
    <Page view={frame} title="Account" page="account">
      <Head
        title={`You are logged in as ${name}.`}
        says={`Your folder contains ${usedText(user)}. You can access ${reach}.`}
      />
      <FormNotice frame={frame} />
      {made && <NewUserKeyBox made={made} name={name} />}
      <Form {...form.props} look="tools">
        <DisplayNameField label="Display name" {...form.text("displayName")} />
        <button type="submit" class="btn">Save name</button>
      </Form>
      <Section id="keys" title="User keys" small="For sync, the network drive and S3 programs.">
        <KeyTable
          keys={keys.map((key) => shownUserKey(key, name))}
          now={now}
        />
        <NewUserKeyForm frame={frame} folders={view.folders} />
      </Section>
      <Section
        id="logins"
        title="Sessions"
        small={failedLoginsText(user) ?? "A session lasts at most a week."}
      >
        <LoginTable {...view} name={name} />
      </Section>
      {view.sso && (
        <Section id="sso" title="Single sign-on" small={keysPauseText(user, now)}>
          {user.sso
            ? <p>You log in with {view.sso.label}.</p>
            : <a class="btn" href="/ui/account/sso">Link my account at {view.sso.label}</a>}
        </Section>
      )}
      {user.hasPassword && view.sso?.passwords !== false && (
        <PasswordGate trust={view.trust} isChosen={isPasswordRefused}>
          <SecondFactorSection user={user} frame={frame} />
          <Password user={user} frame={frame} />
        </PasswordGate>
      )}
    </Page>
  );
}

function Password({ user, frame }: Pick<AccountView, "user"> & { readonly frame: FrameView }) {
  const form = bindForm(frame, passwordForm, {});
  return (
    <Section
      id="password"
      title="Password"
      small="Changing your password logs out your other browsers."
    >
      <Form {...form.props} look="form form-s" autocomplete="on">
        <ConfirmationFields user={user} label="Current password" form={form} />
        <NewPassword name={user.name} password={form.text("password")} again={form.text("again")} />
        <RevokeKeysField {...form.box("revokeKeys")} />
        <button type="submit" class="btn">Change password</button>
      </Form>
    </Section>
  );
}
