// The trash by folder: who deleted what, and the forms that restore or purge a selection or all.

import { baseOf, folderOf, foldersOf } from "../../../shared/base/paths.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { pickOf, type TrashRow } from "../../../shared/files/trash_level.ts";
import { foreignWords } from "../../../shared/files/purge_rights.ts";
import { Checkbox, InputField, SearchField } from "../base/fields.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { When } from "../base/picture.tsx";
import type { DeletedRow } from "../base/pool_view.ts";
import { Confirm, FormSheet } from "../base/sheet.tsx";
import { Table } from "../base/table.tsx";
import { authorText, counted, exactTime, indexingWords, sinceText } from "../base/words.ts";
import {
  Box,
  filesHref,
  folderTitle,
  Pager,
  PickedCount,
  pickForm,
  refusedPicks,
} from "./file_list.tsx";
import type { FilesView } from "./files_view.ts";
import { HeldNotice, type HeldView, releasable, ReleaseChoices } from "./holds.tsx";
import { Icon } from "./photo_grid.tsx";
import { shortTrail } from "./trail.ts";
import { bindForm, buttonForm, Form } from "../base/form.tsx";
import { LastAction } from "./action_result.tsx";
import {
  emptyTrashForm,
  purgePickedForm,
  restoreAllForm,
  restoreAsForm,
  restorePickedForm,
} from "./past_forms.ts";

const gapWords = {
  indexing: indexingWords,
  stale: "A node did not respond, so the latest deletions may be missing.",
  "too many results": "More files match than can be listed. Open a folder, or narrow the search.",
} as const;

export interface TrashView
  extends HeldView, Pick<FilesView, "now" | "query" | "from" | "home" | "people" | "picked"> {
  /** Only names that begin with it are shown; "" shows all. */
  readonly prefix: string;
  /** The rows of this page, and the number of those on all pages. */
  readonly rows: readonly TrashRow<DeletedRow>[];
  readonly rowCount: number;
  /** The reason why the trash listing may be incomplete; undefined if it is complete. */
  readonly gap?: keyof typeof gapWords | undefined;
  /** All deleted files with this prefix; bytes of their contents. */
  readonly total: { readonly files: number; readonly bytes: number };
  /** The count and size of the deleted files that the visitor may not purge. */
  readonly foreign: TrashView["total"];
  readonly mayPurgeHeld: boolean;
  /** A purge keeps the files that are deleted after this time, since the page did not show them. */
  readonly lastDeletedAt: number;
  /** Whether a hold protects any file of a row. */
  readonly isHeld: (row: TrashRow<DeletedRow>) => boolean;
  /** Whether the visitor may restore a file, or some files of a folder. */
  readonly mayRestore: (name: string) => boolean;
  readonly mayRestoreAll: boolean;
  /** Whether the visitor may restore this folder under another name in its parent. */
  readonly mayRestoreAs: boolean;
  /** False if the visitor can only read all of these files. */
  readonly mayChange: boolean;
}

/** The address of a folder, a search or a page of the trash. */
export function trashHref(place: Partial<Record<"prefix" | "q" | "from", string>>): string {
  return filesHref(place, "/ui/trash");
}

