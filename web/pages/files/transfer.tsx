// The folder picker for moving or copying a selection. Each step is a page, whose address has the
// selection, so Back and a reload work.

import type { Child } from "hono/jsx";
import type { RowShares } from "../../../shared/jobs/folders/row_shares.ts";
import { folderTitle, listHref } from "./file_list.tsx";
import type { FilesView } from "./files_view.ts";
import { audienceOf, ShareMark } from "./share_mark.tsx";
import { Icon } from "./photo_grid.tsx";
import { Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { baseOf } from "../../../shared/base/paths.ts";
import { capital, counted, indexingWords, listed } from "../base/words.ts";
import { bindForm, buttonForm, Form } from "../base/form.tsx";
import { InputField } from "../base/fields.tsx";
import { copyForm, moveForm, newFolderForm, type Selection } from "./list_forms.ts";

export interface PickerView extends Pick<FilesView, "shares" | "people" | "user"> {
  /** The selected names. One that ends with a slash is a folder. */
  readonly picks: readonly string[];
  /** The same selection as the fields of a form. */
  readonly selection: Selection;
  /** The parameters of the address that all steps share. */
  readonly query: readonly [string, string][];
  /** The folder that the list showed, with its slash, or "". */
  readonly folder: string;
  /** See listHref(). */
  readonly list: string;
  readonly kind: "move" | "copy";
  /** The open folder, with its slash, or "". */
  readonly open: string;
  /** The writable folders above it, the outermost first. The top level is always among them. */
  readonly above: readonly string[];
  /** The writable folders in it. */
  readonly below: readonly string[];
  /** The offsets of the previous and next page of the subfolder list, if those pages exist. */
  readonly previous?: number | undefined;
  readonly next?: number | undefined;
  readonly isIndexing?: boolean;
  /** What lets people into the open folder, as far as the visitor may know it. */
  readonly access: RowShares["own"];
  /** Whether it is outside a member's own folder, so that `access` may be incomplete. */
  readonly isForeign: boolean;
  /** Whether the selection can go into the open folder. */
  readonly isTarget: boolean;
  /** Whether the visitor can create a folder in it. */
  readonly mayCreate: boolean;
}

/** The path of the picker's pages. */
export const pickerPath = "/ui/files/target";

const namesShownMax = 12;

/** The whole page. */
export function TransferPage({ view, frame }: PageProps<PickerView>) {
  const { kind, picks, folder } = view;
  const what = picks.length === 1 ? baseOf(picks[0] ?? "") : counted(picks.length, "item");
  return (
    <Page view={frame} title={capital(kind)} page={pageOfName(folder, frame)}>
      <div class="stack transfer">
        <h1>{capital(kind)} {what} to…</h1>
        {picks.length > 1 && <PickedNames picks={picks} />}
        <Picker view={view} frame={frame} />
        <p class="caption">
          No file is replaced.
          {kind === "copy"
            ? " Permissions, links and earlier versions are not copied."
            : picks.some((pick) => pick.endsWith("/")) &&
              " Permissions, keys, links and settings move with a folder."}
        </p>
      </div>
    </Page>
  );
}

function Picker({ view, frame }: PageProps<PickerView>) {
  const { kind, open, folder, selection } = view;
  const newFolder = bindForm(frame, newFolderForm, { subject: { folder: open } });
  const { pick, all, asOf, search, except = [] } = selection;
  const given = {
    folder,
    into: open,
    pick,
    ...all !== undefined && { all, except, ...asOf && { asOf }, ...search && { search } },
  };
  return (
    <div id="picker" class="picker">
      <Steps view={view} frame={frame} />
      <Audience view={view} />
      {view.mayCreate && (
        <Form {...newFolder.props} look="tools">
          <InputField label="Name of a new folder" {...newFolder.text("name")} required grows />
          <button type="submit" class="btn">Create folder</button>
        </Form>
      )}
      <Form {...buttonForm(kind === "move" ? moveForm : copyForm, given)} look="acts">
        <button type="submit" class="btn btn-main" disabled={!view.isTarget}>
          {capital(kind)} here
        </button>
        <a class="btn" href={listHref(view)}>Cancel</a>
      </Form>
    </div>
  );
}

/** Buttons of one form, because links would repeat a long selection for each folder. */
function Steps({ view, frame }: PageProps<PickerView>) {
  const [home, isRefused] = [frame.user?.home, frame.forms.refused !== undefined];
  const { open, above, below, query } = view;
  const button = (folder: string, children: Child) => (
    <button type="submit" name="open" value={folder}>{children}</button>
  );
  const pageLink = (from: number | undefined, label: string) =>
    from !== undefined && (
      <li>
        <a
          href={`${pickerPath}?${new URLSearchParams([
            ...query,
            ["open", open],
            ["from", String(from)],
          ])}`}
        >
          {label}
        </a>
      </li>
    );
  return (
    <form action={pickerPath} class="picker">
      {query.map(([name, value]) => <input type="hidden" name={name} value={value} />)}
      <div class="picker-path">
        {above.map((folder) => <>{button(folder, folderTitle(folder, home))} /</>)}
        <h2 tabindex={-1} autofocus={!isRefused}>{folderTitle(open, home)}</h2>
      </div>
      <ul class="picker-list">
        {pageLink(view.previous, "Previous folders…")}
        {below.map((folder) => (
          <li>
            {button(
              folder,
              <>
                <Icon name={folder} />
                {folder === home ? "My files" : folder.slice(open.length, -1)}
                <ShareMark name={folder} view={view} isLink={false} />
              </>,
            )}
          </li>
        ))}
        {pageLink(view.next, "More folders…")}
        {view.isIndexing && <li class="quiet">{indexingWords}</li>}
        {below.length === 0 && <li class="quiet">No folders here.</li>}
      </ul>
    </form>
  );
}

function Audience({ view }: { readonly view: PickerView }) {
  const audience = audienceOf(view.access, view);
  if (!view.isTarget || audience.length === 0 && !view.isForeign) return null;
  return (
    <p role="status">
      <span class="icon icon-shared"></span>
      {view.isForeign
        ? "This folder is shared. Everyone with access to it can read what you put here."
        : `This folder is shared with ${listed(audience)}.`}
    </p>
  );
}

function PickedNames({ picks }: { readonly picks: readonly string[] }) {
  const hidden = picks.length - namesShownMax;
  return (
    <ul class="caption">
      {picks.slice(0, namesShownMax).map((pick) => <li>{baseOf(pick)}</li>)}
      {hidden > 0 && <li>and {counted(hidden, "other")}</li>}
    </ul>
  );
}
