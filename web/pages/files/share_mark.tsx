// Says with whom a file or folder is shared.

import { isInEffect } from "../../../shared/access/people/pause_reasons.ts";
import type { RowShares } from "../../../shared/jobs/folders/row_shares.ts";
import { counted, listed } from "../base/words.ts";
import type { FilesView } from "./files_view.ts";

/** The page on which a folder is shared. */
export function sharingHref(folder: string): string {
  return `/ui/sharing?${new URLSearchParams({ name: folder })}`;
}

/** Names for those whom some attachments let in, without the visitor. */
export function audienceOf(
  entries: RowShares["own"],
  { people, user }: Pick<FilesView, "people" | "user">,
): string[] {
  const items = entries.map((item) =>
    item.kind === "group-right" && item.user ? { kind: "user-right", id: item.user } : item
  );
  const ids = (
    ...kinds: string[]
  ) => [...new Set(items.filter(({ kind }) => kinds.includes(kind)).map(({ id }) => id))];
  const some = (count: number, noun: string) => count === 0 ? [] : [counted(count, noun)];
  const users = ids("own-folder", "user-right").filter((name) => name !== user);
  const named = users.length > 4 ? users.slice(0, 3) : users;
  return [
    ...ids("setting").map(() => "the public"),
    ...named.map((name) => people.get(name) ?? name),
    ...some(users.length - named.length, "more user"),
    ...ids("group-right").map((name) => `the group ${name}`),
    ...some(ids("link", "file-link").length, "link"),
    ...some(ids("stored-key", "derived-key").length, "access key"),
  ];
}

/** With whom a row of the list is shared; nothing if it is private. */
export function ShareMark({ name, view, isLink = true }: {
  readonly name: string;
  readonly view: Pick<FilesView, "shares" | "people" | "user">;
  readonly isLink?: boolean;
}) {
  const shares = view.shares.get(name);
  if (shares === undefined) return null;
  const paused = audienceOf(shares.own.filter((item) => !isInEffect(item)), view);
  const audience = [
    ...audienceOf(shares.own.filter(isInEffect), view),
    ...paused.map((who) => `${who} (paused)`),
  ];
  const words = audience.length > 0
    ? listed(audience)
    : shares.own.length > 0
    ? "you"
    : "some items inside";
  const href = name.endsWith("/") ? sharingHref(name) : "/ui/links";
  const Tag = isLink ? "a" : "span";
  return (
    <Tag class="share-mark" href={isLink ? href : undefined} title={`Shared: ${words}`}>
      <span class="icon icon-shared"></span>
      <span class="sr">Shared:</span> <span class="mark-words">{words}</span>
    </Tag>
  );
}