/** The whole page. */
export function TrashPage({ view, frame }: PageProps<TrashView>) {
  const { prefix, query, total, home, foreign } = view;
  const folders = shortTrail(foldersOf(prefix));
  const isEmpty = total.files + view.rowCount === 0;
  const given = { until: String(view.lastDeletedAt) };
  const empty = bindForm(frame, emptyTrashForm, { subject: { prefix }, given });
  return (
    <Page view={frame} title="Trash" page="files">
      <p class="crumbs">
        <a href="/ui/trash">Trash</a>
        {folders.map((folder) => (
          <>
            {" / "}
            {folder === null
              ? "…"
              : <a href={trashHref({ prefix: folder })}>{folderTitle(folder, home)}</a>}
          </>
        ))}
      </p>
      <LastAction frame={frame} />
      {view.held.files > 0 && <HeldNotice view={view} />}
      {isEmpty
        ? (
          <div class="empty">
            <h1>{prefix === "" ? "The trash is empty." : "This folder has no deleted files."}</h1>
            <p>{view.gap ? gapWords[view.gap] : "Deleted files stay here until they expire."}</p>
            <a class="btn" href={filesHref({ prefix: prefix || home || "" })}>Back to the files</a>
          </div>
        )
        : <Contents view={{ ...view, picked: refusedPicks(frame) }} frame={frame} />}
      {query === "" && view.mayRestoreAs && <RestoreAsSheet view={view} frame={frame} />}
      {query === "" && view.mayChange && (
        <FormSheet
          id="empty"
          form={empty.props}
          title={`Delete ${counted(total.files - foreign.files, "file")} permanently?`}
          says={`This frees up to ${formatSize(total.bytes - foreign.bytes)}. ` +
            `This cannot be undone.${purgeNotes(view)}`}
          deed="Delete permanently"
          risky
        >
          {view.held.files > 0 ? <HeldChoices view={view} frame={frame} /> : undefined}
        </FormSheet>
      )}
    </Page>
  );
}

function RestoreAsSheet({ view: { prefix }, frame }: PageProps<TrashView>) {
  const given = { as: `${baseOf(prefix)} (restored)` };
  const form = bindForm(frame, restoreAsForm, { subject: { prefix }, shown: given });
  return (
    <FormSheet
      id="restore-as"
      form={form.props}
      title={`Restore ${baseOf(prefix)} under another name?`}
      says="The files are copied to a new folder, without this folder's shares and links."
      deed="Restore"
    >
      <InputField
        label="New name"
        {...form.text("as")}
        required
        maxlength={1024}
        autocomplete="off"
      />
    </FormSheet>
  );
}

function HeldChoices({ view: { holds, mayPurgeHeld }, frame }: PageProps<TrashView>) {
  const mayRelease = releasable(holds).length > 0;
  return (
    <>
      <p>
        Files on hold are kept{mayRelease || mayPurgeHeld
          ? ", unless you tick a box. The mass change can then no longer be undone."
          : ". Only an admin can purge them."}
      </p>
      <ReleaseChoices holds={holds} />
      {mayPurgeHeld && (
        <Checkbox name="held" checked={frame.forms.refused?.typed["held"] === true}>
          Also delete the held files
        </Checkbox>
      )}
    </>
  );
}

function purgeNotes({ foreign: { files } }: TrashView): string {
  return files > 0 ? ` ${counted(files, "other file")} will be kept: ${foreignWords}.` : "";
}

function Contents({ view, frame }: PageProps<TrashView>) {
  const { prefix, query: q, total, rows, rowCount, from, gap, mayChange } = view;
  const state = view.mayRestoreAll ? "can be restored" : "in the trash";
  return (
    <>
      <Head
        title={q === ""
          ? `${counted(total.files, "deleted file")} ${state}, ${formatSize(total.bytes)}.`
          : `${counted(rowCount, "result")} for “${q}” in the trash.`}
        says={gap && gapWords[gap]}
      >
        {q === "" && mayChange && (
          <Form {...buttonForm(restoreAllForm, { prefix })} look="acts">
            {view.mayRestoreAll && <button type="submit" class="btn">Restore all</button>}
            {view.mayRestoreAs && (
              <a class="btn" href="#restore-as" data-sheet="restore-as">Restore to…</a>
            )}
            {total.files > 0 && view.foreign.files === total.files
              ? <span class="soft">Only the owner or an admin can empty it.</span>
              : <a class="btn btn-risk" href="#empty" data-sheet="empty">Empty…</a>}
          </Form>
        )}
      </Head>
      <search>
        <form class="tools" action="/ui/trash">
          <input type="hidden" name="prefix" value={prefix} />
          <SearchField
            label="Words in the name"
            name="q"
            value={q}
            placeholder="Search the trash …"
          />
          <button type="submit" class="btn">Search</button>
        </form>
      </search>
      {mayChange && <Selection view={view} frame={frame} />}
      {rows.length > 0 && (
        <Table
          label="Deleted files"
          look="table-stack table-files"
          columns={[
            ["Select", "pick sr"],
            "Name",
            ["Size", "num"],
            ["Deleted", "num"],
            "By",
            ["Expires in", "num hide-s"],
            ["Action", "sr"],
          ]}
        >
          {rows.map((row) => <Row row={row} view={view} />)}
        </Table>
      )}
      <div class="acts block-s">
        <Pager
          from={from}
          to={from + rows.length}
          total={rowCount}
          hrefOf={(place) => trashHref({ prefix, q, from: String(place) })}
        />
      </div>
    </>
  );
}

