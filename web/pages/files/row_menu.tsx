// The actions for one row of the list. Without script this is a page. With script,
// web/static/row_menu.js shows its list as a menu, and its form in place of the row's name.

import { Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { baseOf, fileHref, folderOf } from "../base/words.ts";
import { sharingHref } from "./share_mark.tsx";
import { downloadHref, filesHref } from "./file_list.tsx";

interface RowMenuView {
  /** A file, or a folder with its slash. */
  readonly name: string;
  /** The folder that the list shows. */
  readonly folder: string;
  readonly mayChange: boolean;
}

/** The whole page. */
export function RowMenuPage({ view, frame }: PageProps<RowMenuView>) {
  const { name, folder, mayChange } = view;
  const isFolder = name.endsWith("/");
  const given = (fields: Record<string, string>) =>
    Object.entries({ pick: name, folder, ...fields })
      .map(([field, value]) => <input type="hidden" name={field} value={value} />);
  return (
    <Page view={frame} title={baseOf(name)} page={pageOfName(name, frame)} look="stack transfer">
      <h1>{baseOf(name)}</h1>
      <form id="row-menu" class="row-menu" method="post" action="/ui/files/move">
        {given({})}
        <p class="clip">{baseOf(name)}</p>
        {isFolder
          ? <button type="submit" formaction="/ui/files/archive">Download as ZIP</button>
          : <a href={downloadHref(name)}>Download</a>}
        {mayChange && <a href="#row-rename">Rename</a>}
        {mayChange && <button type="submit">Move…</button>}
        <button type="submit" formaction="/ui/files/copy">Copy…</button>
        <a href={isFolder ? sharingHref(name) : `${fileHref(name)}#share`}>Share…</a>
        <a href={isFolder ? filesHref({ prefix: name }, "/ui/past") : `${fileHref(name)}#versions`}>
          Versions
        </a>
        {mayChange && (
          <button type="submit" class="is-risk tone" formaction="/ui/files/delete">Delete</button>
        )}
      </form>
      {mayChange && (
        <form id="row-rename" class="url" method="post" action="/ui/files/move">
          {given({ into: folderOf(name.slice(0, -1)), stay: "1", rename: "1" })}
          <input
            class="input"
            name="as"
            value={baseOf(name)}
            aria-label="New name"
            required
            autocomplete="off"
          />
          <button type="submit" class="btn btn-main">Rename</button>
        </form>
      )}
      <p>
        <a class="btn" href={filesHref({ prefix: folder })}>Back to the list</a>
      </p>
    </Page>
  );
}
