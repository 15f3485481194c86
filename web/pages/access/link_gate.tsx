// What stands between a visitor and a link's content: its password, or why it opens nothing.

import { raw } from "hono/html";
import { InputField } from "../base/fields.tsx";
import { LoneBox, LoneRefusal } from "../base/lone_page.tsx";
import { PasswordGate, type TrustView } from "./trust_steps.tsx";

const askAgain = "Ask the sender for a new link.";
const failures = {
  damaged: [
    "This link is not valid.",
    "Part of it may be missing, or it was replaced. Copy the whole address, or ask for it again.",
  ],
  expired: ["This link has expired.", askAgain],
  ended: ["This link was revoked.", askAgain],
  paused: ["This folder was deleted.", "The link is paused. Ask its sender to resume it."],
  noAccess: ["This link is paused.", "Its sender has no access at the moment. Ask them about it."],
  secretReplaced: ["This link is paused.", "Ask its sender to resume it, or for a new link."],
  deleted: [
    "The shared content was deleted or replaced.",
    "Ask the sender to restore it, or for a new link.",
  ],
  missing: [
    "This item is not in the shared folder.",
    "It may have been renamed or deleted. Go back.",
  ],
  large: [
    "There are too many files for one download.",
    "Go back, and download the folders one by one.",
  ],
  unconfirmed: [
    "The current version cannot be confirmed right now.",
    "Part of the server is offline, so try again later. Its admin can allow the last known " +
    "version with --stale-reads.",
  ],
  later: ["This link cannot be opened right now.", "Try again in a minute."],
} as const;

/** Why a visitor gets nothing. */
export type LinkFailure = keyof typeof failures;

const refusals = {
  wrong: "The password is incorrect.",
  busy: "Too many attempts. Try again in a minute.",
} as const;

/** The page of a link that opens nothing. */
export function LinkFailurePage(
  { fault, script }: {
    readonly fault: LinkFailure;
    readonly script?: string | undefined;
  },
) {
  const [title, advice] = failures[fault];
  return (
    <LoneBox title="Link" heading={title}>
      <p class="soft">{advice}</p>
      {script && <script>{raw(script)}</script>}
    </LoneBox>
  );
}

/** The form for the password. It does not tell what the link opens. */
export function LinkPasswordPage({ refused, trust }: {
  readonly refused: keyof typeof refusals | null;
  readonly trust: TrustView | undefined;
}) {
  return (
    <LoneBox title="Link" heading="This link needs a password.">
      <LoneRefusal text={refused && refusals[refused]} />
      <PasswordGate trust={trust} isChosen={refused !== null}>
        <form method="post">
          <InputField
            label="Password"
            type="password"
            name="password"
            autocomplete="off"
            required
            autofocus
          />
          <button type="submit" class="btn btn-main">Open</button>
        </form>
      </PasswordGate>
    </LoneBox>
  );
}