/** The boxes of the rows belong to this form, as in the list of files. */
function Selection(
  { view, frame }: PageProps<TrashView>,
) {
  const { prefix, rows, isHeld, lastDeletedAt } = view;
  return (
    <>
      <div class="list-tools needs-script">
        <label class="pick check">
          <input type="checkbox" id="pick-all" form={pickForm} />
          Select this page
        </label>
      </div>
      <Form {...buttonForm(restorePickedForm, { prefix })} id={pickForm} look="tools picked">
        <input type="hidden" name="until" value={lastDeletedAt} />
        <PickedCount />
        <button type="submit" class="btn btn-main">Restore</button>
        <Confirm label="Delete permanently…" warning="Nobody can restore them afterwards.">
          {rows.some(isHeld) && (
            <div class="if-held-picked stack">
              <HeldChoices view={view} frame={frame} />
            </div>
          )}
          <button type="submit" class="btn btn-risk" formaction={purgePickedForm.action}>
            Delete the selection
          </button>
        </Confirm>
      </Form>
    </>
  );
}

function Row({ row, view }: { readonly row: TrashRow<DeletedRow>; readonly view: TrashView }) {
  const { name, file } = row;
  const { home, people, now } = view;
  const start = folderOf(view.prefix).length;
  const isInHome = start === 0 && home !== undefined && name.startsWith(home);
  const shown = isInHome ? name.replace(/^[^/]+/, "My files") : name.slice(start);
  const pick = file?.sharesName ? pickOf(file) : name;
  const deleters = [...row.deletedBy].map((by) => authorText(by, people)).join(", ");
  return (
    <tr data-held={view.isHeld(row) ? "" : undefined}>
      <td class="pick">
        {view.mayChange && <Box name={name} value={pick} picked={view.picked} />}
      </td>
      <td class="name clip" title={name}>
        <Icon name={name} />
        {file === undefined
          ? <a class="folder" href={trashHref({ prefix: name })}>{shown.slice(0, -1)}</a>
          : (
            <>
              {shown.slice(folderOf(shown).length)}{" "}
              <span class="quiet">{folderOf(shown) && `in ${folderOf(shown).slice(0, -1)}`}</span>
            </>
          )}
      </td>
      <td class="num size-cell">
        {file === undefined && `${counted(row.files, "file")}, `}
        {formatSize(row.bytes)}
      </td>
      <td class="num date-cell">
        <When at={row.deletedAt} now={now} />
      </td>
      <td class="clip by-cell" title={deleters}>{deleters}</td>
      <td class="num hide-s" title={file && exactTime(file.keptUntil)}>
        {file && sinceText(file.keptUntil - now)}
      </td>
      <td class="num">
        {view.mayRestore(name) && (
          <Form {...buttonForm(restorePickedForm, { prefix: view.prefix })} look="">
            <button
              type="submit"
              class="btn"
              name="pick"
              value={pick}
              aria-label={`Restore ${name}`}
            >
              Restore
            </button>
          </Form>
        )}
      </td>
    </tr>
  );
}
