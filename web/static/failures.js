// Shows why a request failed when a script sent it for a button or form. The browser itself shows
// the response to a plain form, which is held back while the node is unreachable. Other scripts
// report a failure with the event `skyring-failure`.

(() => {
  /**
   * A failed request. `status` and `text` are absent if no response arrived.
   * @typedef {{ status?: number, text?: string, isChange: boolean }} Failure
   */

  /** Reads the reason from a problem document or an error page. @param {string} text */
  function reasonIn(text) {
    try {
      const { detail } = JSON.parse(text);
      return typeof detail === "string" ? `${detail.replace(/\.$/, "")}.` : undefined;
    } catch {
      // An inline style in the head would be reported as a violation of the security policy.
      const body = text.replace(/^[^]*?<body/, "<body");
      const page = new DOMParser().parseFromString(body, "text/html");
      return page.querySelector("main.failure h1, main .notice.is-risk")?.textContent;
    }
  }

  /** @param {Failure} failure */
  function describe({ status, text = "", isChange }) {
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

  function clear() {
    document.getElementById("failure")?.remove();
  }

  /** Opens another tab, so that this one keeps what the user has typed. */
  function loginLink() {
    const link = { href: "/login", target: "_blank", className: "btn", textContent: "Log in" };
    return Object.assign(document.createElement("a"), link, { onclick: clear });
  }

  /** @param {Failure} failure */
  function show(failure) {
    clear();
    const message = document.createElement("p");
    message.textContent = describe(failure);
    const close = document.createElement("button");
    close.type = "button";
    close.className = "btn";
    close.textContent = "Dismiss";
    close.addEventListener("click", clear);
    const notice = document.createElement("div");
    notice.id = "failure";
    notice.setAttribute("role", "alert");
    notice.popover = "manual";
    notice.append(message, ...failure.status === 401 ? [loginLink()] : [], close);
    // Everything outside a modal dialog is inert, so it could be neither announced nor dismissed.
    (document.querySelector("dialog:modal") ?? document.body).append(notice);
    notice.showPopover();
  }

  /** live.js reports failed polls, with one notice for the whole page. @param {Event} event */
  const isUserAction = ({ target }) =>
    target instanceof Element && !target.matches("#stream, [hx-trigger^='every']");

  for (const name of ["htmx:response:error", "htmx:error"]) {
    document.addEventListener(name, (event) => {
      const { request, response, text } = /** @type {CustomEvent} */ (event).detail?.ctx ?? {};
      if (!request || !isUserAction(event)) return;
      const status = response?.status >= 400 ? response.status : undefined;
      show({ status, text, isChange: request.method !== "GET" });
    });
  }
  document.addEventListener("htmx:before:request", (event) => {
    if (isUserAction(event)) clear();
  });
  document.addEventListener("submit", clear);

  /** @type {"idle" | "probing" | "resubmitting"} */
  let formState = "idle";
  // The browser's error page would discard what the user typed. This listens on the window, so
  // that it runs after the scripts that send a form themselves.
  addEventListener("submit", async (event) => {
    const { target: form, submitter, defaultPrevented } = event;
    if (!(form instanceof HTMLFormElement) || defaultPrevented || form.method === "dialog") return;
    if (formState === "resubmitting" || !document.body.classList.contains("is-cut")) return;
    event.preventDefault();
    if (formState === "probing") return;
    formState = "probing";
    const signal = AbortSignal.timeout(10_000);
    const status = (await fetch("/health", { signal }).catch(() => undefined))?.status;
    // A form cannot be resubmitted from within its own submit event.
    await new Promise((resolve) => setTimeout(resolve));
    formState = "idle";
    if (status === 502 || status === 504) return show({ status, isChange: false });
    // A poll may have replaced the form meanwhile.
    if (status === undefined || !(submitter ?? form).isConnected) return show({ isChange: false });
    formState = "resubmitting";
    form.requestSubmit(submitter);
    formState = "idle";
  });
  document.addEventListener("skyring-failure", (event) => {
    show(/** @type {CustomEvent} */ (event).detail);
  });
})();
