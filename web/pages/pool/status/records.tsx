// The internal records that the pool cannot read, each with a button that resets it.

import type { UnreadableRow } from "../../../../shared/api/record_answers.ts";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { counted } from "../../base/words.ts";
import { buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** Stores a record's safe value, or deletes the record. */
export const resetRecordForm = {
  action: "/ui/forms/records/reset",
  subject: ["id"],
  fields: {},
} as const satisfies FormSpec;

/** The whole page. */
export function RecordsPage({ view: records, frame }: PageProps<readonly UnreadableRow[]>) {
  return (
    <Page view={frame} title="Unreadable records" page="maintenance" look="settings">
      <Head
        above={<Crumbs href="/ui/maintenance" group="Maintenance" here="Unreadable records" />}
        title={records.length === 0
          ? "All internal records are readable."
          : `${counted(records.length, "unreadable record")}.`}
        says="The pool refuses the operations that depend on an unreadable or damaged record. Each row says what its reset would change."
      />
      <FormNotice frame={frame} />
      {records.map(({ id, subject, fields, effect, obstacle }) => (
        <Form {...buttonForm(resetRecordForm, { id })} look="setting">
          <div>
            <p>
              <b>{subject}</b>: cannot read {fields.join(", ") || "any field"}
            </p>
            <p class="caption said">{effect}</p>
            {obstacle !== null && <p class="caption said">Cannot reset it: {obstacle}.</p>}
          </div>
          {obstacle === null && (
            <button type="submit" class="btn btn-risk">
              Reset<span class="sr">: {subject}</span>
            </button>
          )}
        </Form>
      ))}
    </Page>
  );
}
