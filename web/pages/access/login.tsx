// The page that asks who is there. A stranger learns nothing about the pool from it. It contains
// the style sheet, because /static does not answer without a token.

import { loginScriptPath } from "../../../shared/access/people/session_rules.ts";
import { ssoPath } from "../../../shared/access/people/sso.ts";
import { Hidden, InputField } from "../base/fields.tsx";
import { LoneBox } from "../base/lone_page.tsx";
import { Command, Notice } from "../base/picture.tsx";
import { PasswordGate, type TrustView } from "./trust_steps.tsx";

/** Why the login form is shown again. */
export type LoginRefusal = keyof typeof refusals;

/**
 * The whole document. `onward` is an address on this node that another site linked to, and `next`
 * the one that the visitor gets after the login.
 */
export function LoginPage(
  { refused, onward, next, name = "", once, hasUsers = false, sso, trust }: {
    /** The name in a refused form. */
    readonly name?: string | undefined;
    /** Names this rendering, so that a double click is recognized. */
    readonly once: string;
    readonly trust: TrustView | undefined;
    readonly sso?: { readonly label: string; readonly passwords: boolean } | undefined;
    readonly hasUsers?: boolean;
    readonly refused: LoginRefusal | null;
    readonly onward: string | null;
    readonly next: string;
  },
) {
  const script = <script src={loginScriptPath} defer></script>;
  if (onward !== null) {
    return (
      <LoneBox title="Open this page" heading="Open this page?">
        <p>
          You are logged in. This address was opened from outside the dashboard, so please confirm.
        </p>
        <a class="btn btn-main" href={onward} autofocus>Continue</a>
        {script}
      </LoneBox>
    );
  }
  const hasPeople = hasUsers || sso !== undefined;
  return (
    <LoneBox
      title="Log in"
      heading={hasPeople ? "Log in." : "Log in with the pool's token."}
    >
      {refused !== null && (
        <Notice sign="dead" tone="risk">
          <p role="alert">
            <b>{refusals[refused][0]}</b> {refusals[refused][1]}
          </p>
        </Notice>
      )}
      <PasswordGate trust={trust} isChosen={refused === "password" || refused === "token"}>
        {/* A link, because the page's policy lets no form lead to another site. */}
        {sso && (
          <a
            class="btn btn-main"
            href={next === "/" ? ssoPath : `${ssoPath}?${new URLSearchParams({ next })}`}
          >
            Log in with {sso.label}
          </a>
        )}
        {hasUsers && !sso && <PasswordForm next={next} name={name} once={once} />}
        {hasUsers && sso?.passwords && (
          <details open={refused !== null && !["token", "address", "logout"].includes(refused)}>
            <summary>Log in with a password</summary>
            <PasswordForm next={next} name={name} once={once} />
          </details>
        )}
        {hasPeople
          ? (
            <details open={refused === "token"}>
              <summary>Log in with the admin token</summary>
              <TokenForm next={next} hasFocus={refused === "token"} />
            </details>
          )
          : <TokenForm next={next} hasFocus />}
      </PasswordGate>
      {script}
    </LoneBox>
  );
}

function PasswordForm({ next, name, once }: Readonly<Record<"next" | "name" | "once", string>>) {
  return (
    <form method="post" action="/login">
      {next !== "/" && <input type="hidden" name="next" value={next} />}
      <Hidden _once={once} />
      <InputField
        label="Name"
        name="name"
        value={name}
        autocomplete="username"
        autocapitalize="none"
        required
        autofocus={name === ""}
      />
      <InputField
        label="Password"
        type="password"
        name="password"
        autocomplete="current-password"
        required
        autofocus={name !== ""}
      />
      <button type="submit" class="btn btn-main">Log in</button>
      <p class="caption">
        Forgot your password? Ask an admin of this pool for a reset link. If you are the admin, log
        in with the admin token and open People.
      </p>
    </form>
  );
}

function TokenForm({ next, hasFocus }: { readonly next: string; readonly hasFocus: boolean }) {
  return (
    <>
      <form method="post" action="/login">
        {next !== "/" && <input type="hidden" name="next" value={next} />}
        <InputField
          label="Admin token"
          type="password"
          name="token"
          autocomplete="current-password"
          required
          autofocus={hasFocus}
        />
        <button type="submit" class="btn btn-main">Log in</button>
      </form>
      <p class="caption">
        It is in the file <code>token</code>{" "}
        of a node's data folder. On that node's machine, this command prints a one-time login URL:
      </p>
      <Command text="deno task cli dashboard" />
    </>
  );
}

const refusals = {
  token: ["This token is wrong.", "It may contain an extra space, or belong to another pool."],
  password: ["The name or the password is wrong.", "Check both, and try again."],
  tries: ["Too many failed login attempts.", "Try again in a minute."],
  locked: [
    "This account has had too many failed login attempts.",
    "Use a browser in which you have logged in before, or try again in 15 minutes. If that fails, " +
    "ask an admin to reset your password.",
  ],
  suspended: [
    "This account is suspended.",
    "An admin can reinstate it. If it uses single sign-on, try that login.",
  ],
  expired: ["This login has expired.", "Enter your password again."],
  unavailable: [
    "The pool cannot check this login right now.",
    "It is starting, or too few of its nodes are online. Try again later, or use the admin token.",
  ],
  logout: [
    "Only this browser is logged out.",
    "The pool is read-only right now, so a copy of your session cookie would still work. To " +
    "invalidate it, change the password or token.",
  ],
  address: [
    "This address is no longer valid.",
    "A login address works once, within an hour, and only while the node that created it is online.",
  ],
};
