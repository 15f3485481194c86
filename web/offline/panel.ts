// The list of offline files. It needs nothing from a node, so it opens in any dashboard page even
// after the pool has become unreachable.

import { formatSize } from "../../shared/base/units.ts";
import { counted, whole } from "../../shared/base/words.ts";
import { foldForSearch } from "../../shared/names/search_fold.ts";
import { escapeMarkup } from "../charts/svg.ts";
import type { Mark, OfflineFile, OfflineState } from "../tab/offline_store.ts";
import { fileUrl } from "./file_response.ts";
import { isMarked } from "./listing.ts";

const rowsPerMarkMax = 200;

/** The fixed parts of the panel. `exit` is the markup of the control that leaves it. */
export function panelMarkup(exit: string): string {
  return `<div class="sheet-head">
      <h1 class="sheet-title" id="offline-title">Offline files</h1>
      <p>These copies are not a backup. The browser may delete them at any time, and they are
        removed when your session ends.</p>
    </div>
    <div class="sheet-body">
      <p role="status"></p>
      <p role="alert" class="is-risk tone"></p>
      <p data-idle hidden></p>
      <p data-no-worker hidden>If the pool is unreachable, you can save these files only from a tab
        that is already open. Reopening the page and playing videos require HTTPS with a trusted
        certificate, or localhost.</p>
      <video controls playsinline autoplay hidden></video>
      <input class="input" type="search" aria-label="Filter by name" placeholder="Filter by name">
      <div data-list></div>
    </div>
    <div class="sheet-foot">
      <button class="btn" type="button" data-retry>Check now</button>${exit}
    </div>`;
}

/** The marks, each with those of its files whose names contain `filter`. */
export function listMarkup(
  state: OfflineState | undefined,
  { files, filter }: { readonly files: readonly OfflineFile[]; readonly filter: string },
): string {
  if (state === undefined) return "<p>No files are kept in this browser.</p>";
  if (state.isLoggedOut) return `<p><a href="/login">Log in</a> to download your files again.</p>`;
  return state.marks.map((mark) => {
    const own = files.filter(({ name }) => isMarked(name, [mark]));
    const found = own.filter(({ name }) => foldForSearch(name).includes(foldForSearch(filter)));
    const rows = found.slice(0, rowsPerMarkMax).map((file) => rowMarkup(file, { mark, state }));
    const more = found.length - rows.length;
    const name = escapeMarkup(mark.name);
    return `<section>
      <header><h2>${name} <small>${summaryOf(own, state)}</small></h2>
        <button class="btn" type="button" data-remove="${name}">Stop keeping</button></header>
      <ul>${rows.join("")}</ul>
      ${more > 0 ? `<p class="quiet">Use the filter to find ${whole(more)} more.</p>` : ""}
    </section>`;
  }).join("");
}

function summaryOf(files: readonly OfflineFile[], { cursor }: OfflineState): string {
  if (files.length === 0) {
    return cursor === undefined ? "not listed yet" : "empty, deleted or no longer shared with you";
  }
  const sizes = files.flatMap(({ stored }) => stored?.size ?? []);
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  return `${whole(sizes.length)} of ${counted(files.length, "file")} available, ${
    formatSize(bytes)
  }`;
}

function rowMarkup(
  file: OfflineFile,
  { mark, state }: { readonly mark: Mark; readonly state: OfflineState },
): string {
  const label = escapeMarkup(file.name.slice(mark.name.lastIndexOf("/") + 1));
  const reason = file.size >= (state.refusedBytes ?? Infinity) ? "does not fit" : "not downloaded";
  if (file.stored === undefined) return `<li><span>${label}</span> <small>${reason}</small></li>`;
  const note = file.stored.cid === file.cid ? "" : `, newer version ${reason}`;
  const [url, name] = [fileUrl(file, state), file.name].map(escapeMarkup);
  // With the `download` attribute, browsers would bypass the service worker.
  return `<li data-name="${name}"><a href="${url}" target="_blank">${label}</a>
    <small>${formatSize(file.stored.size)}${note}</small>
    <a href="${url}&amp;download" target="_self" aria-label="Save ${label}">Save</a></li>`;
}
