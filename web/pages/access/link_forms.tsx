// The forms that create, renew and revoke links.

import * as v from "valibot";
import { linkKinds } from "../../../shared/api/link_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { required, wholeNumber } from "../base/field_shapes.ts";
import { FolderField, InputField, SelectField } from "../base/fields.tsx";
import { bindForm, buttonForm, Form } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import {
  LinkCrowd,
  LinkDays,
  linkDaysShape,
  LinkPassword,
  linkPasswordShape,
  RevokeLink,
  revokeLinkForm,
} from "../files/share_box.tsx";

/** "New link". */
export const newLinkForm = {
  action: "/ui/forms/links/create",
  subject: [],
  fields: {
    name: required("Enter a file or folder"),
    kind: v.picklist(linkKinds),
    days: linkDaysShape,
    size: wholeNumber({ min: 1, max: 1e15, empty: undefined }),
    password: linkPasswordShape,
    crowd: v.boolean(),
  },
} as const satisfies FormSpec;

/** "Change expiry". */
export const renewLinkForm = {
  action: "/ui/forms/links/renew",
  subject: ["link"],
  fields: { days: linkDaysShape },
} as const satisfies FormSpec;

/** "Revoke a link that is not listed". */
export const revokeAddressForm = {
  action: "/ui/forms/links/revoke-address",
  subject: [],
  fields: { link: required("Enter the link's address") },
} as const satisfies FormSpec;

/** What "New link" begins with. */
export interface NewLinkView {
  readonly kind: string;
  readonly name: string;
  readonly folders: readonly string[];
}

const kinds = [
  ["files", "Current version of the files", "Visitors do not see later changes."],
  ["folder", "Live view of a file or folder", "Visitors always see its current contents."],
  ["upload", "Uploads into a folder", "Visitors can add files but cannot see any."],
] as const;
const uploadLimits = [1e8, 1e9, 1e10, 1e11, 1e12];

/** The section "New link". */
export function NewLink(
  { view: { folders, ...first }, frame }: { readonly view: NewLinkView; readonly frame: FrameView },
) {
  const form = bindForm(frame, newLinkForm, { shown: { ...first, days: "7", size: String(1e9) } });
  return (
    <Section id="new-link" title="New link">
      <Form {...form.props} look="form new-link">
        <FolderField label="File or folder" {...form.text("name")} folders={folders} required />
        <fieldset>
          <legend>The link is for</legend>
          {kinds.map(([kind, label, says]) => (
            <label class="check">
              <input type="radio" {...form.box("kind", kind)} required />
              <span>
                {label}. <span class="soft">{says}</span>
              </span>
            </label>
          ))}
        </fieldset>
        <div class="tools">
          <label class="field">
            <span>Valid for</span>
            <LinkDays {...form.text("days")} />
          </label>
          <div class="for-upload">
            <SelectField
              label="Upload limit"
              {...form.text("size")}
              options={uploadLimits.map((bytes) => [bytes, formatSize(bytes)])}
            />
          </div>
          <LinkPassword {...form.text("password")} />
        </div>
        <LinkCrowd isChecked={form.box("crowd").checked} />
        <button type="submit" class="btn btn-main">Create link</button>
      </Form>
    </Section>
  );
}

/** Changes when a link expires. */
export function RenewLink({ link, frame }: { readonly link: string; readonly frame: FrameView }) {
  const form = bindForm(frame, renewLinkForm, { subject: { link }, shown: { days: "7" } });
  return (
    <Form {...form.props} look="tools">
      <label class="field">
        <span>From now, valid for</span>
        <LinkDays {...form.text("days")} />
      </label>
      <button type="submit" class="btn">Change expiry</button>
    </Form>
  );
}

/** Revokes a listed link, after a question. */
export function RevokeListed({ link, title }: Readonly<Record<"link" | "title", string>>) {
  return (
    <Form {...buttonForm(revokeLinkForm, { link })} look="">
      <RevokeLink title={title} />
    </Form>
  );
}

/** Revokes a link by its address. */
export function RevokeByAddress({ frame }: { readonly frame: FrameView }) {
  const form = bindForm(frame, revokeAddressForm, {});
  return (
    <details class="block" open={form.refused !== undefined}>
      <summary>Revoke a link that is not listed</summary>
      <Form {...form.props} look="tools">
        <InputField label="Its address" {...form.text("link")} required grows />
        <button type="submit" class="btn btn-risk">Revoke that link</button>
      </Form>
    </details>
  );
}
