// Remembers the scroll position and the focused link of each history entry, as the browser would
// if every page were a document. Several entries can share a page: its fragments, and the viewer.

import { all } from "../page/elements.ts";
import { fingerprint, randomId } from "../page/storage.ts";

interface Place {
  readonly top: number;
  /** The fingerprint of the focused link's address. */
  readonly link: string | undefined;
}

/** The state of a history entry. Its `place` outlasts a reload. */
interface Entry {
  readonly id: string;
  readonly page: string;
  readonly place?: Place;
}

/** Browsers keep 50 to 100 entries. */
const placesMax = 100;
/** A grid loads its further pages one by one, and the position may be on the last. */
const growthMsMax = 10_000;

/** At `popstate`, the entry that was left can no longer be written. */
const places = new Map<string, Place>();
/** The entry whose content is shown. */
let shown: Entry = { id: "", page: "" };
let scrolling = new AbortController();

const current = (): Entry | undefined => history.state?.id ? history.state : undefined;

/** Takes over the history. `onTraversal` learns whether the new entry needs another page. */
export function startHistory(onTraversal: (needsPage: boolean) => void): void {
  if (current() === undefined) writeEntry("replace", { page: randomId() });
  const isManual = history.scrollRestoration === "manual";
  shown = current() ?? shown;
  if (isManual) restorePlace();
  // The browser restores the position itself after a reload, or a return from another site.
  addEventListener("pageshow", () => setTimeout(() => history.scrollRestoration = "manual"));
  addEventListener("pagehide", () => history.scrollRestoration = "auto");
  // For Firefox, `pagehide` is too late: unless the entry is written now, a reload loses the place.
  addEventListener("beforeunload", savePlace);
  addEventListener("popstate", () => {
    const entry = current();
    // The browser has added an entry for a fragment, and scrolls to it.
    if (entry === undefined) return writeEntry("replace", { page: shown.page });
    onTraversal(entry.page !== shown.page);
    if (entry.id === shown.id) return;
    savePlace();
    if (entry.page === shown.page) restorePlace();
  });
}

/** Records the place in the shown page, which is about to change. */
export function savePlace(): void {
  scrolling.abort();
  const href = document.activeElement?.getAttribute("href");
  const place = { top: scrollY, link: href ? fingerprint(href) : undefined };
  places.delete(shown.id);
  places.set(shown.id, place);
  for (const id of [...places.keys()].slice(0, -placesMax)) places.delete(id);
  if (current()?.id === shown.id) history.replaceState({ ...history.state, place }, "");
}

/** Adds or replaces an entry. Without `page`, it stands for a new page. */
export function writeEntry(
  how: "push" | "replace",
  { url = location.href, page = randomId() }: { readonly url?: string; readonly page?: string },
): void {
  shown = { id: randomId(), page };
  history[`${how}State`](shown, "", url);
}

/** Goes to the address's fragment as the browser does, which also sets `:target`. */
export function goToFragment(): void {
  const { page } = shown;
  location.replace(location.href);
  writeEntry("replace", { page });
}

/** Returns to the place of the current entry, whose page must be shown. */
export function restorePlace(): void {
  shown = current() ?? shown;
  const { top = 0, link } = places.get(shown.id) ?? shown.place ?? {};
  const scroll = () => {
    scrollTo(0, top);
    if (link !== undefined) {
      all("main a[href]").find((one) => fingerprint(one.getAttribute("href") ?? "") === link)
        ?.focus({ preventScroll: true });
    }
    return scrollY >= top - 1;
  };
  if (scroll()) return;
  const own = scrolling = new AbortController();
  const stop = () => own.abort();
  const growth = new ResizeObserver(() => scroll() && stop());
  growth.observe(document.body);
  own.signal.addEventListener("abort", () => growth.disconnect());
  setTimeout(stop, growthMsMax);
  for (const name of ["wheel", "pointerdown", "keydown"]) {
    addEventListener(name, stop, { signal: own.signal, passive: true });
  }
}
