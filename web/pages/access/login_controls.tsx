// An admin's controls over logins: the pool's policy, and the resets and suspension of one user.

import * as v from "valibot";
import type { UserRow } from "../../../shared/api/people_answers.ts";
import {
  idleMinutesRange,
  type LoginPolicy,
  secondFactorRules,
} from "../../../shared/access/people/login_policy.ts";
import { secondFactorRuleWords, secondFactorText } from "../../../shared/words/people_words.ts";
import { Checkbox, InputField, SelectField } from "../base/fields.tsx";
import { Section } from "../base/picture.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { wholeNumber } from "../base/field_shapes.ts";
import { ActionButton, bindForm, buttonForm, Form } from "../base/form.tsx";
import type { FormSpec, Shown } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";
import { invitationForm } from "./people_forms.ts";
import { type PermanentLink, remainingText } from "./permanent_links.tsx";

/** "Login policy". */
export const loginPolicyForm = {
  action: "/ui/forms/logins/policy",
  subject: [],
  edits: true,
  fields: {
    secondFactor: v.picklist(secondFactorRules),
    idleMinutes: wholeNumber({ ...idleMinutesRange, empty: null }),
  },
} as const satisfies FormSpec;

/** "Log out all users". */
export const logOutAllForm = {
  action: "/ui/forms/logins/end-everyone",
  subject: [],
  fields: {},
} as const satisfies FormSpec;

/** "Suspend". */
export const suspendForm = {
  action: "/ui/forms/users/suspend",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** "Reinstate". */
export const reinstateForm = {
  action: "/ui/forms/users/reinstate",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** Requires a second factor of one user, if `required` is "yes". */
export const requireFactorForm = {
  action: "/ui/forms/users/require-factor",
  subject: ["name", "required"],
  fields: {},
} as const satisfies FormSpec;

/** "Reset second factor". */
export const resetFactorForm = {
  action: "/ui/forms/users/reset-factor",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** What "Login policy" shows. */
export function loginPolicyValues(policy: LoginPolicy): Shown<typeof loginPolicyForm> {
  return { secondFactor: policy.secondFactor, idleMinutes: String(policy.idleMinutes ?? "") };
}

/** The form for the login policy. */
export function LoginPolicySection(
  { policy, frame }: { readonly policy: LoginPolicy; readonly frame: FrameView },
) {
  const form = bindForm(frame, loginPolicyForm, { shown: loginPolicyValues(policy) });
  return (
    <Section
      id="login-policy"
      title="Login policy"
      small="Users who lack a required second factor are logged out, and set it up at their next login."
    >
      <Form {...form.props} look="tools">
        <SelectField
          label="Second factor"
          {...form.text("secondFactor")}
          options={secondFactorRules.map((rule) => [rule, secondFactorRuleWords[rule]])}
        />
        <InputField
          label="Log out after idle minutes"
          type="number"
          {...form.text("idleMinutes")}
          placeholder="No limit"
          {...idleMinutesRange}
        />
        <button type="submit" class="btn">Apply policy</button>
        <a class="btn" href="#logout-all" data-sheet="logout-all">Log out all users…</a>
      </Form>
      <FormSheet
        id="logout-all"
        form={buttonForm(logOutAllForm, {})}
        title="Log out all users?"
        says="Everyone must log in again. Keys, links and logins with the admin token keep working."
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
      <div class="acts block-s">
        {(isSet || !secondFactor?.isRequired) && (
          <ActionButton spec={requireFactorForm} given={{ name, required: isSet ? "no" : "yes" }}>
            {isSet ? "Stop requiring it" : "Require it"}
          </ActionButton>
        )}
        {secondFactor?.isEnabled && (
          <a class="btn" href="#reset-factor" data-sheet="reset-factor">Reset…</a>
        )}
      </div>
      <FormSheet
        id="reset-factor"
        form={buttonForm(resetFactorForm, { name })}
        title={`Reset the second factor of ${name}?`}
        says={`Make sure that the request really comes from ${name}. Their app, recovery codes and sessions stop working, and anyone with the password can log in.`}
        deed="Reset second factor"
        risky
      />
    </Section>
  );
}

/** The dialogs behind "Reset password…" and "Suspend…". */
export function AccountSheets(
  { user: { name, role }, frame, published }: {
    readonly user: UserRow;
    readonly frame: FrameView;
    readonly published: readonly PermanentLink[];
  },
) {
  const reset = bindForm(frame, invitationForm, {
    subject: { name },
    shown: { revokeSessions: true },
  });
  const others = role === "admin" ? ", including the keys that they created for others," : "";
  return (
    <>
      <FormSheet
        id="reset"
        form={reset.props}
        title={`Reset the password of ${name}?`}
        says={`You get a link at which ${name} chooses a new one. If someone else may know the old password, select both options. That also revokes their links and unlinks their single sign-on account.`}
        deed="Create link"
      >
        <div class="form">
          <Checkbox {...reset.box("revokeSessions")}>
            Revoke the old password and all sessions now
          </Checkbox>
          <RevokeKeysField {...reset.box("revokeKeys")} />
        </div>
      </FormSheet>
      <FormSheet
        id="suspend"
        form={buttonForm(suspendForm, { name })}
        title={`Suspend ${name}?`}
        says={`Their login, links and keys${others} stop working until you reinstate them. ` +
          `Their files and shared folders stay as they are.${remainingText(published)}`}
        deed={`Suspend ${name}`}
        risky
      />
    </>
  );
}

/** The option to revoke a user's keys when their password changes. */
export function RevokeKeysField(box: { readonly checked?: boolean }) {
  return (
    <Checkbox name="revokeKeys" {...box}>
      Revoke all keys; devices must be connected again
    </Checkbox>
  );
}
