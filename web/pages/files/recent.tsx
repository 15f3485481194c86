// "Recent": who has stored or deleted what, in all folders that the visitor can read.

import { baseOf, foldersOf, parentOf } from "../../../shared/base/paths.ts";
import type {
  RecentChange,
  RecentQuery,
  RecentRename,
} from "../../../shared/names/recent_changes.ts";
import { visitorName } from "../../../shared/access/people/account_forms.ts";
import { Head, Live, Page, type PageProps } from "../base/frame.tsx";
import { When } from "../base/picture.tsx";
import {
  authorText,
  capital,
  counted,
  fileHref,
  indexingWords,
  type People,
} from "../base/words.ts";
import { filesHref } from "./file_list.tsx";
import { Icon } from "./photo_grid.tsx";
import { SelectField } from "../base/fields.tsx";
import { tokenAuthor } from "../../../shared/jobs/undo/authors.ts";
import { compareNames } from "../../../shared/names/folder_level.ts";
import { shortTrail } from "./trail.ts";
import { RunningTransfers } from "./running_transfers.tsx";

type Change = RecentChange & { readonly isDeletion: boolean };

/** The page's query. The folder "" selects everything that the visitor can read. */
export type RecentFilter = RecentQuery & { readonly folder: string };

export interface RecentView {
  readonly filter: RecentFilter;
  /** The cursor of the next page, if there is one. */
  readonly next: number | undefined;
  /** The authors and subfolders that the filter offers. */
  readonly authors: readonly string[];
  readonly folders: readonly string[];
  readonly now: number;
  /** The newest first. */
  readonly changes: readonly (Change | RecentRename)[];
  /** Whether the list of changes is complete. False while the file index is being built. */
  readonly isWhole: boolean;
  readonly user: string | undefined;
  readonly home: string | undefined;
  readonly people: People;
}

/** The URL of the page, or of its live part. */
export function recentHref(
  { folder, by, before, isDetailed, listsFiles }: RecentFilter,
  path = "/ui/recent",
): string {
  const query = new URLSearchParams({
    ...folder && { folder },
    ...by && { by },
    ...before !== undefined && { before: String(before) },
    ...isDetailed && { details: listsFiles ? "files" : "1" },
  });
  return query.size === 0 ? path : `${path}?${query}`;
}

/** A member's page. Admins see the changes under "Activity". */
export function RecentPage({ view, frame }: PageProps<RecentView>) {
  return (
    <Page view={frame} title="Recent" page="recent">
      <Head
        title="Recent"
        says="Uploads, deletions and renames in the folders that you can access."
      />
      <RunningTransfers isMember />
      <RecentChanges view={view} />
    </Page>
  );
}

/** The filters and the live list. `id` is that of the list. */
export function RecentChanges({ id, view }: { readonly id?: string; readonly view: RecentView }) {
  return (
    <>
      <Filters view={view} />
      <Live id={id} part={recentHref(view.filter, "/ui/part/recent")} seconds={30}>
        <RecentPart view={view} />
      </Live>
    </>
  );
}

function Filters({ view }: { readonly view: RecentView }) {
  const { folder, by } = view.filter;
  const changed = view.changes.map((change) => "to" in change ? change.current : change.folder);
  const above = shortTrail(foldersOf(folder)).filter((name) => name !== null);
  const folders = new Set([...above, ...view.folders, ...changed]);
  folders.delete("");
  const choices = (values: Iterable<string>, label: (value: string) => string) =>
    [...values].map((value) => [value, label(value)] as const)
      .sort(([, one], [, other]) => compareNames(one, other));
  return (
    <form class="tools filters" action="/ui/recent">
      <SelectField
        label="Person"
        name="by"
        value={by}
        options={[["", "Everyone"], ...choices(view.authors, (name) => authorLabel(name, view))]}
      />
      <SelectField
        label="Folder"
        name="folder"
        value={folder}
        options={[["", "All folders"], ...choices(folders, (name) => placeName(name, view))]}
      />
      <button type="submit" class="btn">Filter</button>
    </form>
  );
}

function authorLabel(name: string, { user, people }: RecentView): string {
  if (name === visitorName) return "Visitors with an upload link";
  if (name === tokenAuthor) return "Admin token or automatic task";
  // The start of its ID distinguishes one program's key from another's.
  if (name.startsWith("key ")) return `A program (${name.slice(0, 12)})`;
  return name === user ? "You" : authorText(name, people);
}

