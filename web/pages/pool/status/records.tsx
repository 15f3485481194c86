// The internal records that the pool cannot read, each with a button that resets it.

import type { UnreadableRow } from "../../../../shared/api/record_answers.ts";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { type FormOutcome, Outcome } from "../../base/outcome.tsx";
import { recordsPath } from "../../base/unreadable_notice.tsx";
import { counted } from "../../base/words.ts";

interface RecordsView {
  readonly records: readonly UnreadableRow[];
  readonly outcome: FormOutcome;
}

/** The whole page. */
export function RecordsPage({ view: { records, outcome }, frame }: PageProps<RecordsView>) {
  return (
    <Page view={frame} title="Unreadable records" page="maintenance" look="settings">
      <Head
        above={<Crumbs href="/ui/maintenance" group="Maintenance" here="Unreadable records" />}
        title={records.length === 0
          ? "All internal records are readable."
          : `${counted(records.length, "unreadable record")}.`}
        says="The pool refuses the operations that depend on an unreadable record. A reset keeps what is readable, and deletes no files."
      />
      <Outcome {...outcome} />
      {records.map(({ id, subject, fields, effect, obstacle }) => (
        <form method="post" action={`${recordsPath}/reset`} class="setting">
          <input type="hidden" name="id" value={id} />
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
        </form>
      ))}
    </Page>
  );
}
