// The pages at which a browser comes back from the provider of single sign-on.

import type { Admission, Claims, Verdict } from "../../../shared/access/people/sso.ts";
import { LoneBox } from "../base/lone_page.tsx";
import { Refusal, TextNotice } from "../base/picture.tsx";
import { cliCommand } from "../base/words.ts";

/** After a login. It goes on by itself. */
export function SsoOnward({ name, next }: Readonly<Record<"name" | "next", string>>) {
  return (
    <LoneBox title="Logged in" heading={`Welcome, ${name}.`} goesTo={next}>
      <a class="btn btn-main" href={next}>Continue</a>
    </LoneBox>
  );
}

/** After a login that has failed. */
export function SsoFailure({ reason }: { readonly reason: string }) {
  return (
    <LoneBox title="Log in" heading="Login failed.">
      <div class="outcome" role="alert">
        <Refusal text={reason} />
      </div>
      <a class="btn btn-main" href="/login">Try again</a>
      <p class="caption">If it fails again, show this page to an admin.</p>
    </LoneBox>
  );
}

interface TestView {
  readonly subject: string;
  readonly idToken: Claims;
  readonly userInfo: Claims;
  readonly setting: Admission;
  readonly verdict: Verdict;
  /** The user who is linked to this person, and the name that a new one would try first. */
  readonly user: string | undefined;
  readonly newName: string | undefined;
  /** The groups of this pool that they would be in. */
  readonly poolGroups: readonly string[];
}

/** What an admin's test has brought back, and what a login would do with it. */
export function SsoTest({ view }: { readonly view: TestView }) {
  const { subject, idToken, userInfo, verdict: { isAdmitted, role, groups }, user, newName } = view;
  const who = user === undefined
    ? `a new user, named ${newName} if that name is available`
    : `the user ${user}`;
  const told = `They would log in as ${who}. Role: ${role ?? (user ? "unchanged" : "member")}. ` +
    `Groups of this pool: ${view.poolGroups.join(", ") || "none"}.`;
  return (
    <LoneBox
      title="Test of single sign-on"
      heading={isAdmitted ? "The test passed." : "This person would be refused."}
    >
      <div class="outcome" role={isAdmitted ? "status" : "alert"}>
        {isAdmitted
          ? <TextNotice sign="seeding">{told}</TextNotice>
          : <Refusal text={whyRefused(view)} />}
      </div>
      <p class="said">
        Subject: <code>{subject}</code>
      </p>
      <p class="said">Groups at the provider: {groups.join(", ") || "none"}</p>
      {groups.length > 0 && (
        <p class="said">
          To give one of them a group in this pool, run a command such as{" "}
          <code>{cliCommand("group add", groups.slice(0, 1))}</code>.
        </p>
      )}
      {Object.entries({ "ID token": idToken, UserInfo: userInfo }).map(([source, claims]) => (
        <details>
          <summary>Claims of the {source}</summary>
          {Object.entries(claims).map(([name, value]) => (
            <p class="said">
              <code>{name}: {JSON.stringify(value)}</code>
            </p>
          ))}
        </details>
      ))}
      <a class="btn" href="/ui/people">Back to People</a>
      <p class="caption">The test did not log anyone in or create a user.</p>
    </LoneBox>
  );
}

function whyRefused({ setting, verdict: { groups } }: TestView): string {
  const admitted = [...setting.allowGroups, ...setting.adminGroups].join(", ");
  return groups.length > 0
    ? `None of their groups may log in. Allowed groups: ${admitted}.`
    : `The provider sent no groups in the claim "${setting.groupsClaim}". Configure it to add ` +
      "that claim, or request a scope that includes it.";
}
