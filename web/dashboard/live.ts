// Keeps the live parts of a page current: by the node's events and by polls, while it is visible.

import { pendingCause, visit } from "./navigation/visit.ts";
import { all, closest } from "./page/elements.ts";
import { emit, on } from "./page/events.ts";
import { htmx, type HtmxRequest, onHtmx } from "./page/htmx.ts";
import { noteAnswer, noteSilence, watchNode } from "./page/node_silence.ts";

/** The tag of each part's last swap: an unchanged part is not swapped. */
const seenTags = new WeakMap<Element, string>();
let refreshTimer: ReturnType<typeof setTimeout> | undefined;
let stream: "closed" | "asked" | "open" = "closed";

/** Starts the stream of events, and filters the responses to polls. */
export function startLiveParts(): void {
  startStream();
  for (const kind of ["member", "file", "block", "phase", "job", "resync"]) {
    document.addEventListener(kind, refreshSoon);
  }
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) return;
    openStream();
    refresh();
  });
  // Back from another site shows a cached page, which may list files that have been deleted.
  addEventListener("pageshow", ({ persisted }) => {
    const [load] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
    if (persisted || load?.type === "back_forward") refresh();
  });
  document.addEventListener("click", (event) => closest(event, "[data-try]") && refresh());
  onHtmx("before:request", ({ sourceElement }, event) => {
    if (document.hidden && sourceElement.hasAttribute("data-live")) event.preventDefault();
  });
  onHtmx("before:response", (sent, event) => {
    if (shouldSwap(sent)) return;
    event.preventDefault();
    void sent.response?.raw.body?.cancel();
  });
  onHtmx("error", ({ sourceElement }) => sourceElement.isConnected && noteSilence());
  on("page", noteAnswer);
  watchNode(refresh);
  // htmx processes the page from a timer, and a busy browser handles keys and clicks before timers.
  // Those would be lost. The stream is left to the timer: processed twice, it would connect twice.
  for (const part of all("main, #find")) htmx().process(part);
}

function startStream(): void {
  const isStream = ({ sourceElement }: HtmxRequest) => sourceElement.id === "stream";
  onHtmx("before:request", (sent) => {
    if (isStream(sent)) stream = "asked";
  });
  document.addEventListener("htmx:sse:before:connection", (event) => {
    // The page was hidden between the request and the response, and htmx did not notice.
    if (document.hidden) event.preventDefault();
    else stream = "open";
  });
  // htmx closes the stream when the page is hidden.
  document.addEventListener("htmx:sse:close", () => stream = "closed");
  onHtmx("finally:request", (sent) => {
    if (!isStream(sent) || stream === "open") return;
    // The node has no free stream for this page, so the page works by polls.
    stream = "closed";
    setTimeout(openStream, 5_000);
  });
  setTimeout(openStream);
}

function openStream(): void {
  if (document.hidden || stream !== "closed") return;
  document.getElementById("stream")?.dispatchEvent(new CustomEvent("skyring-watch"));
  // htmx may not have processed the page yet. Then it sent no request.
  if (stream === "closed") setTimeout(openStream, 200);
}

/** Answers many events at once with one request. */
function refreshSoon(): void {
  if (document.hidden) return;
  // Listing a folder again and again would slow down an upload into it.
  const waitMs = document.querySelector("#uploads[data-busy]") === null ? 300 : 2_000;
  refreshTimer ??= setTimeout(() => {
    refreshTimer = undefined;
    refresh();
  }, waitMs);
}

function refresh(): void {
  for (const part of all("main [data-live]")) part.dispatchEvent(new CustomEvent("pool-changed"));
}

/** Whether htmx should use a response. A redirect becomes a visit instead. */
function shouldSwap({ sourceElement: part, response }: HtmxRequest): boolean {
  if (response === undefined) return true;
  // The page that asked has been left.
  if (!part.isConnected) return false;
  const { status, ok, headers } = response.raw;
  const isPoll = part.matches("[data-live], .share [hx-get]");
  if (isPoll) (status < 500 ? noteAnswer : noteSilence)();
  const onward = headers.get("hx-redirect");
  if (onward !== null) {
    if (part instanceof HTMLFormElement) emit("accepted", part);
    const url = new URL(onward, location.href);
    if (pendingCause() === undefined) void visit(url, { kind: isPoll ? "refresh" : "link" });
    return false;
  }
  if (!isPoll) return true;
  const tag = headers.get("etag");
  if (!ok || tag !== null && seenTags.get(part) === tag) return false;
  if (tag !== null) seenTags.set(part, tag);
  return true;
}
