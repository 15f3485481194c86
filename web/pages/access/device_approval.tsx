// The page that asks a user for the code that `skyring connect` shows.

import * as v from "valibot";
import type { DeviceLoginState, DeviceRequest } from "../../../shared/api/login_answers.ts";
import { TextField } from "../base/fields.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { TextNotice } from "../base/picture.tsx";
import { required } from "../base/field_shapes.ts";
import { bindForm, type BoundField, Form, FormNotice } from "../base/form.tsx";
import { type FormSpec, resultOf, resultType } from "../base/form_spec.ts";

interface ApprovalView {
  readonly request: DeviceRequest;
  readonly state: DeviceLoginState["state"];
  /** Undefined for the admin token. */
  readonly user: string | undefined;
}

const code = v.pipe(required("Enter the code"), v.transform((text) => text.slice(0, 32)));

/** Finds a request by its code. It passes the code on, so that the user types it only once. */
export const findDeviceForm = {
  action: "/ui/forms/connect/find",
  subject: [],
  fields: { code },
  result: resultType<string>(),
} as const satisfies FormSpec;

/** "Approve". */
export const approveDeviceForm = {
  action: "/ui/forms/connect/approve",
  subject: ["computer", "from", "id"],
  fields: { code },
} as const satisfies FormSpec;

/** "Deny", in the same `<form>`. */
export const denyDeviceForm = {
  action: "/ui/forms/connect/deny",
  subject: approveDeviceForm.subject,
  fields: {},
  ignores: ["code"],
} as const satisfies FormSpec;

/** The whole page. */
export function ApprovalPage({ view, frame }: PageProps<ApprovalView>) {
  return (
    <Page view={frame} title="Approve a computer" page="devices" look="order">
      <Head title="Approve a computer" />
      <FormNotice frame={frame} />
      {frame.forms.sent?.told === undefined
        ? <Question view={view} frame={frame} />
        : <a href="/ui/computers">Your computers</a>}
    </Page>
  );
}

function Question({ view: { request, state, user }, frame }: PageProps<ApprovalView>) {
  if (user === undefined) {
    return <p>The admin token has no files to sync. Log in as a user, and open this link again.</p>;
  }
  if (request.id === "") {
    const form = bindForm(frame, findDeviceForm, {});
    return (
      <Form {...form.props} look="stack">
        <CodeField {...form.text("code")} />
        <div class="tools">
          <button type="submit" class="btn btn-main">Continue</button>
        </div>
      </Form>
    );
  }
  if (state === "expired") {
    return <p>This link has expired or is incomplete. Run the command again.</p>;
  }
  if (state !== "pending") return <p>This link has already been used: the request was {state}.</p>;
  // Only a code that the user has just typed is filled in, never one from a link.
  const shown = { code: resultOf(frame, findDeviceForm) ?? "" };
  const form = bindForm(frame, approveDeviceForm, { subject: request, shown });
  return (
    <Form {...form.props} look="stack">
      <p>
        The computer <b>{request.computer}</b> ({request.from}) asks for all permissions of{" "}
        <b>{user}</b>. You can revoke its key under Account.
      </p>
      <TextNotice sign="looking" tone="wanted">
        <b>Never enter a code that someone sent you.</b>{" "}
        They could then read and delete your files. Continue only if you ran the command yourself.
      </TextNotice>
      <CodeField {...form.text("code")} />
      <div class="tools">
        <button type="submit" class="btn btn-main">Approve</button>
        <button type="submit" class="btn" formaction={denyDeviceForm.action} formnovalidate>
          Deny
        </button>
      </div>
    </Form>
  );
}

function CodeField(field: BoundField) {
  return (
    <div class="fields">
      <TextField
        label="Code from your terminal"
        {...field}
        placeholder="XXXX-XXXX"
        required
      />
    </div>
  );
}
