// The page behind an invitation, at which a user chooses a password.

import {
  displayNameLengthMax,
  passwordLengthMin,
} from "../../../shared/access/people/account_forms.ts";
import { InputField } from "../base/fields.tsx";
import { LoneBox } from "../base/lone_page.tsx";
import { Outcome } from "../base/outcome.tsx";
import { PasswordGate, type TrustView } from "./trust_steps.tsx";

/** The whole document. `name` is null if the invitation does not work. */
export function InvitationPage({ name, displayName, refusal, trust }: {
  /**
   * The data for the instructions on trusting the pool CA. Set only if the page is served over
   * plain HTTP by a server that also has a certificate from that CA.
   */
  readonly trust: TrustView | undefined;
  readonly displayName: string;
  readonly name: string | null;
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
  return (
    <LoneBox title="Invitation" heading={`Welcome, ${name}. Choose a password.`}>
      <Outcome told={null} refusal={refusal} />
      <PasswordGate trust={trust} isChosen={refusal !== null}>
        <p class="soft">You will log in with the name {name} and this password.</p>
        <form method="post">
          <DisplayNameField label="Display name (optional)" value={displayName} />
          <NewPassword name={name} />
          <button type="submit" class="btn btn-main">Save and log in</button>
        </form>
      </PasswordGate>
    </LoneBox>
  );
}

/** The field for the name by which pages show a user. */
export function DisplayNameField(
  { label, value }: { readonly label: string; readonly value: string | undefined },
) {
  return (
    <InputField
      label={label}
      name="displayName"
      value={value}
      maxlength={displayNameLengthMax}
      autocomplete="off"
    />
  );
}

/** The fields of a new password. The hidden name tells password managers whose it is. */
export function NewPassword({ name }: { readonly name: string }) {
  const labels = {
    password: `New password, at least ${passwordLengthMin} characters`,
    again: "Repeat the password",
  };
  return (
    <>
      <input name="user" value={name} autocomplete="username" hidden />
      {Object.entries(labels).map(([field, label]) => (
        <InputField
          label={label}
          type="password"
          name={field}
          autocomplete="new-password"
          minlength={passwordLengthMin}
          required
        />
      ))}
    </>
  );
}
