// Shows why the request of a link, button or form failed, and leaves the page as it is.

import { button, make, parsePage } from "./elements.ts";
import { type HtmxRequest, onHtmx } from "./htmx.ts";

/** A failed request. `status` and `text` are absent if no response arrived. */
interface Failure {
  readonly status?: number | undefined;
  readonly text?: string | undefined;
  readonly isChange: boolean;
}

/** Reports the failures of the requests that htmx sends for the user. */
export function startFailures(): void {
  const report = (sent: HtmxRequest) => {
    const { request, response, text, sourceElement } = sent;
    if (!request || !isUserAction(sent)) return;
    const status = response && response.status >= 400 ? response.status : undefined;
    // Such an element shows the response itself.
    if (sourceElement.hasAttribute(`hx-status:${status}`)) return;
    showFailure({ status, text, isChange: request.method !== "GET" });
  };
  onHtmx("response:error", report);
  onHtmx("error", report);
  onHtmx("before:request", (sent) => isUserAction(sent) && clearFailure());
}

/** Shows the notice, in place of an earlier one. */
export function showFailure(failure: Failure): void {
  clearFailure();
  const notice = make(
    "div",
    { id: "failure", popover: "manual" },
    make("p", {}, describe(failure)),
  );
  notice.setAttribute("role", "alert");
  // It opens another tab, so that this one keeps its passwords and uploads.
  const login = { href: "/login", target: "_blank", className: "btn", onclick: clearFailure };
  if (failure.status === 401) notice.append(make("a", login, "Log in"));
  notice.append(button("Dismiss", clearFailure));
  // Everything outside a modal dialog is inert, so it could be neither announced nor dismissed.
  (document.querySelector("dialog:modal") ?? document.body).append(notice);
  notice.showPopover();
}

/** Removes the notice. */
export function clearFailure(): void {
  document.getElementById("failure")?.remove();
}

/** Failed polls have one notice for the whole page (node_silence.ts). */
function isUserAction({ sourceElement: from }: HtmxRequest): boolean {
  return from.isConnected && !from.matches("#stream, [hx-trigger^='every']");
}

function describe({ status, text = "", isChange }: Failure): string {
  if (status === 401) return "Your login has expired. Log in, then try again here.";
  const reason = reasonIn(text);
  if (reason) return reason;
  if (status !== undefined && status < 500) return `The request was refused (HTTP ${status}).`;
  const cause = status === undefined
    ? "The node did not respond."
    : `The node is unavailable (HTTP ${status}).`;
  return isChange
    ? `${cause} Check whether your change was made before you try again.`
    : `${cause} Try again.`;
}

/** Reads the reason from a problem document or an error page. */
function reasonIn(text: string): string | undefined {
  try {
    const { detail } = JSON.parse(text);
    return typeof detail === "string" ? `${detail.replace(/\.$/, "")}.` : undefined;
  } catch {
    const reasons = "main.failure .head :is(h1, p), main .notice.is-risk";
    return [...parsePage(text).querySelectorAll(reasons)].map((one) => one.textContent).join(" ");
  }
}