/** The part that a poll replaces. */
export function RecentPart({ view }: { readonly view: RecentView }) {
  const { changes, isWhole, now, filter, next } = view;
  const emptyText = filter.folder || filter.by || filter.before !== undefined
    ? "No changes were found."
    : "Nothing has been stored yet. What you and others add or change appears here.";
  return (
    <>
      {!isWhole && <p class="block-end" role="status">{indexingWords}</p>}
      {isWhole && changes.length === 0 && next === undefined && <p>{emptyText}</p>}
      <ul class="changes">
        {changes.map((change) => (
          <li>
            <Icon name={"to" in change ? change.to : change.latest[0]?.name ?? ""} />
            {"to" in change
              ? <RenameLine rename={change} view={view} />
              : <Line change={change} view={view} />}
            <When at={change.at} now={now} />
          </li>
        ))}
      </ul>
      <div class="acts block-s">
        {filter.before !== undefined && (
          <a class="btn" href={recentHref({ ...filter, before: undefined })}>Newest changes</a>
        )}
        {next !== undefined && (
          <a class="btn" rel="next" href={recentHref({ ...filter, before: next })}>Older changes</a>
        )}
      </div>
    </>
  );
}

function Line({ change, view }: { readonly change: Change; readonly view: RecentView }) {
  const { folder, files, latest, isDeletion, arrival } = change;
  const [who, verb] = wordsOf(change, view);
  const deed = arrival === "renamed"
    ? `renamed ${files === 1 ? "a file" : "files"} to`
    : arrival ?? verb;
  const list = filesHref({ prefix: folder, order: "changed" });
  const trash = `/ui/trash?${new URLSearchParams({ prefix: folder })}`;
  const place = placeName(folder, view);
  const details = { folder, by: change.by ?? tokenAuthor, before: change.at + 1, isDetailed: true };
  // This row counts the subfolders that did not fit in the expanded list.
  const isRemainder = change.hasSubfolders && view.filter.isDetailed &&
    view.filter.folder === folder;
  const others = isRemainder ? list : recentHref({ ...details, listsFiles: !change.hasSubfolders });
  return (
    <p>
      <Deed who={who} verb={deed} /> {latest.map(({ name }, at) => (
        <>
          {at > 0 && (at === files - 1 ? " and " : ", ")}
          <a href={isDeletion ? trash : fileHref(name)}>{baseOf(name)}</a>
        </>
      ))}
      {files > latest.length && (
        <>
          {latest.length > 0 && " and "}
          <a href={isDeletion ? trash : others}>
            {counted(files - latest.length, latest.length > 0 ? "more file" : "file")}
          </a>
        </>
      )}
      {folder !== "" && (
        <span class="soft">
          {arrival === "moved" ? " to " : " in "}
          <a href={list}>{place}</a>
        </span>
      )}
    </p>
  );
}

function RenameLine(
  { rename, view }: { readonly rename: RecentRename; readonly view: RecentView },
) {
  const { from, to, current, by } = rename;
  const [who] = wordsOf({ by, isDeletion: false }, view);
  const verb = from !== undefined && parentOf(from) === parentOf(to) ? "renamed" : "moved";
  return (
    <p>
      <Deed who={who} verb={verb} /> {from === undefined ? "a folder" : placeName(from, view)} to
      {" "}
      <a href={filesHref({ prefix: current })}>{placeName(to, view)}</a>
    </p>
  );
}

function Deed({ who, verb }: { readonly who: string | undefined; readonly verb: string }) {
  return who === undefined ? <>{capital(verb)}</> : (
    <>
      <b>{who}</b> {verb}
    </>
  );
}

function placeName(folder: string, { home }: RecentView): string {
  const isOwn = home !== undefined && folder.startsWith(home);
  return (isOwn ? folder.replace(/^[^/]+/, "My files") : folder).slice(0, -1);
}

function wordsOf(
  { by, isDeletion }: Pick<Change, "by" | "isDeletion">,
  { user, people }: RecentView,
): [who: string | undefined, verb: string] {
  if (by === visitorName) return ["A visitor", "used an upload link for"];
  const verb = isDeletion ? "deleted" : "saved";
  // Neither the admin token nor a lifecycle rule leaves a name.
  if (by === undefined) return [undefined, verb];
  const who = by === user ? "You" : authorText(by, people);
  return [by.startsWith("key ") ? capital(who) : who, verb];
}
