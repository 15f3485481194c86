// The list of files, by folder and by words in their names, and a place to drop more.
// A member sees no blocks and copies here.

import { folderOf } from "../../../shared/base/name.ts";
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
  pickForm,
} from "./file_list.tsx";
import { AttachedSection, PausedNotice, Reach, StillAttached } from "./attachments.tsx";
import { sharingHref } from "./share_mark.tsx";
import { parentOf } from "../../../shared/jobs/folders/attachment.ts";
import { newTextName } from "./edit.tsx";
import { Drop } from "./drop.tsx";
import { FileJobNotice, UndoButton } from "./job.tsx";
import { Head, Live, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { EarlierTimes, HoldNotices } from "./times.tsx";
import { FormResult } from "../base/outcome.tsx";
import { MaybeOld, Notice, Refusal } from "../base/picture.tsx";
import { RenameForm } from "./row_menu.tsx";
import type { ShareLink } from "../base/file_view.ts";
import { LinkDays, type LinkToDeleted, PausedLink, ShareAddress } from "./share_box.tsx";
import { Sheet } from "../base/sheet.tsx";
import { capital, counted, indexingWords } from "../base/words.ts";
import { replicasDefault } from "../../../shared/base/limits.ts";
import { type AttachedView, type FilesView, pageRows } from "./files_view.ts";
import { SplitNotice, type SplitView } from "./split_notice.tsx";

/** The result of the action that led to the list. */
export interface ActionResult {
  readonly told?: string;
  /** True if the user's action only partly succeeded. Its result is then shown as a warning. */
  readonly isIncomplete?: boolean;
  /** The form that reverses it. */
  readonly undo?: string | undefined;
  /** The file or folder that it has changed. */
  readonly row?: string | undefined;
  /** A rename that was refused, with the name that the user typed. */
  readonly rename?: { readonly name: string; readonly as: string };
  /** What is still attached to the folders that it has deleted. */
  readonly left?: AttachedView;
  readonly links?: readonly LinkToDeleted[];
  /** A new link to the files that were selected. */
  readonly share?: ShareLink & { readonly title: string };
}

/** The whole page. */
export function FilesPage(
  { view, frame, split, ...result }: PageProps<FilesView> & ActionResult & {
    readonly split?: SplitView | undefined;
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
        {view.may.write && (
          <Drop
            {...view}
            lacksScripts={frame.lacksScripts}
            folder={folder}
            nodes={home === undefined ? view.nodes : undefined}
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
      <Result {...result} folder={folder} />
      {attached?.paused && <PausedNotice {...attached.paused} folder={prefix} />}
      <Picked view={view} />
      <Live part={partOf(view)} seconds={view.query === "" ? 10 : 30}>
        <FilesPart view={view} />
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
      {view.may.write && <NewSheets folder={folder} />}
    </Page>
  );
}

function Result(
  { told, isIncomplete, undo, row, rename, left, links, share, folder }: ActionResult & {
    readonly folder: string;
  },
) {
  if (told === undefined && share === undefined) return null;
  const address = filesHref({ prefix: folder });
  if (rename !== undefined) {
    return (
      <div class="form-result" data-address={address}>
        <Refusal text={told ?? null} />
        <RenameForm {...rename} folder={folder} />
      </div>
    );
  }
  return (
    <FormResult address={address} row={row}>
      {told !== undefined && (
        <Notice {...isIncomplete ? { sign: "looking", tone: "wanted" } : { sign: "seeding" }}>
          <p role="status">{told}</p>
          {undo !== undefined && <UndoButton undo={undo} />}
        </Notice>
      )}
      {left !== undefined && <StillAttached {...left} />}
      {links?.map((link) => <PausedLink {...link} />)}
      {share !== undefined && (
        <section class="share is-held" aria-label="Share">
          <h2>{share.title}</h2>
          <ShareAddress share={share} />
        </section>
      )}
    </FormResult>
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
          isReadOnly={view.may.read && !view.may.write}
        />
      )}
    >
      {folder !== "" && view.may.read && <a class="btn" href={sharingHref(folder)}>Share…</a>}
    </Head>
  );
}

function NewSheets({ folder }: { readonly folder: string }) {
  const place = folder === "" ? "" : ` in ${folder.slice(0, -1)}`;
  return (
    <>
      <Sheet
        id="new-folder"
        action="/ui/files/folder"
        title={`New folder${place}`}
        given={{ folder }}
        deed="Create"
      >
        <InputField
          label="Name of the folder"
          name="name"
          required
          maxlength={1024}
          autocomplete="off"
        />
      </Sheet>
      <Sheet
        id="new-text"
        action="/ui/files/text"
        title={`New text file${place}`}
        says="A name that ends in .md is shown as Markdown."
        given={{ folder }}
        deed="Write"
      >
        <InputField
          label="Name of the file"
          name="name"
          placeholder={newTextName}
          maxlength={1024}
          autocomplete="off"
        />
      </Sheet>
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
function Picked({ view }: { readonly view: FilesView }) {
  // Search results and the parents of shared folders may list entries that the user can change.
  const mayChange = view.may.write || !view.may.read || view.query !== "";
  return (
    <form
      id={pickForm}
      class="tools picked"
      method="post"
      action="/ui/files/move"
      data-moves={view.may.write ? "" : undefined}
    >
      <input type="hidden" name="folder" value={folderOf(view.prefix)} />
      <span class="soft" data-picked aria-live="polite">What is selected:</span>
      {mayChange && <button type="submit" class="btn" data-order="move">Move…</button>}
      <button type="submit" class="btn" formaction="/ui/files/copy">Copy…</button>
      <span class="field-line">
        <button type="submit" class="btn" formaction="/ui/files/share">Share for</button>
        <LinkDays label="Valid for" />
      </span>
      <button type="submit" class="btn" formaction="/ui/files/archive">Download as ZIP</button>
      {mayChange && (
        <button type="submit" class="btn" formaction="/ui/files/delete" data-order="delete">
          Delete
        </button>
      )}
    </form>
  );
}

/** `shown` keeps the layout, which would otherwise flip while uploads change the mix of files. */
function partOf({ prefix, query, cursor, order, look, isGrid, from }: FilesView): string {
  const shown = look !== "" || query !== "" ? "" : isGrid ? "grid" : "list";
  const place = { prefix, q: query, cursor: cursor ?? "", order, look, shown, from: String(from) };
  return filesHref(place, "/ui/part/files");
}

/** The part that a poll replaces. */
export function FilesPart({ view }: { readonly view: FilesView }) {
  const { items } = view;
  return (
    <>
      <HoldNotices holds={view.holds} prefix={view.prefix} />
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

function copiesSentence({ copiesKnown, copies, nodes }: FilesView): string {
  if (!copiesKnown) {
    return "Copy counts are not available yet, because this node has just started.";
  }
  if (copies === null) return "The copies are being counted.";
  if (copies.short === 0) {
    return nodes < replicasDefault
      ? `With ${counted(nodes, "node")}, a file can have at most ${counted(nodes, "copy")}.`
      : "Every block of the pool has all its copies.";
  }
  return copies.least > 0
    ? "Every file can be read, but some blocks of the pool have too few copies now."
    : "Some blocks have no available copy, so some files may be unreadable.";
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
