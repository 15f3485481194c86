// Access keys for programs that speak S3: a form to make one, what to paste for it, and the list.

import * as v from "valibot";
import { linesToPaste, type NewKey } from "../../../shared/words/access_lines.ts";
import { InputField, SelectField, TextField } from "../base/fields.tsx";
import { Command, CopyField, Section } from "../base/picture.tsx";
import { KeyFields, keyFields, keyLevels, KeyTable, type ShownKey } from "./key_parts.tsx";
import { counted } from "../base/words.ts";
import { trimmed } from "../base/field_shapes.ts";
import { bindForm, Form } from "../base/form.tsx";
import { type FormSpec, resultOf, resultType } from "../base/form_spec.ts";
import type { FrameView, PageProps } from "../base/frame.tsx";

export interface AccessView {
  readonly now: number;
  readonly items: readonly ShownKey[];
  readonly next: string | null;
  /** Whether keys may be missing. */
  readonly stale: boolean;
}

/** A key that was just created, with its secret. */
type CreatedKey = NewKey & { readonly rights: string };

const levels = { ...keyLevels, admin: "admin: also settings" };

/** "Create key" on the page of buckets. */
export const newAccessKeyForm = {
  action: "/ui/forms/access-keys/create",
  subject: [],
  fields: {
    label: trimmed,
    bucket: trimmed,
    rights: v.picklist(Object.keys(levels)),
    ...keyFields,
  },
  result: resultType<CreatedKey>(),
} as const satisfies FormSpec;

/** The section with the keys. `view` is undefined if they cannot be read. */
export function AccessKeys({ view, frame }: PageProps<AccessView | undefined>) {
  if (view === undefined) {
    return (
      <Section id="keys" title="Access keys">
        <p>
          The keys cannot be listed right now. <a href="/ui/access#keys">Try again</a>
        </p>
      </Section>
    );
  }
  const { items, next, stale } = view;
  const count = items.length === 0 ? "No access keys" : counted(items.length, "access key");
  return (
    <Section id="keys" title="Access keys">
      <p class="soft">
        {count}
        {next === null ? "" : " on this page"}. {stale
          ? "Some nodes did not respond, so keys may be missing."
          : "They let restic, rclone, aws and other S3 clients use the pool."}
      </p>
      <MakeForm frame={frame} />
      {items.length > 0 && <KeyTable keys={items} now={view.now} showsOwner />}
      {next !== null && (
        <div class="tools block-s">
          <a class="btn" href={`/ui/access?${new URLSearchParams({ cursor: next })}#keys`}>
            Next page
          </a>
        </div>
      )}
    </Section>
  );
}

/** Shows a key that was just created, with the commands that use it. */
export function NewKeyBox({ frame }: { readonly frame: FrameView }) {
  const made = resultOf(frame, newAccessKeyForm);
  if (made === undefined) return null;
  const { endpoint, id, secret, rights } = made;
  return (
    <section class="share is-held block-end" aria-labelledby="made">
      <h2 id="made">New key: {rights}</h2>
      <p>Copy the secret now. This page shows it for ten minutes.</p>
      <CopyField label="Endpoint" value={endpoint} />
      <CopyField label="Access key ID" value={id} />
      <CopyField label="Secret" value={secret} />
      <p>In a terminal, set the key and then run your S3 client:</p>
      {linesToPaste(made).map((line) => <Command text={line} />)}
    </section>
  );
}

function MakeForm({ frame }: { readonly frame: FrameView }) {
  const form = bindForm(frame, newAccessKeyForm, {});
  return (
    <Form {...form.props} look="tools block-s">
      <InputField label="Label" {...form.text("label")} maxlength={64} />
      <TextField
        label="Bucket, logs-* or media/uploads/"
        {...form.text("bucket")}
        placeholder="All buckets"
        grows
      />
      <SelectField label="Permission" {...form.text("rights")} options={Object.entries(levels)} />
      <KeyFields days={form.text("days")} allow={form.text("allow")} />
    </Form>
  );
}
