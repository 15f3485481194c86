// A user's own page: their folders, their access keys, their logins and their password.

import type { KeyRow, LoginRow, UserRow } from "../../../shared/api/people_answers.ts";
import type { Grant } from "../../../shared/access/people/rights.ts";
import {
  failedLoginsText,
  grantsText,
  keysPauseText,
  usedText,
} from "../../../shared/words/people_words.ts";
import { InputField, SelectField } from "../base/fields.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { DisplayNameField, NewPassword } from "./invitation.tsx";
import { type FormOutcome, Outcome } from "../base/outcome.tsx";
import { Section } from "../base/picture.tsx";
import { KeyFields, KeyLevels, KeyTable, shownUserKey } from "./key_parts.tsx";
import { LoginTable } from "./logins.tsx";
import { PasswordGate, type TrustView } from "./trust_steps.tsx";
import { type NewUserKey, NewUserKeyBox } from "./user_keys.tsx";
import { RevokeKeysField } from "./login_controls.tsx";
import { ConfirmationFields, SecondFactorSection } from "./second_factor.tsx";

interface AccountView extends FormOutcome {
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
  readonly made: NewUserKey | null;
}

/** The whole page. */
export function AccountPage({ view, frame }: PageProps<AccountView>) {
  const { user, keys, made, now } = view;
  const { name } = user;
  const reach = user.role === "admin" ? "everything, as an admin" : grantsText(view.grants);
  return (
    <Page view={frame} title="Account" page="account">
      <Head
        title={`You are logged in as ${name}.`}
        says={`Your folder contains ${usedText(user)}. You can access ${reach}.`}
      />
      <Outcome {...view} />
      {made !== null && <NewUserKeyBox made={made} name={name} />}
      <form method="post" action="/ui/account/name" class="tools">
        <DisplayNameField label="Display name" value={user.displayName} />
        <button type="submit" class="btn">Save name</button>
      </form>
      <Section id="keys" title="User keys" small="For sync, the network drive and S3 programs.">
        <KeyTable
          keys={keys.map((key) => shownUserKey(key, name))}
          now={now}
          action="/ui/account/revoke"
        />
        <NewKey />
      </Section>
      <Section
        id="logins"
        title="Sessions"
        small={failedLoginsText(user) ?? "A session lasts at most a week."}
      >
        <LoginTable {...view} name={name} action="/ui/account/logout" />
      </Section>
      {view.sso && (
        <Section id="sso" title="Single sign-on" small={keysPauseText(user, now)}>
          {user.sso
            ? <p>You log in with {view.sso.label}.</p>
            : <a class="btn" href="/ui/account/sso">Link my account at {view.sso.label}</a>}
        </Section>
      )}
      {user.hasPassword && view.sso?.passwords !== false && (
        <PasswordGate trust={view.trust}>
          <SecondFactorSection user={user} />
          <Password user={user} />
        </PasswordGate>
      )}
    </Page>
  );
}

function Password({ user }: Pick<AccountView, "user">) {
  return (
    <Section
      id="password"
      title="Password"
      small="Changing your password logs out your other browsers."
    >
      <form method="post" action="/ui/account/password" class="form form-s">
        <ConfirmationFields user={user} label="Current password" />
        <NewPassword name={user.name} />
        <RevokeKeysField />
        <button type="submit" class="btn">Change password</button>
      </form>
    </Section>
  );
}

function NewKey() {
  return (
    <form method="post" action="/ui/account/key" class="tools block-s">
      <InputField
        label="Label, such as Laptop"
        name="label"
        required
        maxlength={64}
        autocomplete="off"
      />
      <InputField
        label="Limit to folder"
        name="folder"
        placeholder="All your folders"
        autocapitalize="none"
      />
      <SelectField label="Permission" name="access">
        <KeyLevels />
      </SelectField>
      <KeyFields />
    </form>
  );
}
