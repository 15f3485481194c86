// The actions for one row of the list. Without script this is a page. With script,
// web/dashboard/files/row_menu.ts shows its list as a menu, and its form in place of the name.

import { folderOf } from "../../../shared/base/name.ts";
import { Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { baseOf, fileHref } from "../base/words.ts";
import { sharingHref } from "./share_mark.tsx";
import { MaybeOld } from "../base/picture.tsx";
import { downloadHref, filesHref } from "./file_list.tsx";
import { Hidden } from "../base/fields.tsx";

interface RowMenuView {
  /** A file, or a folder with its slash. */
  readonly name: string;
  /** The folder that the list shows. */
  readonly folder: string;
  readonly mayChange: boolean;
  /** See FilesView. */
  readonly stale: boolean;
}

/** The whole page. */
export function RowMenuPage({ view, frame }: PageProps<RowMenuView>) {
  const { name, folder, mayChange, stale } = view;
  const isFolder = name.endsWith("/");
  return (
    <Page view={frame} title={baseOf(name)} page={pageOfName(name, frame)} look="stack transfer">
      <h1>{baseOf(name)}</h1>
      {stale && <MaybeOld what={isFolder ? "list" : "version"} />}
      <form id="row-menu" class="row-menu" method="post" action="/ui/files/move">
        <Hidden pick={name} folder={folder} />
        <p class="clip">{baseOf(name)}</p>
        {isFolder
          ? <button type="submit" formaction="/ui/files/archive">Download as ZIP</button>
          : <a href={downloadHref(name, stale)}>Download</a>}
        {mayChange && <a href="#row-rename">Rename</a>}
        {mayChange && <button type="submit">Move…</button>}
        <button type="submit" formaction="/ui/files/copy">Copy…</button>
        <a href={isFolder ? sharingHref(name) : `${fileHref(name)}#share`}>Share…</a>
        <a href={isFolder ? filesHref({ prefix: name }, "/ui/past") : `${fileHref(name)}#versions`}>
          Versions
        </a>
        {frame.assets.offline && (
          <button type="button" class="needs-script" data-offline={name}>
            Keep in this browser{frame.isInsecure && " (needs an open tab)"}
          </button>
        )}
        {mayChange && (
          <button type="submit" class="is-risk tone" formaction="/ui/files/delete">Delete</button>
        )}
      </form>
      {mayChange && <RenameForm id="row-rename" name={name} folder={folder} />}
      <p>
        <a class="btn" href={filesHref({ prefix: folder })}>Back to the list</a>
      </p>
    </Page>
  );
}

/** The form that renames a row. `as` is the name of an attempt that was refused. */
export function RenameForm({ id, name, folder, as }: Pick<RowMenuView, "name" | "folder"> & {
  readonly id?: string;
  readonly as?: string;
}) {
  const into = folderOf(name.slice(0, -1));
  return (
    <form id={id} class="url" method="post" action="/ui/files/move">
      <Hidden pick={name} folder={folder} into={into} stay="1" rename="1" />
      <input
        class="input"
        name="as"
        value={as ?? baseOf(name)}
        aria-label="New name"
        required
        autocomplete="off"
        autofocus={as !== undefined}
      />
      <button type="submit" class="btn btn-main">Rename</button>
    </form>
  );
}
