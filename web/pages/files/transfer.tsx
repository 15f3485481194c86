// The folder picker for moving or copying the selected files. Each step is a form, because the
// selection may be too long for an address. With script, htmx replaces only the picker.

import type { Child } from "hono/jsx";
import type { RowShares } from "../../../shared/jobs/folders/row_shares.ts";
import { filesHref, folderTitle } from "./file_list.tsx";
import type { FilesView } from "./files_view.ts";
import { audienceOf, ShareMark } from "./share_mark.tsx";
import { Icon } from "./photo_grid.tsx";
import { Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { Refusal } from "../base/picture.tsx";
import { baseOf, capital, counted, indexingWords, listed } from "../base/words.ts";
import { ConfirmationPage } from "./confirmation.tsx";

/** A selection. A pick that ends with a slash is a folder. */
interface Selection {
  readonly picks: readonly string[];
  /** The folder that the list showed, with its slash, or "". */
  readonly folder: string;
}

export interface PickerView extends Selection, Pick<FilesView, "shares" | "people" | "user"> {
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
  readonly refusal: string | null;
}

const namesShownMax = 12;

/** The whole page. */
export function TransferPage({ view, frame }: PageProps<PickerView>) {
  const { kind, picks, folder } = view;
  const what = picks.length === 1 ? baseOf(picks[0] ?? "") : counted(picks.length, "item");
  return (
    <Page view={frame} title={capital(kind)} page={pageOfName(folder, frame)}>
      <form method="post" action={`/ui/files/${kind}`} class="stack transfer">
        <h1>{capital(kind)} {what} to…</h1>
        <input type="hidden" name="folder" value={folder} />
        {picks.map((pick) => <input type="hidden" name="pick" value={pick} />)}
        {picks.length > 1 && <PickedNames picks={picks} />}
        <Picker view={view} home={frame.user?.home} />
        <p class="caption">
          No file is replaced.
          {kind === "copy"
            ? " Permissions, links and earlier versions are not copied."
            : picks.some((pick) => pick.endsWith("/")) &&
              " Permissions, keys, links and settings move with a folder."}
        </p>
      </form>
    </Page>
  );
}

function Picker({ view, home }: { readonly view: PickerView; readonly home: string | undefined }) {
  const { kind, open, above, below } = view;
  const stepTo = (query: Record<string, string>) => {
    const address = `/ui/files/${kind}?${new URLSearchParams(query)}`;
    const swap = { "hx-select": "#picker", "hx-target": "#picker", "hx-swap": "outerHTML" };
    return { formaction: address, "hx-post": address, ...swap };
  };
  const pageButton = (from: number | undefined, label: string) =>
    from !== undefined && (
      <li>
        <button type="submit" {...stepTo({ open, from: String(from) })}>{label}</button>
      </li>
    );
  const button = (folder: string, children: Child) => (
    <button type="submit" {...stepTo({ open: folder })}>{children}</button>
  );
  const create = stepTo({ open, create: "1" });
  return (
    <div id="picker" class="picker">
      {/* Enter in the text field presses the first button of the form. */}
      {view.mayCreate && <button type="submit" {...create} hidden></button>}
      <Refusal text={view.refusal} />
      <div class="picker-path">
        {above.map((folder) => <>{button(folder, folderTitle(folder, home))} /</>)}
        <h2 tabindex={-1} autofocus>{folderTitle(open, home)}</h2>
      </div>
      <ul class="picker-list">
        {pageButton(view.previous, "Previous folders…")}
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
        {pageButton(view.next, "More folders…")}
        {view.isIndexing && <li class="quiet">{indexingWords}</li>}
        {below.length === 0 && <li class="quiet">No folders here.</li>}
      </ul>
      <Audience view={view} />
      {view.mayCreate && (
        <div class="url">
          <input
            class="input"
            name="newFolder"
            aria-label="Name of a new folder"
            placeholder="New folder"
            autocomplete="off"
          />
          <button type="submit" class="btn" {...create}>Create folder</button>
        </div>
      )}
      <div class="acts">
        <button
          type="submit"
          class="btn btn-main"
          name="into"
          value={open}
          disabled={!view.isTarget}
        >
          {capital(kind)} here
        </button>
        <a class="btn" href={filesHref({ prefix: view.folder })}>Cancel</a>
      </div>
    </div>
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

interface Move extends Selection {
  readonly into: string;
  /** The new name, if only one item moves. */
  readonly as: string | null;
  readonly obstacles: readonly string[];
}

/** The target cannot be edited here, so the confirmation is for exactly these obstacles. */
export function ConfirmMovePage({ view, frame }: PageProps<Move>) {
  const { picks, folder, into, as, obstacles } = view;
  const what = picks.length === 1 ? picks[0] : counted(picks.length, "item");
  const target = [into, as ?? ""].filter((part) => part !== "").join("/");
  const question = `Move ${what} to ${target === "" ? "the top" : `${target}/`}?`;
  const fields = new URLSearchParams([...picks.map((pick) => ["pick", pick]), ["into", into]]);
  if (as !== null) fields.set("as", as);
  const form = { action: "/ui/files/move", fields, back: filesHref({ prefix: folder }) };
  return <ConfirmationPage frame={frame} view={{ ...form, verb: "Move", question, obstacles }} />;
}
