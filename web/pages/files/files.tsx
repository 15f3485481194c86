// The list of files, by folder and by words in their names, and a place to drop more.
// A member sees no blocks and copies here.

import { folderOf, parentOf } from "../../../shared/base/paths.ts";
import { agreeing } from "../../../shared/base/plurals.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { Checkbox, InputField, SearchField } from "../base/fields.tsx";
import {
  FileGrid,
  filesHref,
  FileTable,
  Folders,
  folderTitle,
  ListTools,
  Pager,
  PickedCount,
  pickForm,
  refusedPicks,
} from "./file_list.tsx";
import { AttachedSection, PausedNotice, Reach } from "./attachments.tsx";
import { sharingHref } from "./share_mark.tsx";
import { newTextName } from "./edit.tsx";
import { Drop, dropHint, dropHintId } from "./drop.tsx";
import { FileJobNotice } from "./job.tsx";
import { type FrameView, Head, Live, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { EarlierTimes, HoldNotices } from "./times.tsx";
import { MaybeOld, Notice, TextNotice } from "../base/picture.tsx";
import { RefusedRename } from "./row_menu.tsx";
import { LinkDays } from "./share_box.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { capital, counted, indexingWords } from "../base/words.ts";
import { replicasDefault } from "../../../shared/base/limits.ts";
import { type FilesView, pageRows } from "./files_view.ts";
import { SplitNotice, type SplitView } from "./split_notice.tsx";
import { bindForm, buttonForm, Form } from "../base/form.tsx";
import { LastAction } from "./action_result.tsx";
import {
  archiveForm,
  deleteForm,
  moveForm,
  newFolderForm,
  newTextForm,
  pickTargetForm,
  shareForm,
} from "./list_forms.ts";
import { FrozenNotice } from "./freeze.tsx";

/** The whole page. `renamed` says that the address had an earlier name of the folder. */
export function FilesPage(
  { view, frame, split, renamed }: PageProps<FilesView> & {
    readonly split?: SplitView | undefined;
    readonly renamed?: string | undefined;
  },
) {
  const { prefix, query, home, attached } = view;
  const folder = folderOf(prefix);
  return (
    <Page
      view={frame}
      title={titleOf(view)}
      page={folder === "" ? "files" : pageOfName(folder, frame)}
      look="files"
    >
      <FolderHead view={view} frame={frame} />
      <div class="file-tools">
        {view.space && (
          <Drop
            {...view}
            lacksScripts={frame.lacksScripts}
            folder={folder}
            space={view.space}
          >
            <details class="menu">
              <summary class="btn">New…</summary>
              <div class="row-menu">
                <a href="#new-folder" data-sheet="new-folder">Folder</a>
                <a href="#new-text" data-sheet="new-text">Text file</a>
              </div>
            </details>
          </Drop>
        )}
        <Search prefix={prefix} query={query} />
      </div>
      {split && <SplitNotice {...split} />}
      {view.frozen && <FrozenNotice {...view.frozen} folder={folder} />}
      {renamed && (
        <div class="outcome" role="status">
          <TextNotice sign="seeding">{renamed}</TextNotice>
        </div>
      )}
      <LastAction frame={frame} />
      <RefusedRename frame={frame} />
      {attached?.paused && <PausedNotice {...attached.paused} folder={prefix} />}
      <Picked view={view} frame={frame} />
      <Live part={partOf(view)} seconds={view.query === "" ? 10 : 30}>
        <FilesPart view={{ ...view, picked: refusedPicks(frame) }} />
      </Live>
      <div class="block-s">{query === "" && <EarlierTimes prefix={folder} />}</div>
      {attached !== null && (
        <AttachedSection folder={prefix} view={attached} isFolded={home !== undefined} />
      )}
      {prefix === home && view.level?.rows !== 0 && (
        <p class="block-s caption">
          <a href="/ui/devices">Connect a device</a>{" "}
          to sync these files or open them as a drive. See{" "}
          <a href="/ui/space">what takes your space</a>.
        </p>
      )}
      {view.may.write && <NewSheets folder={folder} frame={frame} />}
    </Page>
  );
}

function titleOf({ prefix, query, home }: FilesView): string {
  return prefix === "" && query !== "" ? "Search results" : folderTitle(folderOf(prefix), home);
}

function FolderHead({ view, frame }: PageProps<FilesView>) {
  const { home, attached } = view;
  const folder = folderOf(view.prefix);
  return (
    <Head
      above={folder !== "" && folder !== home && (
        <Folders
          prefix={parentOf(folder)}
          home={home}
        />
      )}
      title={titleOf(view)}
      says={attached === null ? undefined : (
        <Reach
          folder={folder}
          attached={attached.attached}
          people={view.people}
          user={frame.user?.name}
          isReadOnly={view.may.read && !view.may.write && !view.frozen}
        />
      )}
    >
      {folder !== "" && view.may.read && <a class="btn" href={sharingHref(folder)}>Share…</a>}
    </Head>
  );
}

function NewSheets({ folder, frame }: { readonly folder: string; readonly frame: FrameView }) {
  const newFolder = bindForm(frame, newFolderForm, { subject: { folder } });
  const newText = bindForm(frame, newTextForm, { subject: { folder } });
  const place = folder === "" ? "" : ` in ${folder.slice(0, -1)}`;
  return (
    <>
      <FormSheet
        id="new-folder"
        form={newFolder.props}
        title={`New folder${place}`}
        deed="Create"
      >
        <InputField
          label="Name of the folder"
          {...newFolder.text("name")}
          required
          maxlength={1024}
          autocomplete="off"
        />
      </FormSheet>
      <FormSheet
        id="new-text"
        form={newText.props}
        title={`New text file${place}`}
        says="A name that ends in .md is shown as Markdown."
        deed="Write"
      >
        <InputField
          label="Name of the file"
          {...newText.text("name")}
          placeholder={newTextName}
          maxlength={1024}
          autocomplete="off"
        />
      </FormSheet>
    </>
  );
}

/** The search form, which covers all readable folders by default, and a link to the trash. */
export function Search({ prefix, query }: Pick<FilesView, "prefix" | "query">) {
  return (
    <search>
      <form action="/ui/files">
        <div class="tools">
          <SearchField
            label="Words in the name"
            name="q"
            value={query}
            placeholder="Search, e.g. tax *.pdf"
            maxlength={256}
            enterkeyhint="search"
          />
          {/* Without a button, Enter would not submit from the checkbox. */}
          <button type="submit" hidden>Search</button>
          <a class="btn btn-bare" href="/ui/trash">Trash</a>
        </div>
        {prefix !== "" && (
          <Checkbox name="prefix" value={prefix} checked={query !== ""}>
            Only in this folder
          </Checkbox>
        )}
      </form>
    </search>
  );
}

/** Orders for the selected rows. The boxes in the table belong to this form, and show it. */
function Picked({ view, frame }: PageProps<FilesView>) {
  // Search results and the parents of shared folders may list entries that the user can change.
  const mayChange = view.may.write || !view.may.read || view.query !== "";
  const pickTarget = { type: "submit", class: "btn", formaction: pickTargetForm.action } as const;
  // The form is hidden while nothing is selected, so its refusals appear above the list.
  const form = buttonForm(shareForm, { folder: folderOf(view.prefix) });
  const days = frame.forms.refused?.typed["days"];
  return (
    <Form
      {...form}
      id={pickForm}
      look="tools picked"
      data-moves={view.may.write ? moveForm.action : undefined}
    >
      {view.query !== "" && <input type="hidden" name="search" value={view.query} />}
      <PickedCount />
      {mayChange && (
        <button {...pickTarget} name="kind" value="move" data-order="move">Move…</button>
      )}
      <button {...pickTarget} name="kind" value="copy">Copy…</button>
      <span class="field-line">
        <button type="submit" class="btn">Share for</button>
        <LinkDays label="Valid for" value={String(days ?? 7)} />
      </span>
      <button type="submit" class="btn" formaction={archiveForm.action}>Download as ZIP</button>
      {mayChange && (
        <button type="submit" class="btn" formaction={deleteForm.action} data-order="delete">
          Delete
        </button>
      )}
    </Form>
  );
}

/** `shown` keeps the layout, which would otherwise flip while uploads change the mix of files. */
function partOf({ prefix, query, cursor, order, look, isGrid, from }: FilesView): string {
  const shown = look !== "" || query !== "" ? "" : isGrid ? "grid" : "list";
  const place = { prefix, q: query, cursor: cursor ?? "", order, look, shown, from: String(from) };
  return filesHref(place, "/ui/part/files");
}

/** The answer to a poll. The free space is shown outside the list. */
export function FilesUpdate({ view }: { readonly view: FilesView }) {
  return (
    <>
      <FilesPart view={view} />
      {view.space && (
        <span id={dropHintId} hx-swap-oob="innerMorph">{dropHint(view.space, view.writable)}</span>
      )}
    </>
  );
}

/** The part that a poll replaces. */
export function FilesPart({ view }: { readonly view: FilesView }) {
  const { items } = view;
  return (
    <>
      <HoldNotices holds={view.holds} />
      {view.jobs.map((job) => <FileJobNotice folder={folderOf(view.prefix)} job={job} />)}
      {view.isIndexing && (
        <Notice sign="joining">
          <p role="status">{indexingWords}</p>
        </Notice>
      )}
      {items.length + (view.level?.rows ?? view.folders.length) === 0
        ? <NoFiles view={view} />
        : <FileList view={view} />}
    </>
  );
}

function FileList({ view }: { readonly view: FilesView }) {
  return (
    <>
      {view.stale && <MaybeOld what="list" />}
      <ListTools view={view}>
        <p class="sum">
          {filesSentence(view)} {view.home === undefined && copiesSentence(view)}{" "}
          <OtherSearches view={view} />
        </p>
      </ListTools>
      {view.isGrid ? <FileGrid view={view} /> : <FileTable view={view} />}
      <div class="tools block-s">
        <div class="acts" data-pages>
          <Places view={view} />
        </div>
      </div>
    </>
  );
}

/** Links to the pages before and after this one. */
function Places({ view }: { readonly view: FilesView }) {
  const { level, from, prefix, order, look, query, cursor, next } = view;
  if (level === null) {
    const href = (place: string | null) =>
      filesHref({ prefix, q: query, look, cursor: place ?? "" });
    return (
      <>
        {cursor !== null && <a class="btn" href={href(null)}>First results</a>}
        {next !== null && <a class="btn" rel="next" href={href(next)}>Next page</a>}
      </>
    );
  }
  const to = from + view.folders.length + view.items.length;
  const hrefOf = (place: number) => filesHref({ prefix, order, look, from: String(place) });
  return <Pager from={from} to={to} total={level.rows} hrefOf={hrefOf} />;
}

function OtherSearches({ view: { prefix, query } }: { readonly view: FilesView }) {
  if (query === "") return null;
  return (
    <>
      {prefix !== "" && <a href={filesHref({ q: query })}>Search all folders</a>}{" "}
      <a href={filesHref({ prefix })}>Clear the search</a>
    </>
  );
}

function filesSentence(view: FilesView): string {
  const { items, level, prefix, query, next, cursor } = view;
  if (level === null) {
    const some = next === null && cursor === null ? "" : " on this page";
    const { length } = view.folders;
    const cut = length < pageRows
      ? ""
      : ` Only the first ${length} folders are listed; add a word.`;
    return `${counted(items.length + length, "result")}${some} for “${query}”.${cut}`;
  }
  const many = `${level.isWhole ? "" : "at least "}${counted(level.files, "file")}`;
  const size = formatSize(level.bytes);
  return prefix === folderOf(prefix)
    ? `${capital(many)}, ${size}.`
    : `${capital(many)} ${agreeing(level.files, "begins")} with “${prefix}”, ${size}.`;
}

function copiesSentence({ copiesKnown, copies, isDegraded, nodes }: FilesView) {
  if (!copiesKnown) {
    return "Copy counts are not available yet, because this node has just started.";
  }
  if (isDegraded || copies?.short) {
    // That verdict takes a whole health report, which is too expensive for each poll of a list.
    return (
      <>
        {copies?.short ? "Some blocks have too few copies now." : "Some nodes are unavailable."} The
        {" "}
        <a href="/">overview</a> shows whether all files are readable.
      </>
    );
  }
  if (copies === null) return "The copies are being counted.";
  return nodes < replicasDefault
    ? `With ${counted(nodes, "node")}, a file can have at most ${counted(nodes, "copy")}.`
    : "Every block of the pool has all its copies.";
}

function NoFiles({ view }: { readonly view: FilesView }) {
  const { query, prefix, next } = view;
  if (query !== "") {
    return (
      <div class="empty">
        <h2>{next === null ? "No results for" : "No results so far for"} “{query}”.</h2>
        <p>
          A name must contain every word, and * stands for any text, as in *.pdf. Case and accents
          are ignored.
        </p>
        {next !== null && (
          <a class="btn" href={filesHref({ prefix, q: query, cursor: next })}>Continue searching</a>
        )}
        <p class="sum">
          <OtherSearches view={view} />
        </p>
      </div>
    );
  }
  const [title, advice] = emptyWords(view);
  return (
    <div class="empty">
      <h2>{title}</h2>
      {advice !== "" && <p>{advice}</p>}
      {prefix === view.home && <a class="btn" href="/ui/devices">Connect a device</a>}
    </div>
  );
}

function emptyWords({ prefix, home, may }: FilesView): readonly [title: string, advice: string] {
  if (prefix !== folderOf(prefix)) {
    const advice =
      "The file may have been renamed or deleted. The search finds words anywhere in a name.";
    return [`No name begins with “${prefix}”.`, advice];
  }
  const advice = may.write ? "Upload files with the button above, or drop them on this page." : "";
  if (prefix !== "") {
    return [prefix === home ? "You have no files yet." : "This folder is empty.", advice];
  }
  return may.write
    ? [
      "Nothing stored yet.",
      `${advice} A file gets one copy per node, up to three by default.`,
    ]
    : ["You do not have access to any folder.", "An admin can give you access to one."];
}
