// An admin's controls over logins: the pool's policy, and the resets and suspension of one user.

import type { UserRow } from "../../../shared/api/people_answers.ts";
import {
  idleMinutesRange,
  type LoginPolicy,
  secondFactorRules,
} from "../../../shared/access/people/login_policy.ts";
import { secondFactorRuleWords, secondFactorText } from "../../../shared/words/people_words.ts";
import { Checkbox, InputField, SelectField } from "../base/fields.tsx";
import { Section } from "../base/picture.tsx";
import { Sheet } from "../base/sheet.tsx";

/** The form for the login policy. */
export function LoginPolicySection({ policy }: { readonly policy: LoginPolicy }) {
  return (
    <Section
      id="login-policy"
      title="Login policy"
      small="Users who lack a required second factor are logged out, and set it up at their next login."
    >
      <form method="post" action="/ui/people/login-policy" class="tools">
        <SelectField label="Second factor" name="secondFactor">
          {secondFactorRules.map((rule) => (
            <option value={rule} selected={rule === policy.secondFactor}>
              {secondFactorRuleWords[rule]}
            </option>
          ))}
        </SelectField>
        <InputField
          label="Log out after idle minutes"
          type="number"
          name="idleMinutes"
          value={policy.idleMinutes ?? ""}
          placeholder="No limit"
          {...idleMinutesRange}
        />
        <button type="submit" class="btn">Apply policy</button>
        <a class="btn" href="#logout-all" data-sheet="logout-all">Log out all users…</a>
      </form>
      <Sheet
        id="logout-all"
        action="/ui/people/logout"
        title="Log out all users?"
        says="Everyone must log in again. Keys, links and logins with the admin token keep working."
        given={{ all: "1" }}
        deed="Log out all users"
      />
    </Section>
  );
}

/** The state of a user's second factor, with the buttons that require and reset it. */
export function SecondFactorControls({ user }: { readonly user: UserRow }) {
  const { name, requiresSecondFactor: isSet, secondFactor } = user;
  return (
    <Section id="second-factor" title="Second factor">
      <p>The second factor of {name} is {secondFactorText(user)}.</p>
      <form method="post" action="/ui/person/second-factor" class="acts block-s">
        <input type="hidden" name="name" value={name} />
        {(isSet || !secondFactor?.isRequired) && (
          <button type="submit" class="btn" name="required" value={isSet ? "no" : "yes"}>
            {isSet ? "Stop requiring it" : "Require it"}
          </button>
        )}
        {secondFactor?.isEnabled && (
          <a class="btn" href="#reset-factor" data-sheet="reset-factor">Reset…</a>
        )}
      </form>
      <Sheet
        id="reset-factor"
        action="/ui/person/second-factor/reset"
        title={`Reset the second factor of ${name}?`}
        says={`Make sure that the request really comes from ${name}. Their app, recovery codes and sessions stop working, and anyone with the password can log in.`}
        given={{ name }}
        deed="Reset second factor"
        risky
      />
    </Section>
  );
}

/** The dialogs behind "Reset password…" and "Suspend…". */
export function AccountSheets({ user: { name, role } }: { readonly user: UserRow }) {
  const others = role === "admin" ? ", including the keys that they created for others," : "";
  return (
    <>
      <Sheet
        id="reset"
        action="/ui/person/invite"
        title={`Reset the password of ${name}?`}
        says={`You get a link at which ${name} chooses a new one. If someone else may know the old password, select both options.`}
        given={{ name }}
        deed="Create link"
      >
        <div class="form">
          <Checkbox name="revokeSessions" checked>
            Revoke the old password and all sessions now
          </Checkbox>
          <RevokeKeysField />
        </div>
      </Sheet>
      <Sheet
        id="suspend"
        action="/ui/person/suspend"
        title={`Suspend ${name}?`}
        says={`Their login, links and keys${others} stop working until you reinstate them. Their files and shared folders stay as they are.`}
        given={{ name }}
        deed={`Suspend ${name}`}
        risky
      />
    </>
  );
}

/** The option to revoke a user's keys when their password changes. */
export function RevokeKeysField() {
  return (
    <Checkbox name="revokeKeys">
      Revoke all keys; devices must be connected again
    </Checkbox>
  );
}
