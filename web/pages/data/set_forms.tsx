// The forms that create a file set, and add its missing members.

import { setMembersMax } from "../../../shared/base/limits.ts";
import { required, wholeNumber } from "../base/field_shapes.ts";
import { InputField, TextField } from "../base/fields.tsx";
import { bindForm, Form } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";

/** The chosen files become the first members. */
export const newSetForm = {
  action: "/ui/forms/sets/create",
  subject: [],
  fields: {
    id: required("Enter a name"),
    count: wholeNumber<never>({ min: 1, max: setMembersMax }),
  },
  takesFiles: true,
} as const satisfies FormSpec;

/** The chosen files take the lowest missing indexes. */
export const addMembersForm = {
  action: "/ui/forms/sets/add",
  subject: ["id"],
  fields: {},
  takesFiles: true,
} as const satisfies FormSpec;

/** The section of the list of sets. */
export function NewSet({ frame }: { readonly frame: FrameView }) {
  const form = bindForm(frame, newSetForm, {});
  return (
    <Section id="new" title="New set">
      <Form {...form.props} look="stack">
        <div class="fields">
          <TextField label="Name" {...form.text("id")} required />
          <InputField
            label="Number of members"
            {...form.text("count")}
            type="number"
            min={1}
            required
          />
        </div>
        <MemberFiles label="Its first members; you can add the others later" deed="Create set" />
      </Form>
    </Section>
  );
}

/** The section of a set that is not complete. */
export function AddMembers(
  { frame, id, max }: { readonly frame: FrameView; readonly id: string; readonly max: number },
) {
  const form = bindForm(frame, addMembersForm, { subject: { id } });
  return (
    <Section id="add" title="Add members">
      <Form {...form.props} look="stack">
        <MemberFiles
          label="Files, which take the lowest missing numbers"
          deed="Add members"
          max={max}
        />
      </Form>
    </Section>
  );
}

/** Without `max`, the form's field `count` limits the files (controls.ts). */
function MemberFiles(
  { label, deed, max }: Readonly<Record<"label" | "deed", string>> & { readonly max?: number },
) {
  return (
    <>
      <label class="field">
        <span>{label}</span>
        <input type="file" name="member" multiple required data-files-max={max ?? ""} />
      </label>
      <div class="acts">
        <button type="submit" class="btn btn-main">{deed}</button>
      </div>
    </>
  );
}
