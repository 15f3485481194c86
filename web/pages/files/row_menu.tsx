// The actions for one row of the list. Without script this is a page. With script,
// web/dashboard/files/row_menu.ts shows its list as a menu, and its form in place of the name.

import { type FrameView, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { baseOf } from "../../../shared/base/paths.ts";
import { fileHref } from "../base/words.ts";
import { sharingHref } from "./share_mark.tsx";
import { MaybeOld } from "../base/picture.tsx";
import { downloadHref, filesHref, listHref } from "./file_list.tsx";
import { InputField } from "../base/fields.tsx";
import { bindForm, buttonForm, Form } from "../base/form.tsx";
import { type Subject } from "../base/form_spec.ts";
import { archiveForm, deleteForm, pickTargetForm, renameForm } from "./list_forms.ts";
import { freezeHref } from "./freeze.tsx";

interface RowMenuView {
  /** A file, or a folder with its slash. */
  readonly name: string;
  /** The folder that the list shows. */
  readonly folder: string;
  /** See listHref(). */
  readonly list: string;
  readonly mayChange: boolean;
  /** See FilesView. */
  readonly stale: boolean;
}

/** The whole page. */
export function RowMenuPage({ view, frame }: PageProps<RowMenuView>) {
  const { name, folder, mayChange, stale } = view;
  const isFolder = name.endsWith("/");
  const pickTarget = { type: "submit", formaction: pickTargetForm.action, name: "kind" } as const;
  return (
    <Page view={frame} title={baseOf(name)} page={pageOfName(name, frame)} look="stack transfer">
      <h1>{baseOf(name)}</h1>
      {stale && <MaybeOld what={isFolder ? "list" : "version"} />}
      <Form {...buttonForm(deleteForm, { folder, pick: [name] })} id="row-menu" look="row-menu">
        <p class="clip">{baseOf(name)}</p>
        {isFolder
          ? <button type="submit" formaction={archiveForm.action}>Download as ZIP</button>
          : <a href={downloadHref(name, stale)}>Download</a>}
        {mayChange && <a href="#row-rename">Rename</a>}
        {mayChange && <button {...pickTarget} value="move">Move…</button>}
        <button {...pickTarget} value="copy">Copy…</button>
        {isFolder && <a href={freezeHref(name)}>Freeze…</a>}
        <a href={isFolder ? sharingHref(name) : `${fileHref(name)}#share`}>Share…</a>
        <a href={isFolder ? filesHref({ prefix: name }, "/ui/past") : `${fileHref(name)}#versions`}>
          Versions
        </a>
        {frame.assets.offline && (
          <button type="button" class="needs-script" data-offline={name}>
            Keep in this browser{frame.isInsecure && " (needs an open tab)"}
          </button>
        )}
        {mayChange && <button type="submit" class="is-risk tone">Delete</button>}
      </Form>
      {mayChange && <RenameForm id="row-rename" pick={name} folder={folder} frame={frame} />}
      <p>
        <a class="btn" href={listHref(view)}>Back to the list</a>
      </p>
    </Page>
  );
}

/** The form of a rename in the list that was just refused. */
export function RefusedRename({ frame }: { readonly frame: FrameView }) {
  const { refused } = frame.forms;
  if (refused?.action !== renameForm.action || refused.isAtTop) return null;
  const { pick = "", folder = "" } = refused.subject;
  return (
    <div class="form-result">
      <RenameForm pick={pick} folder={folder} frame={frame} />
    </div>
  );
}

function RenameForm({ id, frame, ...subject }: Subject<typeof renameForm> & {
  readonly id?: string;
  readonly frame: FrameView;
}) {
  const name = baseOf(subject.pick);
  const form = bindForm(frame, renameForm, { subject, shown: { as: name } });
  const field = { ...form.text("as"), required: true, autocomplete: "off" };
  return (
    <Form {...form.props} id={id} look={form.refused ? "tools" : "url"}>
      {form.refused
        ? <InputField label={`New name for ${name}`} {...field} grows />
        : <input class="input" aria-label="New name" {...field} />}
      <button type="submit" class="btn btn-main">Rename</button>
    </Form>
  );
}
