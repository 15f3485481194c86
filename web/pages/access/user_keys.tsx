// The form for a new key of a user, and that key with what to paste into programs.

import * as v from "valibot";
import type { KeyRow } from "../../../shared/api/people_answers.ts";
import { linesToPaste, placeToShow } from "../../../shared/words/access_lines.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { grantsOfUserKey } from "../../../shared/access/people/key_grants.ts";
import { Command, CopyField, Details } from "../base/picture.tsx";
import { cliCommand } from "../base/words.ts";
import { required, trimmed } from "../base/field_shapes.ts";
import { FolderField, InputField, SelectField } from "../base/fields.tsx";
import { bindForm, Form } from "../base/form.tsx";
import { type FormSpec, resultType } from "../base/form_spec.ts";
import type { FrameView } from "../base/frame.tsx";
import { KeyFields, keyFields, keyLevels } from "./key_parts.tsx";

/** A key that was created just now. */
export interface NewUserKey extends KeyRow {
  readonly secret: string;
  readonly endpoint: string;
}

/** "Create key" on the Account page. */
export const newUserKeyForm = {
  action: "/ui/forms/user-keys/create",
  subject: [],
  fields: {
    label: required("Enter a label"),
    folder: trimmed,
    access: v.picklist(Object.keys(keyLevels)),
    ...keyFields,
  },
  result: resultType<NewUserKey>(),
} as const satisfies FormSpec;

/** The form. `folders` are suggestions. */
export function NewUserKeyForm(
  { frame, folders }: { readonly frame: FrameView; readonly folders: readonly string[] },
) {
  const form = bindForm(frame, newUserKeyForm, {});
  return (
    <Form {...form.props} look="tools block-s">
      <InputField label="Label, such as Laptop" {...form.text("label")} required maxlength={64} />
      <FolderField
        label="Limit to folder"
        {...form.text("folder")}
        folders={folders}
        placeholder="All your folders"
      />
      <SelectField
        label="Permission"
        {...form.text("access")}
        options={Object.entries(keyLevels)}
      />
      <KeyFields days={form.text("days")} allow={form.text("allow")} />
    </Form>
  );
}

/** The secret, and how each kind of program takes it. */
export function NewUserKeyBox(
  { made, name }: { readonly made: NewUserKey; readonly name: string },
) {
  const { label, endpoint, id, secret } = made;
  return (
    <section class="share is-held" aria-labelledby="made">
      <h2 id="made" class="said">New key: {label}</h2>
      <p>Copy the secret now. This page shows it for ten minutes.</p>
      <CopyField label="Secret" value={secret} />
      <p>
        <b>Command line and sync:</b> run this, and paste the secret when it asks for the token.
      </p>
      <Command text={cliCommand("login", [endpoint])} />
      <p>
        <b>Network drive (WebDAV):</b> log in as {name}, with the secret as the password.
      </p>
      <CopyField label="Address of the drive" value={`${endpoint}/dav/`} />
      <Details summary="Details for S3 programs">
        <div class="stack">
          <p>
            <b>S3 programs</b> also need the key ID. {!isBucketName(name) &&
              `They cannot access ${name}/, because bucket names need at least 3 characters. `}
            Set the key first, then run a program:
          </p>
          <CopyField label="Access key ID" value={id} />
          {linesToPaste({
            endpoint,
            id,
            secret,
            bucket: placeToShow(grantsOfUserKey(made)) ?? name,
          })
            .map((line) => <Command text={line} />)}
        </div>
      </Details>
    </section>
  );
}
