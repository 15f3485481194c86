// Runs the worker that seeds (web/tab/worker.ts) on every page of the dashboard, and shows its sign
// in the header. It starts by itself if this browser was seeding before. While it seeds, visit.js
// keeps the document, so the connections to the nodes stay.
//
// The page "This tab" talks to the worker through two events of the document: it sends
// `skyring-tab-order` (without an order, to get the state) and hears `skyring-tab-word`. On other
// pages, a button with `data-tab-order` starts or pauses it.

(() => {
  /** @typedef {import("../tab/messages.ts").TabOrder} TabOrder */
  /** @typedef {import("../tab/messages.ts").WorkerWord} WorkerWord */

  const sign = () => document.getElementById("seeding");
  const address = sign()?.dataset["worker"];
  if (address === undefined) return;
  const [seedsKey, nameKey] = ["skyring-seeds", "skyring-worker"];
  /**
   * At most this often, a new worker replaces one whose policy lacks the present nodes. A node can
   * repair from this tab only if the two are connected.
   */
  const renewMs = 15_000;
  /** After a new worker could not dial a node either, there is no other try for this time. */
  const beyondMs = 3_600_000;
  /** An order reaches its worker within this time, and that worker must not end before. */
  const orderMs = 3_000;

  /** @type {Worker | undefined} */
  let worker;
  /** @type {Extract<WorkerWord, { t: "state" }> | undefined} */
  let latest;
  let hasFailed = false;
  let renewedAt = -renewMs;
  let orderedAt = -orderMs;
  /** @type {Map<string, number>} */
  const triedAt = new Map();

  /** @template T @param {() => T} use */
  function stored(use) {
    try {
      return use();
    } catch {
      return null; // the browser stores nothing for this site
    }
  }
  const wasSeeding = () => stored(() => localStorage.getItem(seedsKey)) === "yes";
  // The next page of this tab takes over the name, and so the lease of tab_lock.ts without a wait.
  // The name is stored only between two pages, because a duplicated tab gets a copy of the storage.
  const name = stored(() => sessionStorage.getItem(nameKey)) ??
    crypto.getRandomValues(new Uint32Array(2)).join("-");

  function begin() {
    stored(() => sessionStorage.removeItem(nameKey));
    if (worker !== undefined) return worker;
    hasFailed = false;
    worker = new Worker(address ?? "", { type: "module", name });
    worker.addEventListener("message", ({ data }) => hear(data));
    worker.addEventListener("error", ({ message }) => {
      if (latest === undefined) {
        hasFailed = true;
        end();
      }
      hear({ t: "failed", why: message || "its script could not be loaded" });
    });
    return worker;
  }

  function end() {
    worker?.terminate();
    worker = undefined;
  }

  /** @param {WorkerWord} word */
  function hear(word) {
    if (word.t === "beyond") return renew(word.urls);
    if (word.t === "state") {
      const { mode, storage } = word.state;
      if (mode !== latest?.state.mode) {
        const resumes = mode === "running" && storage.kept === "indexeddb";
        stored(() => localStorage.setItem(seedsKey, resumes ? "yes" : "no"));
      }
      latest = word;
    }
    show();
    document.dispatchEvent(new CustomEvent("skyring-tab-word", { detail: word }));
  }

  /** @param {readonly string[]} urls */
  function renew(urls) {
    const now = performance.now();
    const isNew = urls.some((url) => now - (triedAt.get(url) ?? -beyondMs) >= beyondMs);
    if (!isNew || now - renewedAt < renewMs || now - orderedAt < orderMs) return;
    for (const url of urls) triedAt.set(url, now);
    renewedAt = now;
    end();
    begin();
  }

  function show() {
    const seeds = latest === undefined ? wasSeeding() : latest.state.mode === "running";
    document.documentElement.toggleAttribute("data-seeding", seeds && !hasFailed);
    const [link, words] = [sign(), sign()?.querySelector("span")];
    if (!link || !words) return;
    const isConnected = (latest?.state.nodes.length ?? 0) > 0;
    const state = hasFailed ? "Seeding stopped" : isConnected ? "This tab seeds" : "Connecting…";
    const text = seeds ? state : "This tab";
    link.hidden = !seeds && link.hasAttribute("data-hides");
    link.className = seeds ? `seeding tone ${isConnected ? "is-tab" : "is-wanted"}` : "seeding";
    if (words.textContent !== text) words.textContent = text;
  }

  /** Only a page may ask for lasting storage, and only over HTTPS or on localhost. */
  async function askToKeep() {
    const isKept = await navigator.storage?.persist?.().catch(() => false);
    if (isKept) worker?.postMessage({ t: "storage" });
  }

  document.addEventListener("skyring-tab-order", (event) => {
    const order = /** @type {CustomEvent<TabOrder | null>} */ (event).detail;
    const running = begin();
    if (order === null) return latest && hear(latest);
    orderedAt = performance.now();
    running.postMessage(order);
    if (order.t === "start" || order.t === "add") askToKeep();
  });
  document.addEventListener("click", ({ target }) => {
    const t = target instanceof HTMLElement ? target.dataset["tabOrder"] : undefined;
    if (t) document.dispatchEvent(new CustomEvent("skyring-tab-order", { detail: { t } }));
  });
  function resume() {
    if (wasSeeding()) begin();
    show();
  }
  document.addEventListener("htmx:after:swap", () => {
    // A node that answers again can send the worker's script.
    if (hasFailed && performance.now() - renewedAt > renewMs) {
      renewedAt = performance.now();
      resume();
    } else show();
  });
  // Another tab has begun to seed. This one takes over when that one is closed.
  addEventListener("storage", ({ key }) => key === seedsKey && resume());
  addEventListener("pagehide", () => {
    end();
    stored(() => sessionStorage.setItem(nameKey, name));
  });
  addEventListener("pageshow", ({ persisted }) => {
    if (!persisted) return;
    // The page came back from the browser's cache, without its worker.
    if (document.querySelector("[data-tab]") !== null) begin();
    resume();
  });
  stored(() => sessionStorage.removeItem(nameKey));
  resume();
})();
