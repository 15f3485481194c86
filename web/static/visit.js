// Lets uploads and seeding go on while one visits other pages. A browser ends both with their
// document. So as long as one of them runs, links and forms of the dashboard fill this document
// anew. So does a form with `data-keeps-input`, whose text must survive a failed request. Otherwise
// they work as everywhere.

(() => {
  const isUploading = () => document.querySelector("#uploads[data-open]") !== null;
  const root = document.documentElement;
  const isKept = () => isUploading() || root.hasAttribute("data-seeding");
  /** Without a service worker, a failed navigation would also take away the offline files. */
  const needsThisTab = () =>
    isKept() || root.hasAttribute("data-keeps-files") && !navigator.serviceWorker?.controller;
  const isCut = () => document.body.classList.contains("is-cut");
  /** @param {URL} detail */
  const reportUnreachable = (detail) =>
    document.dispatchEvent(new CustomEvent("skyring-unreachable", { detail }));
  /** @param {object} detail as described in failures.js */
  const reportFailure = (detail) =>
    document.dispatchEvent(new CustomEvent("skyring-failure", { detail }));
  const here = () => location.pathname + location.search;
  /** The address whose content is shown. Places inside a page have the same one. */
  let shown = here();
  useResultAddress();
  /** The answer to an earlier click may come after that to the last one. */
  let visits = 0;
  /** @param {URL} url */
  const isPage = ({ pathname }) =>
    pathname === "/" || pathname === "/api/docs" ||
    (pathname.startsWith("/ui/") &&
      !/^\/ui\/(files\/archive$|preview\/|(account\/)?sso\b)|\.svg$/.test(pathname));
  const common = /\/static\/(style\.css|htmx\.js|live\.js|files\.js)/;
  /** Changes when the node is upgraded. @param {Document} page */
  const assetsOf = (page) =>
    [...page.head.querySelectorAll("script[src], link[href]")]
      .map((each) => each.getAttribute("src") ?? each.getAttribute("href") ?? "")
      .filter((address) => common.test(address)).join();

  /** @param {URL} url @param {RequestInit & { isBack?: boolean }} [options] */
  async function visit(url, { isBack = false, ...init } = {}) {
    const number = ++visits;
    // A request to a machine that is switched off can take minutes to fail.
    const wasCut = isCut();
    if (wasCut) reportUnreachable(url);
    const asked = fetch(url, { ...init, headers: { accept: "text/html" } });
    const answer = await asked.catch(() => undefined);
    const text = await answer?.text().catch(() => undefined);
    if (number !== visits) return;
    const isChange = init.method !== undefined;
    // For a page that cannot be loaded, a browser with offline files shows those instead.
    const hasFallback = !isChange && root.hasAttribute("data-keeps-files");
    if (answer === undefined || text === undefined) {
      if (!wasCut) reportUnreachable(url);
      if (!hasFallback) reportFailure({ isChange });
      return;
    }
    const next = new DOMParser().parseFromString(text, "text/html");
    const isBareError = !answer.ok && next.getElementById("uploads") === null;
    // The login form would replace what the user has typed.
    if (isBareError && (isChange || answer.status !== 401) && !hasFallback) {
      reportFailure({ status: answer.status, text, isChange });
      return;
    }
    // The login form has no place for uploads. The browser asks before it leaves them.
    const isUpgraded = init.method === undefined && assetsOf(next) !== assetsOf(document);
    if (next.getElementById("uploads") === null || (isUpgraded && !isUploading())) {
      if (init.method === undefined) location.assign(url);
      else location.reload();
      return;
    }
    // What a form answers without a redirect has no address.
    if (!isBack && (init.method === undefined || answer.redirected)) {
      const isSame = answer.url === location.origin + here();
      history.replaceState({ top: scrollY }, "");
      history[isSame ? "replaceState" : "pushState"](null, "", answer.url + url.hash);
    }
    shown = here();
    root.setAttribute("data-visited", "");
    document.dispatchEvent(new CustomEvent("skyring-leave"));
    // @ts-ignore: htmx is a global of its own script
    await htmx.swap({
      text,
      target: document.body,
      sourceElement: document.body,
      swap: "innerHTML",
    });
    document.title = next.title;
    const theme = next.documentElement.getAttribute("data-theme");
    if (theme === null) root.removeAttribute("data-theme");
    else root.setAttribute("data-theme", theme);
    runScripts(next.head);
    useResultAddress();
    const place = document.getElementById(url.hash.slice(1)) ??
      document.querySelector("main [autofocus]:not(dialog *)") ?? document.getElementById("main");
    if (place instanceof HTMLDialogElement) return place.showModal();
    if (!(place instanceof HTMLElement)) return;
    if (place.tabIndex < 0) place.tabIndex = -1;
    place.focus({ preventScroll: true });
    if (url.hash === "") scrollTo(0, isBack ? history.state?.top ?? 0 : 0);
    else place.scrollIntoView();
  }

  /** Shows the list's URL after a form is sent, so that a reload does not send it again. */
  function useResultAddress() {
    const address = document.querySelector("[data-address]")?.getAttribute("data-address");
    if (address) history.replaceState(null, "", address);
    shown = here();
  }

  /** Runs the scripts that only this page has. @param {HTMLHeadElement} head */
  function runScripts(head) {
    for (const { src } of head.querySelectorAll("script")) {
      if (common.test(src)) continue;
      document.querySelector(`script[src="${CSS.escape(src)}"]`)?.remove();
      const script = document.createElement("script");
      script.src = src;
      document.head.append(script);
    }
  }

  /**
   * Opens what is no page in another tab, this time only. Seeding needs none, because it resumes.
   * @param {Element} from
   */
  function openApart(from) {
    if (!isUploading()) return;
    from.setAttribute("target", "_blank");
    setTimeout(() => from.removeAttribute("target"));
  }

  document.addEventListener("click", (event) => {
    const link = event.target instanceof Element ? event.target.closest("a[href]") : null;
    const isPlain = event.button === 0 &&
      !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
    if (link === null || event.defaultPrevented || !isPlain || !needsThisTab()) return;
    const url = new URL(link.getAttribute("href") ?? "", document.baseURI);
    const isHere = url.pathname + url.search === here();
    if (link.matches("[target], [download]") || (isHere && url.hash !== "")) return;
    if (url.origin !== location.origin || !isPage(url)) {
      openApart(link);
      return;
    }
    event.preventDefault();
    visit(url);
  });

  document.addEventListener("submit", (event) => {
    const { target: form, submitter } = event;
    if (!(form instanceof HTMLFormElement) || event.defaultPrevented) return;
    const protectsTab = needsThisTab() && (form.method === "get" || isCut());
    if (!isKept() && !protectsTab && !form.hasAttribute("data-keeps-input")) return;
    const given = submitter?.getAttribute("formaction") ?? form.getAttribute("action") ?? "";
    const url = new URL(given, document.baseURI);
    if (url.pathname === "/logout") return; // the browser asks before it ends the uploads
    // These respond with a standalone page that is shown only once, so it must not be fetched.
    if (url.pathname.startsWith("/ui/account/second-factor/")) return;
    if (!isPage(url)) {
      openApart(form);
      return;
    }
    event.preventDefault();
    const fields = [...new FormData(form, submitter)].map(([name, value]) => [name, String(value)]);
    const body = new URLSearchParams(fields);
    if (form.method === "post") visit(url, { method: "POST", body });
    else visit(new URL(`?${body}`, url));
  });

  addEventListener("popstate", () => {
    if (here() === shown) return;
    if (needsThisTab()) visit(new URL(location.href), { isBack: true });
    else location.reload();
  });
})();
