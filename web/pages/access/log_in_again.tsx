// The page for a user whose account change was saved, but whose new session could not be started.

import { LoneBox } from "../base/lone_page.tsx";

/** Renders the page that asks a user to log in again. `reason` says why the login failed. */
export function LogInAgainPage({ reason }: { readonly reason?: string }) {
  return (
    <LoneBox title="Saved" heading="Your change was saved, but you are not logged in.">
      {reason && <p class="soft">{reason}.</p>}
      <p>
        <a href="/login">Log in</a>
      </p>
    </LoneBox>
  );
}
