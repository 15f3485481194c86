// Runs the worker that seeds (web/tab/worker.ts) on every page of the dashboard, and shows its sign
// in the header. It starts by itself if this browser was seeding before.
//
// The page "This tab" talks to the worker through the events `tab-order` and `tab-word`. On other
// pages, a button with `data-tab-order` starts or pauses it.

import type { WorkerWord } from "../tab/messages.ts";
import { emit, on } from "./page/events.ts";
import { randomId, stored } from "./page/storage.ts";

const sign = () => document.getElementById("seeding");
const [seedsKey, nameKey] = ["skyring-seeds", "skyring-worker"];
/**
 * At most this often, a new worker replaces one that cannot reach the present nodes. A node can
 * repair from this tab only if the two are connected.
 */
const renewMs = 15_000;
/** After a new worker could not dial a node either, there is no other try for this time. */
const beyondMs = 3_600_000;
/** An order reaches its worker within this time, and that worker must not end before. */
const orderMs = 3_000;

let worker: Worker | undefined;
let latest: Extract<WorkerWord, { t: "state" }> | undefined;
let address = "";
let name = "";
let hasFailed = false;
let renewedAt = -renewMs;
let orderedAt = -orderMs;
const triedAt: Map<string, number> = new Map();

const wasSeeding = () => stored(() => localStorage.getItem(seedsKey)) === "yes";

/** Resumes seeding, if this user may seed. */
export function startSeeding(): void {
  address = sign()?.dataset["worker"] ?? "";
  if (address === "") return;
  // The next document of this tab takes over the name, and so the lease of tab_lock.ts at once. It
  // is stored only between two documents, because a duplicated tab gets a copy of the storage.
  name = stored(() => sessionStorage.getItem(nameKey)) ?? randomId();
  on("tab-order", (order) => {
    const running = begin();
    if (order === null) return latest && hear(latest);
    orderedAt = performance.now();
    running.postMessage(order);
    if (order.t === "start" || order.t === "add") askToKeep();
  });
  document.addEventListener("click", ({ target }) => {
    const t = target instanceof HTMLElement ? target.dataset["tabOrder"] : undefined;
    if (t === "start" || t === "pause") emit("tab-order", { t });
  });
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
    // A page that the browser restores from its cache has no seeding worker, so start one.
    if (document.querySelector("[data-tab]") !== null) begin();
    resume();
  });
  stored(() => sessionStorage.removeItem(nameKey));
  resume();
}

function begin(): Worker {
  stored(() => sessionStorage.removeItem(nameKey));
  if (worker !== undefined) return worker;
  hasFailed = false;
  worker = new Worker(address, { type: "module", name });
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

function end(): void {
  worker?.terminate();
  worker = undefined;
}

function hear(word: WorkerWord): void {
  if (word.t === "beyond") return renew(word.urls);
  if (word.t === "state") {
    const { mode, storage } = word.state;
    const resumes = mode === "running" && storage.kept === "indexeddb";
    // The browser may have deleted the site's data since the mode changed.
    if (resumes ? !wasSeeding() : mode !== latest?.state.mode) {
      stored(() => localStorage.setItem(seedsKey, resumes ? "yes" : "no"));
    }
    latest = word;
  }
  show();
  emit("tab-word", word);
}

function renew(urls: readonly string[]): void {
  const now = performance.now();
  const isNew = urls.some((url) => now - (triedAt.get(url) ?? -beyondMs) >= beyondMs);
  if (!isNew || now - renewedAt < renewMs || now - orderedAt < orderMs) return;
  for (const url of urls) triedAt.set(url, now);
  renewedAt = now;
  end();
  // If the new script fails to load, it is tried again like the first one.
  latest = undefined;
  begin();
}

function show(): void {
  const seeds = latest === undefined ? wasSeeding() : latest.state.mode === "running";
  document.documentElement.toggleAttribute("data-seeding", seeds && !hasFailed);
  const [link, words] = [sign(), sign()?.querySelector("span")];
  if (!link || !words) return;
  const isConnected = (latest?.state.nodes.length ?? 0) > 0;
  const waiting = latest?.state.trouble ? "Not connected" : "Connecting…";
  const state = hasFailed ? "Seeding stopped" : isConnected ? "This tab seeds" : waiting;
  const text = seeds ? state : "This tab";
  link.hidden = !seeds && link.hasAttribute("data-hides");
  link.className = seeds ? `seeding tone ${isConnected ? "is-tab" : "is-wanted"}` : "seeding";
  if (words.textContent !== text) words.textContent = text;
}

/** Only a page may ask for lasting storage, and only over HTTPS or on localhost. */
async function askToKeep(): Promise<void> {
  const isKept = await navigator.storage?.persist?.().catch(() => false);
  if (isKept) worker?.postMessage({ t: "storage" });
}

function resume(): void {
  if (wasSeeding()) begin();
  show();
}
