// One key: its value, with a form to change a short text, and a form to delete it.

import * as v from "valibot";
import { formatSize } from "../../../shared/base/units.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { FieldRefusal } from "../base/fields.tsx";
import { bindForm, buttonForm, Form, FormNotice } from "../base/form.tsx";
import type { FormSpec, Shown } from "../base/form_spec.ts";
import { Crumbs, Head, Page, type PageProps } from "../base/frame.tsx";
import type { KeyView } from "./key_view.ts";
import { Ago, MaybeOld } from "../base/picture.tsx";
import { FormSheet } from "../base/sheet.tsx";

/** The page sends only `value`. Its handler needs the stored `type` and `version`. */
export const keyForm = {
  action: "/ui/forms/entries/save",
  subject: ["key"],
  edits: true,
  fields: { value: v.string(), type: v.string(), version: v.string() },
  bytesMax: 1_000_000,
} as const satisfies FormSpec;

/** It deletes no other version than the one that the page showed. */
export const deleteKeyForm = {
  action: "/ui/forms/entries/delete",
  subject: ["key", "version"],
  fields: {},
} as const satisfies FormSpec;

/** What the form edits. */
export function keyValues({ text, version, row: { type } }: KeyView): Shown<typeof keyForm> {
  return { value: text ?? "a value that cannot be shown here", type, version };
}

/** The whole page. */
export function KeyPage({ view, frame }: PageProps<KeyView>) {
  const { row: { key, type, size, modifiedAt }, now } = view;
  const changed = <Ago at={modifiedAt} now={now} />;
  return (
    <Page view={frame} title={key} page="keys">
      <Head
        above={<Crumbs href="/ui/keys" group="Key-value store" here={key} />}
        title={`${key} has ${formatSize(size)}.`}
        says={<>Its type is {type}. It was changed {changed}.</>}
      />
      {view.stale && <MaybeOld what="value" />}
      <FormNotice frame={frame} />
      <ValueForm view={view} frame={frame} />
      <div class="acts block">
        <a class="btn" href={`/api/kv/${urlComponent(key)}`} download>Download</a>
        <a class="btn btn-risk" href="#delete" data-sheet="delete">Delete…</a>
      </div>
      <FormSheet
        id="delete"
        form={buttonForm(deleteKeyForm, { key, version: view.version })}
        title={`Delete ${key}?`}
        says="The key disappears at once, on every node. Its value cannot be restored."
        deed="Delete key"
        risky
      />
    </Page>
  );
}

function ValueForm({ view, frame }: PageProps<KeyView>) {
  const form = bindForm(frame, keyForm, { subject: { key: view.row.key }, shown: keyValues(view) });
  if (view.text === null && form.refused === undefined) {
    return <p>The value is too long to edit here, or it is not plain text.</p>;
  }
  const { value, ...area } = form.text("value");
  const draft = JSON.stringify([`entry ${view.row.key}`]);
  return (
    <Form {...form.props} look="">
      <label>
        <span class="sr">Value</span>
        {/* Browsers drop a line break at the very beginning. */}
        <textarea class="input" {...area} rows={8} spellcheck={false} data-draft={draft}>
          {`\n${value}`}
        </textarea>
      </label>
      <FieldRefusal {...area} />
      <div class="tools block-s">
        <button type="submit" class="btn">Save</button>
      </div>
    </Form>
  );
}
