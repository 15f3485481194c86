// Turns the dashboard's links and forms, and Back and Forward, into visits. The listeners are on
// the window, so that they run after those of scripts that handle a link or form themselves.

import { closest, isPlainClick } from "../page/elements.ts";
import { showFailure } from "../page/failures.ts";
import { isCut } from "../page/node_silence.ts";
import { savePlace, startHistory } from "./history_entries.ts";
import { cancelVisit, isPage, isUploading, pendingCause, visit } from "./visit.ts";

/** The form that the browser is sending itself. */
let nativeForm: HTMLFormElement | undefined;

/** Starts to handle all navigation within the dashboard. */
export function startNavigation(): void {
  startHistory((needsPage) => {
    if (needsPage) void visit(new URL(location.href), { kind: "traversal" });
    else if (pendingCause()?.kind === "traversal") cancelVisit();
  });
  addEventListener("click", followLink);
  addEventListener("submit", sendForm);
}

function followLink(event: MouseEvent): void {
  const link = closest(event, "a[href]:not([target], [download])");
  if (link === null || event.defaultPrevented || !isPlainClick(event)) return;
  // The `href` property of a link in a chart is no string.
  const url = new URL(link.getAttribute("href") ?? "", location.href);
  if (url.hash !== "" && url.href.split("#")[0] === location.href.split("#")[0]) return savePlace();
  if (!isPage(url)) return openApart(link);
  event.preventDefault();
  void visit(url, { kind: "link" });
}

function sendForm(event: SubmitEvent): void {
  const { target: form, submitter } = event;
  if (!(form instanceof HTMLFormElement) || event.defaultPrevented || form === nativeForm) return;
  // A field named "action" or "method" hides the form's property.
  const setting = (name: string) =>
    submitter?.getAttribute(`form${name}`) ?? form.getAttribute(name) ?? "";
  const url = new URL(setting("action"), location.href);
  if (setting("method") === "dialog" || setting("target") !== "") return;
  if (!isPage(url) || setting("enctype") !== "") {
    // The browser's error page would end the document.
    if (isCut()) void submitIfReachable(form, event);
    else openApart(form);
    return;
  }
  event.preventDefault();
  // Browsers send line breaks as CRLF.
  const body = new URLSearchParams(
    [...new FormData(form, submitter)]
      .map(([name, value]) => [name, String(value).replace(/\r?\n/g, "\r\n")]),
  );
  if (setting("method") !== "post") {
    return void visit(Object.assign(url, { search: String(body) }), { kind: "link" });
  }
  const pending = pendingCause();
  if (pending?.kind === "form" && pending.form === form && `${pending.body}` === `${body}`) return;
  void visit(url, { kind: "form", form, body, submitNatively: () => submitNatively(form, event) });
}

async function submitIfReachable(form: HTMLFormElement, event: SubmitEvent): Promise<void> {
  event.preventDefault();
  const signal = AbortSignal.timeout(10_000);
  const status = (await fetch("/health", { signal }).catch(() => undefined))?.status;
  // A form cannot be resubmitted from within its own submit event.
  await new Promise((resolve) => setTimeout(resolve));
  if (status === 502 || status === 504) return showFailure({ status, isChange: false });
  // A poll may have replaced the form meanwhile.
  const { isConnected } = event.submitter ?? form;
  if (status === undefined || !isConnected) return showFailure({ isChange: false });
  submitNatively(form, event);
}

function submitNatively(form: HTMLFormElement, { submitter }: SubmitEvent): void {
  nativeForm = form;
  openApart(form);
  form.requestSubmit(submitter);
  nativeForm = undefined;
}

/** During uploads, opens what is no page in another tab. Seeding resumes by itself. */
function openApart(from: Element): void {
  // At a logout, the browser asks before it ends the uploads.
  if (!isUploading() || from.matches("[action='/logout']")) return;
  from.setAttribute("target", "_blank");
  setTimeout(() => from.removeAttribute("target"));
}
