// The page behind an invitation, at which a user chooses a password.

import {
  displayNameLengthMax,
  passwordLengthMin,
} from "../../../shared/access/people/account_forms.ts";
import { Hidden, InputField } from "../base/fields.tsx";
import { LoneBox, LoneRefusal } from "../base/lone_page.tsx";
import { PasswordGate, type TrustView } from "./trust_steps.tsx";
import type { BoundField } from "../base/form.tsx";

/** The whole document. `name` is null if the invitation does not work. */
export function InvitationPage({ name, isSuspended, displayName, refusal, trust, once }: {
  /** Names this rendering, so that a repeat of its form is recognized. */
  readonly once: string;
  /**
   * The data for the instructions on trusting the pool CA. Set only if the page is served over
   * plain HTTP by a server that also has a certificate from that CA.
   */
  readonly trust: TrustView | undefined;
  readonly displayName: string;
  readonly name: string | null;
  readonly isSuspended?: boolean;
  readonly refusal: string | null;
}) {
  if (name === null) {
    return (
      <LoneBox
        title="Invitation"
        heading="This invitation has already been used or has expired."
      >
        <p class="soft">
          If you have chosen your password,{" "}
          <a href="/login">log in</a>. Otherwise ask for a new one.
        </p>
      </LoneBox>
    );
  }
  if (isSuspended) {
    return (
      <LoneBox title="Invitation" heading="Cannot use this link: the account is suspended.">
        <p class="soft">Ask an admin to reactivate {name}. Then open this link again.</p>
      </LoneBox>
    );
  }
  return (
    <LoneBox title="Invitation" heading={`Welcome, ${name}. Choose a password.`}>
      <LoneRefusal text={refusal} />
      <PasswordGate trust={trust} isChosen={refusal !== null}>
        <p class="soft">You will log in with the name {name} and this password.</p>
        <form method="post">
          <Hidden _once={once} />
          <DisplayNameField
            label="Display name (optional)"
            name="displayName"
            value={displayName}
          />
          <NewPassword
            name={name}
            password={{ name: "password", value: "" }}
            again={{ name: "again", value: "" }}
          />
          <button type="submit" class="btn btn-main">Save and log in</button>
        </form>
      </PasswordGate>
    </LoneBox>
  );
}

/** The field for the name by which pages show a user. */
export function DisplayNameField(field: { readonly label: string } & BoundField) {
  return <InputField {...field} maxlength={displayNameLengthMax} autocomplete="off" />;
}

/** The fields of a new password. The hidden name tells password managers whose it is. */
export function NewPassword(
  { name, ...fields }:
    & { readonly name: string }
    & Readonly<Record<"password" | "again", BoundField>>,
) {
  const labels = {
    password: `New password, at least ${passwordLengthMin} characters`,
    again: "Repeat the password",
  };
  return (
    <>
      <input name="user" value={name} autocomplete="username" hidden />
      {(["password", "again"] as const).map((field) => (
        <InputField
          label={labels[field]}
          type="password"
          {...fields[field]}
          autocomplete="new-password"
          minlength={passwordLengthMin}
          required
        />
      ))}
    </>
  );
}
