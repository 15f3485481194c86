// Ctrl-K on any page: finds pages, nodes and files by words. web/static/find.js opens the box, and
// the arrow keys go through what was found. The field has no type "search", because Escape would
// only empty it, and leave the box open.

import { formatSize } from "../../../shared/base/units.ts";
import type { FileRow } from "./pool_view.ts";
import { fileHref, indexingWords } from "./words.ts";

/** Search results. `places` has the URL and name of each matching page, node and folder. */
export interface FoundView {
  readonly query: string;
  readonly places: readonly (readonly [href: string, name: string])[];
  readonly files: readonly FileRow[];
  readonly isIndexing?: boolean;
  /** The URL of the full search page. Set only if there may be more results than are shown. */
  readonly allHref?: string | undefined;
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
        aria-label="Find a page, a node or a file"
        placeholder="A page, a node, or words in a file's name …"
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
    return <li class="soft">No names contain these words.</li>;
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
