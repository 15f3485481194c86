// One key: its value, with a form to change a short text, and a form to delete it.

import { formatSize } from "../../../shared/base/units.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { Hidden } from "../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../base/frame.tsx";
import type { KeyView } from "./key_view.ts";
import { Ago, MaybeOld } from "../base/picture.tsx";
import { Sheet } from "../base/sheet.tsx";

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
      <ValueForm view={view} />
      <div class="acts block">
        <a class="btn" href={`/api/kv/${urlComponent(key)}`} download>Download</a>
        <a class="btn btn-risk" href="#delete" data-sheet="delete">Delete…</a>
      </div>
      <Sheet
        id="delete"
        action="/ui/key/delete"
        title={`Delete ${key}?`}
        says="The key disappears at once, on every node. Its value cannot be restored."
        given={{ key, version: view.version }}
        deed="Delete key"
        risky
      />
    </Page>
  );
}

function ValueForm({ view: { row, version, text } }: { readonly view: KeyView }) {
  if (text === null) {
    return <p>The value is too long to edit here, or it is not plain text.</p>;
  }
  return (
    <form method="post" action="/ui/key/save">
      <input type="hidden" name="key" value={row.key} />
      <Hidden type={row.type} version={version} />
      <label>
        <span class="sr">Value</span>
        {/* Browsers drop a line break at the very beginning. */}
        <textarea class="input" name="value" rows={8} spellcheck={false}>
          {`\n${text}`}
        </textarea>
      </label>
      <div class="tools block-s">
        <button type="submit" class="btn">Save</button>
      </div>
    </form>
  );
}
