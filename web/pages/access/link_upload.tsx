// The page of an upload link. It shows nothing of the folder but its name. With script, files go
// as soon as they are chosen or dropped (web/dashboard/link_upload.ts).

import { raw } from "hono/html";
import { formatSize } from "../../../shared/base/units.ts";
import { Head } from "../base/frame.tsx";
import { LonePage } from "../base/lone_page.tsx";
import { Refusal } from "../base/picture.tsx";
import { counted, exactTime } from "../base/words.ts";

interface UploadView {
  readonly folder: string;
  readonly maker: string | null;
  readonly bytesLeft: number;
  readonly expiresAt: number;
  readonly action: string;
  /** What the form has just brought, and why the rest was refused. */
  readonly stored: readonly { readonly name: string; readonly size: number }[];
  readonly refusal: string | null;
}

/** The whole document. */
export function LinkUploadPage({ script, view }: {
  readonly script: string;
  readonly view: UploadView;
}) {
  const { folder, maker, bytesLeft, stored } = view;
  return (
    <LonePage title={`Upload to ${folder}`} isHidden>
      <main class="main on-page shared link-upload">
        <Head
          title={`Upload files to ${folder}.`}
          says={
            <>
              {maker !== null && `This link is from ${maker}. `}
              <span data-left={bytesLeft}>{formatSize(bytesLeft)}</span> are left, until{" "}
              {exactTime(view.expiresAt)}. Others who have the link cannot see your files.
            </>
          }
        />
        <Refusal text={view.refusal} />
        <form class="drop" method="post" action={view.action} enctype="multipart/form-data">
          <label class="field">
            <span class="sr">Choose files</span>
            <input type="file" name="file" multiple required />
          </label>
          <button type="submit" class="btn btn-main">Upload</button>
          <span class="hide-s" data-hint hidden>or drop them on this page</span>
        </form>
        <p role="status">{stored.length > 0 && `${counted(stored.length, "file")} uploaded.`}</p>
        <ul class="ups" aria-label="Uploads">
          {stored.map(({ name, size }) => (
            <li class="up">
              <span class="clip" title={name}>{name}</span>
              <span class="soft">{formatSize(size)}</span>
            </li>
          ))}
        </ul>
      </main>
      <script>{raw(script)}</script>
    </LonePage>
  );
}
