// The page that asks a user for the code that `skyring connect` shows.

import type { DeviceLoginState, DeviceRequest } from "../../../shared/api/login_answers.ts";
import { Hidden, TextField } from "../base/fields.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { type FormOutcome, Outcome } from "../base/outcome.tsx";
import { TextNotice } from "../base/picture.tsx";

interface ApprovalView extends FormOutcome {
  readonly request: DeviceRequest;
  readonly code: string;
  readonly state: DeviceLoginState["state"];
  /** Undefined for the admin token. */
  readonly user: string | undefined;
}

/** The whole page. */
export function ApprovalPage({ view, frame }: PageProps<ApprovalView>) {
  return (
    <Page view={frame} title="Approve a computer" page="devices" look="order">
      <Head title="Approve a computer" />
      <Outcome {...view} />
      {view.told === null ? <Question {...view} /> : <a href="/ui/computers">Your computers</a>}
    </Page>
  );
}

function Question({ request, code, state, user }: ApprovalView) {
  if (user === undefined) {
    return <p>The admin token has no files to sync. Log in as a user, and open this link again.</p>;
  }
  if (request.id === "") {
    return (
      <form method="post" action="/ui/connect" class="stack">
        <CodeField code="" />
        <div class="tools">
          <button type="submit" class="btn btn-main">Continue</button>
        </div>
      </form>
    );
  }
  if (state === "expired") {
    return <p>This link has expired or is incomplete. Run the command again.</p>;
  }
  if (state !== "pending") return <p>This link has already been used: the request was {state}.</p>;
  return (
    <form method="post" action="/ui/connect" class="stack">
      <p>
        The computer <b>{request.computer}</b> ({request.from}) asks for all permissions of{" "}
        <b>{user}</b>. You can revoke its key under Account.
      </p>
      <TextNotice sign="looking" tone="wanted">
        <b>Never enter a code that someone sent you.</b>{" "}
        They could then read and delete your files. Continue only if you ran the command yourself.
      </TextNotice>
      <Hidden {...request} />
      <CodeField code={code} />
      <div class="tools">
        <button type="submit" class="btn btn-main">Approve</button>
        <button type="submit" class="btn" name="deny" value="1" formnovalidate>Deny</button>
      </div>
    </form>
  );
}

function CodeField({ code }: Pick<ApprovalView, "code">) {
  return (
    <div class="fields">
      <TextField
        label="Code from your terminal"
        name="code"
        value={code}
        placeholder="XXXX-XXXX"
        required
      />
    </div>
  );
}
