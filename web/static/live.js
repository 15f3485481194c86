// The dashboard's script besides htmx: events and polls while the page is visible, the age of the
// page when the node does not answer, sheets, and buttons that copy. Without it, pages can be read
// and forms work.
//
// It never runs text as code, and never turns names or file content into markup.

(() => {
  /** The tag of each part's last swap: an unchanged part is not swapped. */
  const seenTags = new WeakMap();
  let answeredAt = Date.now();
  /** Whether the question if the node still answers is on its way. */
  let asking = false;
  let pending = 0;
  let sentAt = 0;

  /** @param {string} selector */
  const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);
  const live = () => document.getElementById("live");

  // ---- the stream of events; htmx closes it when the page is hidden
  let asked = false;
  let streaming = false;
  function watch() {
    if (document.hidden || asked) return;
    document.getElementById("stream")?.dispatchEvent(new CustomEvent("skyring-watch"));
    // htmx may not have processed the page yet. Then it sent no request.
    if (!asked) setTimeout(watch, 200);
  }
  /** @param {Event} event */
  const ofStream = (event) => event.target instanceof Element && event.target.id === "stream";
  document.addEventListener("htmx:before:request", (event) => {
    if (ofStream(event)) asked = true;
  });
  document.addEventListener("htmx:sse:before:connection", (event) => {
    // The page was hidden between the request and the answer, and htmx did not notice.
    if (document.hidden) event.preventDefault();
    else streaming = true;
  });
  document.addEventListener("htmx:sse:close", () => asked = streaming = false);
  document.addEventListener("htmx:finally:request", (event) => {
    if (!ofStream(event) || streaming) return;
    // The node has no free stream for this page, so the page works by polls.
    asked = false;
    setTimeout(watch, 5_000);
  });
  for (const kind of ["member", "file", "block", "phase", "job", "resync"]) {
    document.addEventListener(kind, changed);
  }
  /** Answers many events at once with one request. */
  function changed() {
    if (pending !== 0 || document.hidden) return;
    // Listing a folder again and again would slow down an upload into it.
    const waitMs = document.querySelector("#uploads[data-busy]") === null ? 300 : 2_000;
    pending = setTimeout(() => {
      pending = 0;
      refresh();
    }, waitMs);
  }
  function refresh() {
    for (const part of all("main [data-live]")) part.dispatchEvent(new CustomEvent("pool-changed"));
  }
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) return;
    watch();
    refresh();
  });

  // Back and Forward show a cached page, which may list files that have since been deleted.
  addEventListener("pageshow", ({ persisted }) => {
    const [load] =
      /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
    if (persisted || load?.type === "back_forward") refresh();
  });

  // ---- polls
  document.addEventListener("htmx:before:request", (event) => {
    const poll = event.target instanceof Element && event.target.hasAttribute("data-live");
    if (poll && document.hidden) event.preventDefault();
  });
  document.addEventListener("htmx:before:response", (event) => {
    const target = event.target;
    if (!(target instanceof Element) || !target.matches("[data-live], .share [hx-get]")) return;
    const response = /** @type {CustomEvent} */ (event).detail?.ctx?.response?.raw;
    if (!(response instanceof Response)) return;
    if (response.status < 500) answered();
    else failed();
    const tag = response.headers.get("etag");
    // Loading the page of a renamed folder would abort the uploads, which follow it by themselves.
    const mustWait = response.headers.has("hx-redirect") && all("#uploads[data-open]").length > 0;
    if (response.ok && !mustWait && (tag === null || seenTags.get(target) !== tag)) {
      if (tag !== null) seenTags.set(target, tag);
      return;
    }
    event.preventDefault();
    response.body?.cancel();
  });
  // On a slow line, a poll may wait behind the bytes of an upload. The node is taking those.
  document.addEventListener("skyring-sent", () => answeredAt = sentAt = Date.now());
  document.addEventListener("htmx:error", failed);
  document.addEventListener("htmx:after:swap", enliven);

  function answered() {
    answeredAt = Date.now();
    const cut = document.getElementById("cut");
    if (cut !== null) cut.hidden = true;
    document.body.classList.remove("is-cut");
  }
  function failed() {
    const cut = document.getElementById("cut");
    if (cut === null || Date.now() - sentAt < 2_000) return;
    cut.hidden = false;
    document.body.classList.add("is-cut");
    showAge();
  }
  /** The duration of the last health check. An upload can delay it by seconds in a router queue. */
  let checkMs = 0;
  /** Asks a silent node for a sign of life, so that a dead page is grey within four seconds. */
  async function checkAnswer() {
    if (document.hidden || asking || Date.now() - answeredAt < 2_000) return;
    asking = true;
    const startedAt = Date.now();
    const late = setTimeout(failed, 1_500 + 2 * checkMs);
    try {
      const answer = await fetch("/health", { signal: AbortSignal.timeout(10_000) });
      checkMs = Date.now() - startedAt;
      if (!answer.ok) failed();
      // What is old turns current with its next swap. Other pages have nothing to wait for.
      else if (live() === null || document.getElementById("cut")?.hidden !== false) answered();
      else refresh();
    } catch {
      failed();
    } finally {
      clearTimeout(late);
      asking = false;
    }
  }
  function showAge() {
    for (const place of all("[data-cut-age]")) {
      place.textContent = `${Math.max(1, Math.round((Date.now() - answeredAt) / 1000))} s`;
    }
  }
  setInterval(() => {
    if (document.getElementById("cut")?.hidden === false) showAge();
    checkAnswer();
  }, 500);

  // ---- buttons and sheets
  document.addEventListener("click", (event) => {
    const from = event.target instanceof Element ? event.target : null;
    const copy = from?.closest("[data-copy]");
    if (copy instanceof HTMLElement) copyText(copy);
    const heal = from?.closest("[data-heal]");
    if (heal instanceof HTMLButtonElement) healPool(heal);
    if (from?.closest("[data-try]") !== null && from !== null) refresh();
    for (const menu of all(".menu[open]")) {
      const button = menu.querySelector("summary");
      if (button?.contains(from)) continue;
      menu.removeAttribute("open");
      // A sheet returns the focus to where it was, and the menu's links are hidden by then.
      if (menu.contains(from)) button?.focus();
    }
    const opener = from?.closest("[data-sheet]");
    const sheet = document.getElementById(opener?.getAttribute("data-sheet") ?? "");
    if (sheet instanceof HTMLDialogElement) {
      event.preventDefault();
      sheet.showModal();
    }
    // A sheet that its address shows is not open as a dialog. Its link hides it.
    const open = from?.closest("[data-close]")?.closest("dialog[open]");
    if (open instanceof HTMLDialogElement) {
      event.preventDefault();
      open.close();
    }
    // A click outside the sheet's content hits the dialog itself.
    if (from instanceof HTMLDialogElement) from.close();
  });

  document.addEventListener("keydown", ({ key }) => {
    if (key === "Escape") all(".menu[open] > summary").forEach((button) => button.click());
  });

  // ---- over plain HTTP, the browser may block a download without telling the page
  const downloads = "a[download], a[href*='download=1'], [formaction^='/ui/files/archive']";
  document.addEventListener("click", ({ target }) => {
    const notice = document.getElementById("plain-download");
    if (isSecureContext || notice === null || !(target instanceof Element)) return;
    notice.textContent = target.closest(downloads) ? notice.dataset["text"] ?? "" : "";
  }, true);

  // ---- a script that few people need comes when its box is opened
  document.addEventListener("toggle", ({ target: box }) => {
    const source = box instanceof HTMLDetailsElement && box.open && box.dataset["script"];
    if (!(box instanceof HTMLDetailsElement) || !source) return;
    delete box.dataset["script"];
    const script = document.createElement("script");
    script.src = source;
    document.head.append(script);
  }, true);

  document.addEventListener("toggle", ({ target }) => {
    if (target instanceof Element && target.matches(".confirm[open]")) {
      target.scrollIntoView({ block: "nearest" });
    }
  }, true);

  /** @param {HTMLElement} button */
  async function copyText(button) {
    const text = button.dataset["copy"] ?? "";
    const said = button.textContent;
    try {
      await navigator.clipboard.writeText(text);
      button.textContent = "Copied";
    } catch {
      // Without permission, or over plain HTTP, only selected text can be copied.
      const place = button.parentElement?.querySelector("input, code");
      if (place instanceof HTMLInputElement) place.select();
      else if (place) getSelection()?.selectAllChildren(place);
      button.textContent = document.execCommand("copy") ? "Copied" : "Selected";
    }
    setTimeout(() => button.textContent = said, 1500);
  }

  /** Shows the progress of a heal order, line by line. @param {HTMLButtonElement} button */
  async function healPool(button) {
    const place = button.parentElement?.querySelector("[data-heal-says]");
    /** @param {string} words */
    const say = (words) => place && (place.textContent = words);
    button.disabled = true;
    say("asking every node …");
    try {
      const answer = await fetch("/api/heal", { method: "POST" });
      if (!answer.ok || answer.body === null) {
        say((await answer.json()).detail ?? "The node refused the request.");
        return;
      }
      let rest = "";
      let report = false;
      const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
      for (;;) {
        const { done, value } = await reader.read();
        if (done) break;
        const lines = (rest + value).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines) {
          const told = JSON.parse(line);
          report = told.kind === "report";
          say(healWords(told));
        }
      }
      if (report) {
        const { status, summary } = await (await fetch("/api/health")).json();
        if (status === "warning" || status === "critical") say(`${place?.textContent} ${summary}`);
      } else say("The connection was lost before the report arrived; try again.");
    } catch {
      say("The node is not responding; try again.");
    } finally {
      button.disabled = false;
    }
  }

  /** @param {Record<string, number | string>} told */
  function healWords(told) {
    /** @param {string} field @param {string} noun */
    const counted = (field, noun) => `${told[field]} ${noun}${told[field] === 1 ? "" : "s"}`;
    if (told["kind"] !== "report") {
      return `${told["nodesDone"]} of ${counted("nodes", "node")} checked, ` +
        `${counted("blocksRestored", "block")} restored, ${told["blocksWanted"]} wanted`;
    }
    const dead = Number(told["nodesDead"]);
    const lost = Number(told["blocksLost"]);
    const offline = dead > 0 ? `, ${dead} offline` : "";
    return `Done: ${counted("nodesChecked", "node")} checked${offline}, ` +
      `${counted("blocksRestored", "block")} restored, ${lost > 0 ? lost : "none"} lost.`;
  }

  /** Shows the elements that need a script. */
  function enliven() {
    for (const each of all("button[data-copy], [data-heal], [data-script]")) each.hidden = false;
    // These are shown from the start, or the list below them would jump.
    for (const button of all("[data-pick]")) button.removeAttribute("disabled");
  }

  // htmx processes the page from a timer, and a busy browser handles keys and clicks before timers.
  // Those would be lost. The stream is left to the timer: processed twice, it would connect twice.
  // @ts-ignore: htmx is a global of its own script
  for (const part of all("main, #find")) htmx.process(part);
  document.addEventListener("DOMContentLoaded", () => {
    // Some of these elements need the scripts that come after this one.
    enliven();
    setTimeout(watch);
  });
})();
