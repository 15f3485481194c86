// Ctrl-K on any page: finds pages, actions, nodes and files. web/dashboard/find.ts opens the
// box, and the arrow keys move through the results. The field has no type "search", because Escape
// would only empty it, and leave the box open.

import { formatSize } from "../../../shared/base/units.ts";
import type { Destination } from "./destinations.ts";
import type { FileRow } from "./pool_view.ts";
import { fileHref, indexingWords } from "./words.ts";

/** Search results. `places` are the matching pages, actions, nodes and folders. */
export interface FoundView {
  readonly query: string;
  readonly places: readonly Destination[];
  readonly files: readonly FileRow[];
  readonly isIndexing?: boolean;
  /** The URL of the full search page. Set only if there may be more results than are shown. */
  readonly allHref?: string | undefined;
}

/** Opens the box, for those who have no keyboard or do not know the shortcut. */
export function FindButton() {
  return (
    <button
      class="find-button needs-script"
      type="button"
      data-sheet="find"
      aria-label="Find"
      aria-keyshortcuts="Control+K"
      title="Find a page, an action or a file (Ctrl-K)"
    >
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <circle cx="6.5" cy="6.5" r="4.75" />
        <path d="M10 10l4.5 4.5" />
      </svg>
    </button>
  );
}

/** The box, closed at first. */
export function FindBox() {
  return (
    <dialog class="sheet find" id="find" aria-label="Find">
      <input
        class="input"
        type="text"
        enterkeyhint="search"
        name="q"
        aria-label="Find a page, an action or a file"
        placeholder="A page, an action, or words in a file's name …"
        maxlength={256}
        autocomplete="off"
        hx-get="/ui/part/find"
        hx-trigger="input changed delay:150ms"
        hx-sync="this:replace"
        hx-target="#found"
        hx-swap="innerHTML"
      />
      <ul id="found" class="found"></ul>
    </dialog>
  );
}

/** The list under the field. */
export function FoundPart({ query, places, files, isIndexing, allHref }: FoundView) {
  if (query !== "" && places.length + files.length === 0 && !isIndexing && !allHref) {
    return <li class="soft">No page, action or file matches these words.</li>;
  }
  return (
    <>
      {places.map(([href, name]) => (
        <li>
          <a href={href}>{name}</a>
        </li>
      ))}
      {files.map(({ name, size }) => (
        <li>
          <a href={fileHref(name)}>{name}</a> <span class="soft">{formatSize(size)}</span>
        </li>
      ))}
      {allHref && (
        <li>
          <a href={allHref}>All results…</a>
        </li>
      )}
      {isIndexing && <li class="soft">{indexingWords}</li>}
    </>
  );
}
