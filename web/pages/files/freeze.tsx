// The page that freezes a folder, and the notice above the files of a data set.

import * as v from "valibot";
import { baseOf } from "../../../shared/base/paths.ts";
import { formatSize } from "../../../shared/base/units.ts";
import type { FrozenPlace } from "../../../shared/files/frozen.ts";
import { required } from "../base/field_shapes.ts";
import { TextField } from "../base/fields.tsx";
import { bindForm, Form } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import { Head, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Command, Notice, TextNotice } from "../base/picture.tsx";
import { counted, exactTime } from "../base/words.ts";
import { filesHref, Folders } from "./file_list.tsx";
import { sharingHref } from "./share_mark.tsx";

/** `name` is the data set's whole path. `at` selects an earlier state, in ms since the epoch. */
export const freezeForm = {
  action: "/ui/forms/files/freeze",
  subject: ["folder"],
  fields: { name: required("Enter a name for the data set"), at: v.optional(v.string()) },
} as const satisfies FormSpec;

/** The folder to freeze. */
export interface FreezeView {
  readonly folder: string;
  readonly at: number | undefined;
  /** A name in a folder that the visitor may write. */
  readonly suggestion: string;
  /** See FilesView. */
  readonly home: string | undefined;
}

/** The address of the page. */
export function freezeHref(folder: string, at?: number): string {
  const query = { folder, ...at !== undefined && { at: String(at) } };
  return `/ui/freeze?${new URLSearchParams(query)}`;
}

/** The whole page. */
export function FreezePage(
  { view: { folder, at, suggestion, home }, frame }: PageProps<FreezeView>,
) {
  const form = bindForm(frame, freezeForm, { subject: { folder }, shown: { name: suggestion } });
  const title = `Freeze ${baseOf(folder)}`;
  return (
    <Page view={frame} title={title} page={pageOfName(folder, frame)}>
      <Head
        above={<Folders prefix={folder} home={home} />}
        title={title}
        says={`This makes a data set: a copy of the folder as it ${
          at === undefined ? "is now" : `was on ${exactTime(at)}`
        }, which nobody can change. You can cite it, and anyone can verify it.`}
      />
      <Form {...form.props} look="stack">
        {at !== undefined && <input type="hidden" name="at" value={String(at)} />}
        <TextField label="Name of the data set" {...form.text("name")} required maxlength={1024} />
        <p class="caption">
          The folder itself stays editable. The data set counts toward your quota, but shares its
          disk space with the folder. You can rename or delete it, but only as a whole.
        </p>
        <div class="acts">
          <button type="submit" class="btn btn-main">Freeze</button>
          <a class="btn" href={filesHref({ prefix: folder })}>Cancel</a>
        </div>
      </Form>
    </Page>
  );
}

/** Explains why a folder's files cannot be changed. */
export function FrozenNotice({ folder, root, content }: FrozenPlace & { readonly folder: string }) {
  if (content === undefined) {
    return (
      <TextNotice sign="suspect" tone="wanted">
        <b>This data set is unfinished, and has no CID yet.</b>{" "}
        If no job is freezing it, delete it and freeze the folder again.
      </TextNotice>
    );
  }
  if (folder !== root) {
    return (
      <TextNotice sign="readonly">
        This folder is part of the data set{" "}
        <a href={filesHref({ prefix: root })}>{baseOf(root)}</a>, whose files nobody can change.
      </TextNotice>
    );
  }
  return (
    <>
      <Notice sign="readonly">
        <p>
          <b>This is a data set.</b> Nobody can change its files. The CID below identifies the{" "}
          {counted(content.files, "file")} ({formatSize(content.bytes)}) with which it was frozen.
        </p>
        <div class="acts">
          <a class="btn" href={sharingHref(root)}>Publish…</a>
        </div>
      </Notice>
      <section class="block-end" aria-label="CID">
        <Command text={content.cid} />
      </section>
    </>
  );
}
