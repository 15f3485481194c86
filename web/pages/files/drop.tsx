// The place to drop files. web/dashboard/uploads/ does the uploads, and finds it by its attributes.
// Without script, a plain form takes its place.

import type { Child } from "hono/jsx";
import { formatSize } from "../../../shared/base/units.ts";
import { counted } from "../base/words.ts";
import { buttonForm, Form } from "../base/form.tsx";
import { uploadForm } from "./list_forms.ts";

/** Opens the file dialog. controls.ts enables it once the scripts have loaded. */
export function UploadButton({ children }: { readonly children?: Child }) {
  return (
    <button class="btn btn-main needs-script" type="button" data-pick="files" disabled>
      {children}
    </button>
  );
}

/** The place. `children` are further orders beside its buttons. */
export function Drop({ folder, nodes, room, writable, lacksScripts, children }: {
  /** The folder into which files go, with its slash, or "". */
  readonly folder: string;
  /** undefined for a visitor who is told nothing of copies. */
  readonly nodes: number | undefined;
  /** Free bytes for new files, after their copies. */
  readonly room: number;
  readonly writable: boolean;
  readonly lacksScripts?: boolean | undefined;
  readonly children?: Child;
}) {
  const copies = nodes === undefined
    ? ""
    : `, with ${counted(Math.min(3, Math.max(1, nodes)), "copy")} of each file`;
  const plainForm = (
    <Form {...buttonForm(uploadForm, { folder })} look="acts">
      <input type="file" name="file" aria-label="Files to upload" multiple required />
      <button class="btn btn-main" type="submit">Upload</button>
    </Form>
  );
  return (
    <section class="drop" aria-label="Add files" data-drop={folder}>
      <div class="acts">
        <UploadButton>Upload files</UploadButton>
        <button class="btn hide-s needs-script" type="button" data-pick="folder" disabled>
          Upload folder
        </button>
        {children}
      </div>
      <span class={writable ? "hide-s" : undefined}>
        {writable
          ? `Or drop files anywhere on this page. ${formatSize(room)} is free${copies}.`
          : "Uploads are unavailable because too few nodes are responding."}
      </span>
      {lacksScripts ? plainForm : <noscript>{plainForm}</noscript>}
    </section>
  );
}
