// The place to drop files. web/dashboard/uploads/ does the uploads, and finds it by its attributes.
// Without script, a plain form takes its place.

import type { Child } from "hono/jsx";
import { buttonForm, Form } from "../base/form.tsx";
import { uploadForm } from "./list_forms.ts";
import { describeFreeSpace, type FreeSpace } from "../../../shared/files/space_usage.ts";

/** Opens the file dialog. controls.ts enables it once the scripts have loaded. */
export function UploadButton({ children }: { readonly children?: Child }) {
  return (
    <button class="btn btn-main needs-script" type="button" data-pick="files" disabled>
      {children}
    </button>
  );
}

/** The place. `children` are further orders beside its buttons. */
export function Drop({ folder, space, writable, lacksScripts, children }: {
  /** The folder into which files go, with its slash, or "". */
  readonly folder: string;
  readonly space: FreeSpace;
  readonly writable: boolean;
  readonly lacksScripts?: boolean | undefined;
  readonly children?: Child;
}) {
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
      <span id={dropHintId} class={writable ? "hide-s" : undefined}>
        {dropHint(space, writable)}
      </span>
      {lacksScripts ? plainForm : <noscript>{plainForm}</noscript>}
    </section>
  );
}

/** The ID of the line beside the buttons. */
export const dropHintId = "drop-hint";

/** The text of that line. */
export function dropHint(space: FreeSpace, writable: boolean): string {
  return writable
    ? `Or drop files anywhere on this page. ${describeFreeSpace(space)}`
    : "Uploads are unavailable because too few nodes are responding.";
}
