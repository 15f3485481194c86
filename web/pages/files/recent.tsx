// "Recent": who has stored or deleted what, in all folders that the visitor can read.

import { parentOf } from "../../../shared/jobs/folders/attachment.ts";
import type { RecentChange, RecentRename } from "../../../shared/names/recent_changes.ts";
import { visitorName } from "../../../shared/access/people/account_forms.ts";
import { Head } from "../base/frame.tsx";
import { When } from "../base/picture.tsx";
import {
  authorText,
  baseOf,
  capital,
  counted,
  fileHref,
  indexingWords,
  type People,
} from "../base/words.ts";
import { filesHref } from "./file_list.tsx";
import { Icon } from "./photo_grid.tsx";

type Change = RecentChange & { readonly isDeletion: boolean };

export interface RecentView {
  readonly now: number;
  /** The newest first. */
  readonly changes: readonly (Change | RecentRename)[];
  /** Whether the list of changes is complete. False while the file index is being built. */
  readonly isWhole: boolean;
  readonly user: string | undefined;
  readonly home: string | undefined;
  readonly people: People;
}

/** The part that a poll replaces. */
export function RecentPart({ view }: { readonly view: RecentView }) {
  const { changes, isWhole, now } = view;
  const says = !isWhole
    ? indexingWords
    : changes.length === 0
    ? "Nothing has been stored yet. What you and others add or change appears here."
    : "Recent uploads, deletions and renames in all folders that you can access.";
  return (
    <>
      <Head title="Recent" says={says} />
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
  return (
    <p>
      <b>{who}</b> {deed} {latest.map(({ name }, at) => (
        <>
          {at > 0 && (at === files - 1 ? " and " : ", ")}
          <a href={isDeletion ? trash : fileHref(name)}>{baseOf(name)}</a>
        </>
      ))}
      {files > latest.length && (
        <>
          {latest.length > 0 && " and "}
          <a href={isDeletion ? trash : list}>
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
      <b>{who}</b> {verb} {from === undefined ? "a folder" : placeName(from, view)} to{" "}
      <a href={filesHref({ prefix: current })}>{placeName(to, view)}</a>
    </p>
  );
}

function placeName(folder: string, { home }: RecentView): string {
  const isOwn = home !== undefined && folder.startsWith(home);
  return (isOwn ? folder.replace(/^[^/]+/, "My files") : folder).slice(0, -1);
}

function wordsOf(
  { by, isDeletion }: Pick<Change, "by" | "isDeletion">,
  { user, people }: RecentView,
): [string, string] {
  if (by === visitorName) return ["A visitor", "used an upload link for"];
  // Neither the admin token nor a lifecycle rule leaves a name.
  const who = by === undefined ? "Somebody" : by === user ? "You" : authorText(by, people);
  return [by?.startsWith("key ") ? capital(who) : who, isDeletion ? "deleted" : "saved"];
}
