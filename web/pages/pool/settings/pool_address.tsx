// The section of the settings page that shows and sets the pool's address.

import type { AddressStatus } from "../../../../shared/api/address_answers.ts";
import { InputField } from "../../base/fields.tsx";
import { Section } from "../../base/picture.tsx";
import { listed } from "../../base/words.ts";
import { Advice } from "../status/advice.tsx";
import { type PageProps } from "../../base/frame.tsx";
import { addressForm } from "./setting_forms.ts";
import { bindForm, buttonForm, Form } from "../../base/form.tsx";

/** The current address, any advice about it, and the form. */
export function AddressSection({ view, frame }: PageProps<AddressStatus>) {
  const { customUrl, lanUrl, answering, standby, advice } = view;
  const url = customUrl ?? lanUrl;
  const form = bindForm(frame, addressForm, { shown: { address: url ?? "" } });
  return (
    <Section id="address" title="Pool address">
      <p class="block-end">
        Links and invitations use{" "}
        {url === null ? "the address of a node or gateway" : <b>{url}</b>}.
        {answering.length > 0 && ` The pool's .local name points to ${listed(answering)}.`}
        {standby.length > 0 && ` ${listed(standby)} can take over.`}
      </p>
      {advice.map(({ code, message, action }) => (
        <p key={code} class="block-end">
          <b>{message}</b> <Advice text={action} />
        </p>
      ))}
      <p class="block-end">
        Enter the URL of your own DNS name or gateway, or a new name such as office.local. A new
        .local name breaks links and drives that use the old one.
      </p>
      <Form {...form.props} look="tools">
        <InputField
          label="URL or .local name"
          {...form.text("address")}
          maxlength={300}
          required
          grows
        />
        <button type="submit" class="btn">Set the address</button>
      </Form>
      {customUrl !== null && (
        <Form {...buttonForm(addressForm, { address: "" })} look="acts">
          <button type="submit" class="btn">Remove the URL</button>
        </Form>
      )}
    </Section>
  );
}
