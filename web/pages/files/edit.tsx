// Edits a small text. When saving fails, the page comes back with the visitor's text.

import { folderOf } from "../../../shared/base/name.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { Hidden } from "../base/fields.tsx";
import { filesHref, Folders } from "./file_list.tsx";
import { Head, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Refusal } from "../base/picture.tsx";
import { LoneBox } from "../base/lone_page.tsx";
import { baseOf, fileHref } from "../base/words.ts";

export interface EditView {
  readonly name: string;
  /** The version that saving replaces; "" if the file must not exist. */
  readonly cid: string;
  readonly text: string;
  /** Why it was not saved, and what to do. */
  readonly refusal?: { readonly why: string; readonly advice: string };
  /** What somebody else has saved meanwhile. */
  readonly theirs?: string | undefined;
  /** Whether the text does not fit the file's encoding. */
  readonly offersUtf8?: boolean;
}

/** The name of a new text whose author gives none. */
export const newTextName = "Notes.md";

/** The address of the page. */
export function editHref(name: string): string {
  return `/ui/edit?name=${urlComponent(name)}`;
}

/** The whole page. */
export function EditPage({ view, frame }: PageProps<EditView>) {
  const { name, cid, text, refusal, theirs } = view;
  return (
    <Page view={frame} title={`Edit ${name}`} page={pageOfName(name, frame)} look="order">
      <Refusal text={refusal?.why ?? null} advice={refusal?.advice} />
      <Head
        above={<Folders prefix={name} home={frame.user?.home} />}
        title={`${cid === "" ? "Write" : "Edit"} ${baseOf(name)}`}
      />
      <form method="post" action="/ui/edit" class="stack">
        <EditFields name={name} cid={cid} text={text} />
        <div class="acts">
          <button type="submit" class="btn btn-main">
            {theirs === undefined ? "Save" : "Replace it with my text"}
          </button>
          {view.offersUtf8 && <button type="submit" class="btn" name="utf8">Save as UTF-8</button>}
          <a class="btn" href={cid === "" ? filesHref({ prefix: folderOf(name) }) : fileHref(name)}>
            Cancel
          </a>
        </div>
      </form>
      {theirs !== undefined && (
        <label class="field">
          <span>The current file</span>
          <textarea class="input editor" readonly spellcheck={false}>{`\n${theirs}`}</textarea>
        </label>
      )}
    </Page>
  );
}

/** The answer to a text that comes after its login has ended. It tells nothing about the pool. */
export function UnsavedPage(edit: Edited) {
  return (
    <LoneBox title="Not saved yet" heading="Your text is not saved yet.">
      <p>
        Your session has expired.{" "}
        <a href="/login" target="_blank" rel="noopener">Log in in a new tab</a>, then come back and
        save.
      </p>
      <form method="post" action="/ui/edit">
        <EditFields {...edit} />
        <button type="submit" class="btn btn-main">Save {baseOf(edit.name)}</button>
      </form>
    </LoneBox>
  );
}

type Edited = Pick<EditView, "name" | "cid" | "text">;

function EditFields({ name, cid, text }: Edited) {
  return (
    <>
      <Hidden name={name} cid={cid} />
      {/* Browsers drop the first line end of a text area. */}
      <textarea class="input editor" name="text" aria-label="Text" spellcheck={false}>
        {`\n${text}`}
      </textarea>
    </>
  );
}
