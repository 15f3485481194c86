// Publishes a data set with a permanent link.

import * as v from "valibot";
import { bindForm, Form } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { LinkCrowd } from "./share_box.tsx";

/** "Publish permanently". */
export const publishForm = {
  action: "/ui/forms/links/publish",
  subject: ["folder"],
  fields: { crowd: v.boolean() },
} as const satisfies FormSpec;

/** The section on the sharing page of a data set. */
export function PublishBox(
  { folder, frame }: { readonly folder: string; readonly frame: FrameView },
) {
  const form = bindForm(frame, publishForm, { subject: { folder } });
  return (
    <Section id="publish" title="Publish this data set" look="block-s">
      <Form {...form.props} look="form">
        <p>
          Anyone with the link can download these files, and verify them against their CID. The link
          never expires, and outlives your account. It works until it is revoked, or the data set is
          deleted.
        </p>
        <LinkCrowd isChecked={form.box("crowd").checked} />
        <button type="submit" class="btn btn-main">Create a permanent link</button>
      </Form>
    </Section>
  );
}
