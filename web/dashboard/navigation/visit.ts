// Loads a page, or sends a form, without ending the document: uploads and seeding would end with
// it. A request that fails leaves the page and its input as they are.
//
// Only the last visit is shown. A form's request is never aborted, because the node may have acted.

import { visitHeader } from "../../../shared/access/people/session_rules.ts";
import { type LateResponse, lateType } from "../../../shared/api/late_response.ts";
import { parsePage } from "../page/elements.ts";
import { emit } from "../page/events.ts";
import { clearFailure, showFailure } from "../page/failures.ts";
import { isCut } from "../page/node_silence.ts";
import { restorePlace, savePlace, writeEntry } from "./history_entries.ts";
import {
  announcePage,
  goToRefusal,
  goToStart,
  isFramed,
  needsOwnDocument,
  swapPage,
} from "./page_swap.ts";

/** Why a page is loaded. `refresh` replaces the shown one unasked, and keeps the place in it. */
export type Cause =
  | { readonly kind: "link" | "traversal" | "refresh" }
  | {
    readonly kind: "form";
    readonly form: HTMLFormElement;
    readonly body: URLSearchParams;
    /** Lets the browser send the form again, because its response is a download. */
    submitNatively(): void;
  };

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** The address after any redirects that the browser has followed. */
  readonly url: URL;
  readonly isRedirected: boolean;
}

/** These are downloads, or lead to another site. */
const notPages = /^\/ui\/(.*\/archive$|audit\/export|preview\/|(account\/)?sso\b)|\.(svg|js)$/;

let running: { readonly cause: Cause; readonly stop: AbortController } | undefined;
let refreshTimer: ReturnType<typeof setTimeout> | undefined;

const root = () => document.documentElement;

/** Whether an address is a page of this dashboard. */
export function isPage({ origin, pathname }: URL): boolean {
  return origin === location.origin && /^\/($|api\/docs$|ui\/)/.test(pathname) &&
    !notPages.test(pathname);
}

/** Whether the end of the document would lose uploads. */
export function isUploading(): boolean {
  return document.querySelector("#uploads[data-open]") !== null;
}

/** The cause of the visit that is waiting for its response. */
export function pendingCause(): Cause | undefined {
  return running?.cause;
}

/** Ends the running visit, whose response is then ignored. */
export function cancelVisit(): void {
  running?.stop.abort();
  running = undefined;
  clearTimeout(refreshTimer);
  root().removeAttribute("aria-busy");
}

/** Shows the page at `url`, or the reason why it cannot. Never rejects. */
export async function visit(url: URL, cause: Cause): Promise<void> {
  if (!isPage(url)) return location.assign(url);
  cancelVisit();
  clearFailure();
  const own = running = { cause, stop: new AbortController() };
  root().setAttribute("aria-busy", "true");
  // A request to a machine that is switched off can take minutes to fail.
  const wasCut = isCut() && cause.kind !== "form";
  if (wasCut) emit("unreachable", url);
  const answer = await request(url, own).catch(() => undefined);
  if (answer === "download") {
    if (running !== own) return;
    cancelVisit();
    return cause.kind === "form" ? cause.submitNatively() : location.assign(url);
  }
  if (cause.kind === "form" && answer && answer.status < 400) emit("accepted", cause.form);
  if (running !== own) return;
  const onward = answer?.headers.get("location");
  if (onward) {
    cancelVisit();
    return await visit(new URL(onward, url), { kind: "link" });
  }
  if (answer !== undefined) await show(answer, cause);
  else if (cause.kind === "form" || !root().hasAttribute("data-keeps-files")) {
    showFailure({ isChange: cause.kind === "form" });
  } else if (!wasCut) emit("unreachable", url);
  if (running !== own) return;
  cancelVisit();
  const seconds = Number(answer?.headers.get("refresh"));
  if (seconds > 0) {
    refreshTimer = setTimeout(visit, seconds * 1_000, new URL(location.href), { kind: "refresh" });
  }
}

async function request(
  asked: URL,
  { cause, stop }: NonNullable<typeof running>,
): Promise<Answer | "download"> {
  const response = await fetch(
    asked,
    cause.kind === "form"
      ? {
        method: "POST",
        body: cause.body,
        headers: { accept: `text/html, ${lateType}`, [visitHeader]: "1" },
      }
      : { signal: stop.signal, headers: { accept: "text/html" } },
  );
  const url = Object.assign(new URL(response.url || asked), { hash: asked.hash });
  const { status, headers, redirected: isRedirected } = response;
  if (headers.get("content-disposition")?.startsWith("attachment")) {
    void response.body?.cancel();
    return "download";
  }
  const text = await response.text();
  if (headers.get("content-type") !== lateType) return { status, headers, text, url, isRedirected };
  const late: LateResponse = JSON.parse(text);
  return { ...late, headers: new Headers(late.headers), text: late.body, url, isRedirected };
}

async function show(answer: Answer, { kind }: Cause): Promise<void> {
  const { status, text, url } = answer;
  const next = parsePage(text);
  const isOtherUser = next.body.dataset["user"] !== document.body.dataset["user"];
  const hasAddress = kind !== "form" || answer.isRedirected;
  if (!hasAddress) {
    // A login form or an error page would replace what the user has typed.
    const hasForm = status === 422 || isFramed(next) && !next.querySelector("main.failure");
    if (status >= 400 && !hasForm) return showFailure({ status, text, isChange: true });
    if (isFramed(next) && isOtherUser) return location.reload();
  } else if (status >= 400 && status !== 401 && !isFramed(next)) {
    if (status >= 500 && root().hasAttribute("data-keeps-files")) return emit("unreachable", url);
    // A gateway's own page offers to start a node.
    if (next.getElementById("no-node") !== null && !isUploading()) return loadDocument(url);
    return showFailure({ status, text, isChange: false });
  } else if (!isFramed(next) || isOtherUser || needsOwnDocument(next) && !isUploading()) {
    return loadDocument(url);
  }
  const top = scrollY;
  const isRefusal = !hasAddress && status >= 400;
  if (kind !== "traversal" && !isRefusal) {
    savePlace();
    // The result of a form gets an entry too, so that Back returns to the form.
    const address = hasAddress ? url.href : undefined;
    const isSame = address !== undefined && new URL(address, url).href === location.href;
    writeEntry(isSame || kind === "refresh" ? "replace" : "push", {
      url: address ?? location.href,
    });
  }
  await swapPage(next, { isRefusal, isReturn: kind === "traversal" });
  if (kind === "refresh") return scrollTo(0, top);
  announcePage();
  if (kind === "traversal") restorePlace();
  else if (isRefusal) goToRefusal(top);
  else goToStart();
}

/** Lets the browser load a page. It asks first if that would lose uploads. */
function loadDocument(url: URL): void {
  // The browser would only scroll to a fragment of the current address.
  if (url.pathname + url.search === location.pathname + location.search) location.reload();
  else location.assign(url);
}
