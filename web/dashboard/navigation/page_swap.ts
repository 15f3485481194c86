// Puts a fetched page into the document, and does what a browser does after loading one: it sets
// the title, runs the page's scripts, moves the focus, and has a screen reader read the title.

import { all, loadScript } from "../page/elements.ts";
import { type Arrival, emit } from "../page/events.ts";
import { swapChildren } from "../page/htmx.ts";
import { goToFragment } from "./history_entries.ts";

/** What every page of one build loads. */
const commonAssets = /^\/static\/(style\.css|htmx\.js|dashboard\.js)/;

/** Whether a page has the dashboard's frame. */
export function isFramed(page: Document): boolean {
  return page.querySelector("body > .top") !== null;
}

/** Whether a page needs a new document: after an upgrade, to begin to seed, or for its policy. */
export function needsOwnDocument(next: Document): boolean {
  const basisOf = ({ head, body }: Document) => {
    const assets = [...head.querySelectorAll("script[src], link[href]")]
      .map((each) => each.getAttribute("src") ?? each.getAttribute("href") ?? "")
      .filter((address) => commonAssets.test(address));
    return [assets, Boolean(body.querySelector("#seeding")), Boolean(body.dataset["https"])].join();
  };
  return basisOf(next) !== basisOf(document);
}

/** Replaces the body's content, except for the elements with `hx-preserve`. */
export async function swapPage(next: Document, arrival: Arrival): Promise<void> {
  const { body, documentElement: root } = document;
  emit("leave", null);
  stopDownloads();
  if (isFramed(next)) {
    for (const name of ["data-login-mark", "data-https"]) copyAttribute(name, [next.body, body]);
    copyAttribute("data-theme", [next.documentElement, root]);
    copyAttribute("href", [next, document].map((page) => page.querySelector("link[rel=icon]")));
  } else {
    // A form's result may be a page without the frame. Uploads and events continue behind it.
    for (const kept of body.querySelectorAll(":scope > [hx-preserve]")) {
      next.body.append(kept.cloneNode());
    }
  }
  // The parser has run without scripting, so these have elements instead of text.
  for (const unused of next.body.querySelectorAll("noscript, script")) unused.remove();
  // What a form once did may have been reversed since.
  if (arrival.isReturn) next.querySelector("[data-form-notice][role=status]")?.remove();
  root.setAttribute("data-visited", "");
  document.title = next.title;
  await swapChildren(body, next.body.childNodes);
  for (const script of next.head.querySelectorAll("script[src]")) {
    const source = script.getAttribute("src") ?? "";
    if (!commonAssets.test(source)) void loadScript(source);
  }
  emit("page", arrival);
}

/** Makes the next Tab start at the top, and tells a screen reader which page this is. */
export function announcePage(): void {
  const { body, title } = document;
  body.tabIndex = -1;
  body.focus({ preventScroll: true });
  body.removeAttribute("tabindex");
  const notify: ((text: string) => void) | undefined = Reflect.get(document, "ariaNotify");
  if (notify) return notify.call(document, title);
  // A live region that has just been moved is not watched yet.
  setTimeout(() => document.getElementById("page-title")?.replaceChildren(title), 100);
}

/** Goes to where a new page begins: its fragment, the element with `autofocus`, or its top. */
export function goToStart(): void {
  scrollTo(0, 0);
  const target = document.getElementById(location.hash.slice(1));
  if (target instanceof HTMLDialogElement) return target.showModal();
  if (location.hash !== "") goToFragment();
  if (target === null) document.querySelector<HTMLElement>("[autofocus]:not(dialog *)")?.focus();
}

/** Shows the reason of a refusal, and otherwise stays at `top`. */
export function goToRefusal(top: number): void {
  const reason =
    document.querySelector<HTMLElement>("[aria-invalid=true], [role=alert][autofocus]") ??
      document.querySelector<HTMLElement>("main [role=alert]");
  if (reason === null) return goToStart();
  scrollTo(0, top);
  const dialog = reason.closest("dialog");
  dialog?.removeAttribute("open");
  dialog?.showModal();
  if (reason.tabIndex < 0) reason.tabIndex = -1;
  reason.focus();
}

/** A removed picture or player would keep one of the browser's few connections. */
function stopDownloads(): void {
  for (const element of all("img, video, audio")) {
    if (element instanceof HTMLImageElement && element.complete) continue;
    element.removeAttribute("src");
    if (element instanceof HTMLMediaElement) element.load();
  }
}

function copyAttribute(name: string, [from, to]: readonly (Element | null)[]): void {
  const value = from?.getAttribute(name) ?? null;
  if (value === null) to?.removeAttribute(name);
  else if (to?.getAttribute(name) !== value) to?.setAttribute(name, value);
}
