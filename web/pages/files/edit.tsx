// Edits a small text. When saving fails, the page comes back with the visitor's text.

import { baseOf, folderOf } from "../../../shared/base/paths.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { filesHref, Folders } from "./file_list.tsx";
import { Head, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { EncodingChoice } from "./encoding_choice.tsx";
import { TextNotice } from "../base/picture.tsx";
import { LoneBox } from "../base/lone_page.tsx";
import { fileHref } from "../base/words.ts";
import { bindForm, Form } from "../base/form.tsx";
import { saveTextForm } from "./file_forms.ts";

const charactersShownMax = 40;

export interface EditView {
  readonly name: string;
  /** The file's ID, by which its draft is found after a rename. */
  readonly id?: string | undefined;
  /** Whether the file to edit does not exist. */
  readonly isGone?: boolean;
  /** The version that saving replaces; "" if the file must not exist. */
  readonly cid: string;
  readonly text: string;
  /** The guessed or chosen encoding of a text that is not flawless Unicode. */
  readonly encoding?: string | undefined;
  /** What somebody else has saved meanwhile. */
  readonly theirs?: string | undefined;
}

/** The name of a new text whose author gives none. */
export const newTextName = "Notes.md";

/** The address of the page. */
export function editHref(name: string, encoding?: string): string {
  return `/ui/edit?name=${urlComponent(name)}${encoding ? `&encoding=${encoding}` : ""}`;
}

/** The whole page. */
export function EditPage({ view, frame }: PageProps<EditView>) {
  const { name, cid, text, theirs, encoding } = view;
  const form = bindForm(frame, saveTextForm, {
    subject: { name },
    shown: { text },
    given: { cid, ...encoding !== undefined && { encoding } },
  });
  const isConvertible = encoding !== undefined && encoding !== "UTF-8";
  const subject = [`file ${name}`, ...view.id ? [`id ${view.id}`] : []];
  const draft = JSON.stringify(subject.map((one) => `${encoding ?? ""} ${one}`));
  return (
    <Page view={frame} title={`Edit ${name}`} page={pageOfName(name, frame)} look="order">
      <Head
        above={<Folders prefix={name} home={frame.user?.home} />}
        title={`${cid === "" ? "Write" : "Edit"} ${baseOf(name)}`}
      />
      {encoding !== undefined && <EncodingChoice href={editHref(name)} encoding={encoding} />}
      {view.isGone && (
        <div class="outcome">
          <TextNotice sign="looking" tone="wanted">
            This file does not exist, or has been deleted. Saving creates it.
          </TextNotice>
        </div>
      )}
      <Form {...form.props} look="stack">
        {/* Browsers drop the first line end of a text area. */}
        <textarea
          class="input editor"
          name="text"
          aria-label="Text"
          spellcheck={false}
          data-draft={draft}
        >
          {`\n${form.text("text").value}`}
        </textarea>
        {theirs !== undefined && (
          <label class="field">
            <span>The current file</span>
            <textarea class="input editor" readonly spellcheck={false}>{`\n${theirs}`}</textarea>
          </label>
        )}
        <div class="acts">
          <button type="submit" class="btn btn-main">
            {theirs === undefined ? "Save" : "Replace it with my text"}
          </button>
          {isConvertible && <button type="submit" class="btn" name="utf8">Save as UTF-8</button>}
          <a class="btn" href={cid === "" ? filesHref({ prefix: folderOf(name) }) : fileHref(name)}>
            Cancel
          </a>
        </div>
        {isConvertible && <Conversion text={form.text("text").value} />}
      </Form>
    </Page>
  );
}

/** A wrong guess is permanent once the file is converted, so its result must be easy to check. */
function Conversion({ text }: { readonly text: string }) {
  const characters = [...new Set(text.match(/\P{ASCII}/gu))];
  if (characters.length === 0) return null;
  return (
    <p class="caption">
      “Save as UTF-8” stores these characters as they appear here:{" "}
      <b>{characters.slice(0, charactersShownMax).join(" ")}</b>
      {characters.length > charactersShownMax && " …"}
    </p>
  );
}

/**
 * The response to a save without a login, in a browser without scripts. It must not repeat the
 * text: anyone could then make a node hold large responses. A reload sends the text again.
 */
export function UnsavedPage() {
  return (
    <LoneBox title="Not saved yet" heading="Your text is not saved yet.">
      <p>Your login has expired. Your browser still has the text, so keep this tab open.</p>
      <p>
        <a href="/login" target="_blank" rel="noopener">Log in in a new tab</a>. Then reload this
        page, and confirm that you want to send the form again.
      </p>
    </LoneBox>
  );
}
