// The pages for two-factor login: the code prompt, the setup, the recovery codes, and a section of
// the Account page. The first three can appear before the user is logged in, so they load no
// separate stylesheets or scripts.

import * as v from "valibot";
import { raw } from "hono/html";
import type { UserRow } from "../../../shared/api/people_answers.ts";
import type { Challenge } from "../../../shared/access/people/login_policy.ts";
import { secondFactorText } from "../../../shared/words/people_words.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { qrCode } from "../../charts/qr_code.ts";
import { Hidden, InputField } from "../base/fields.tsx";
import { LoneBox, LoneRefusal } from "../base/lone_page.tsx";
import { Section } from "../base/picture.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { bindForm, type BoundField } from "../base/form.tsx";
import { type FormSpec, resultType } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";

/** The fields of ConfirmationFields. */
export const confirmationFields = { old: v.string(), code: v.string() } as const;

const confirmed = { subject: [], fields: confirmationFields, neverShown: ["old", "code"] } as const;

/** The dialogs of the Account page, by their IDs. */
export const secondFactorForms = {
  setup: {
    ...confirmed,
    action: "/ui/forms/second-factor/setup",
    result: resultType<Challenge>(),
  },
  codes: {
    ...confirmed,
    action: "/ui/forms/second-factor/codes",
    result: resultType<readonly string[]>(),
  },
  disable: { ...confirmed, action: "/ui/forms/second-factor/disable" },
} as const satisfies Record<string, FormSpec>;

/**
 * The page that asks for a second factor code. During setup, the page also shows how to add the new
 * secret to an authenticator app.
 */
export function ChallengePage({ challenge, secret, uri, next, refusal, once }: Challenge & {
  /** Names this rendering, so that a double click is recognized. */
  readonly once: string;
  readonly next: string;
  readonly refusal: string | null;
}) {
  const heading = uri ? "Set up your second factor." : "Enter your code.";
  return (
    <LoneBox title="Second factor" heading={heading}>
      <LoneRefusal text={refusal} />
      {uri && (
        <>
          <p>
            Scan this with an authenticator app, such as Aegis, Google Authenticator or your
            password manager. Each login will then need a code from that app.
          </p>
          {raw(qrCode(uri, "setup key"))}
          <p class="caption">
            If the app is on this device, <a href={uri}>open it</a> or enter this key:
          </p>
          <code>{secret?.replace(/.{4}(?!$)/g, "$& ")}</code>
        </>
      )}
      <form method="post" action="/login">
        <Hidden challenge={challenge} next={next} _once={once} />
        <CodeField label="6-digit code from your authenticator app" autofocus={!uri} />
        <div class="acts">
          <button type="submit" class="btn btn-main">{uri ? "Turn on" : "Log in"}</button>
          <a class="btn" href={next}>Cancel</a>
        </div>
      </form>
      {!uri && (
        <p class="caption">
          Lost your phone? Enter a recovery code instead, or ask an admin to reset your second
          factor.
        </p>
      )}
    </LoneBox>
  );
}

/** Shows new recovery codes. */
export function RecoveryCodesPage({ codes, next, refusal = null }: {
  readonly refusal?: string | null;
  readonly codes: readonly string[];
  readonly next: string;
}) {
  const text = `${codes.join("\n")}\n`;
  return (
    <LoneBox title="Recovery codes" heading="Save your recovery codes.">
      <LoneRefusal text={refusal} />
      <p>
        Your second factor is on. If you lose your phone, each of these codes replaces it for one
        login. Keep them somewhere else: this page shows them for ten minutes.
      </p>
      <pre><code>{text}</code></pre>
      <div class="acts">
        <a
          class="btn"
          href={`data:text/plain,${urlComponent(text)}`}
          download="skyring-recovery-codes.txt"
        >
          Download
        </a>
        <a class="btn btn-main" href={next}>I have saved them</a>
      </div>
    </LoneBox>
  );
}

/** Shown to a logged-in user who submits a setup that is finished or has expired. */
export function SetupEndedPage() {
  return (
    <LoneBox title="Second factor" heading="This setup is finished or has expired.">
      <p>
        You are still logged in, and your Account page shows whether your second factor is on.
        Recovery codes are shown only for ten minutes. If you did not save them, choose "New
        recovery codes" there.
      </p>
      <a class="btn btn-main" href="/ui/account#second-factor">Open Account</a>
    </LoneBox>
  );
}

/** The state of the user's own second factor, with a dialog for each possible change. */
export function SecondFactorSection(
  { user, frame }: { readonly user: UserRow; readonly frame: FrameView },
) {
  const { isEnabled, isRequired } = user.secondFactor ?? {};
  const logsOut = "This logs out your other browsers. Your keys keep working.";
  const changes = ([
    { id: "setup", label: isEnabled ? "Move to another app" : "Set up an app", says: logsOut },
    { id: "codes", label: "New recovery codes", says: "The old codes stop working." },
    { id: "disable", label: "Turn off", says: logsOut },
  ] as const).filter(({ id }) => id === "setup" || isEnabled && (id === "codes" || !isRequired));
  return (
    <Section
      id="second-factor"
      title="Second factor"
      small="A code from your phone protects your account if someone learns your password."
    >
      <p>Your second factor is {secondFactorText(user)}.</p>
      <div class="acts block-s">
        {changes.map(({ id, label }) => (
          <a class="btn" href={`#${id}`} data-sheet={id}>{label}…</a>
        ))}
      </div>
      {changes.map(({ id, label, says }) => {
        const form = bindForm(frame, secondFactorForms[id], {});
        return (
          <FormSheet
            id={id}
            form={form.props}
            title={label}
            says={says}
            deed="Continue"
          >
            <div class="form">
              <ConfirmationFields user={user} label="Your password" form={form} />
            </div>
          </FormSheet>
        );
      })}
    </Section>
  );
}

/** Asks for the current password and, if the user has a second factor, for a code. */
export function ConfirmationFields(
  { user, label, form }: {
    readonly user: UserRow;
    readonly label: string;
    readonly form: { text(name: keyof typeof confirmationFields): BoundField };
  },
) {
  return (
    <>
      <InputField
        label={label}
        type="password"
        {...form.text("old")}
        autocomplete="current-password"
        required
      />
      {user.secondFactor?.isEnabled && (
        <CodeField label="Code from your app, or a recovery code" {...form.text("code")} />
      )}
    </>
  );
}

function CodeField(
  field: Parameters<typeof InputField>[0],
) {
  return (
    <InputField
      name="code"
      autocomplete="one-time-code"
      autocapitalize="none"
      spellcheck={false}
      required
      {...field}
    />
  );
}
