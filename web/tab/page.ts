// The script of the tab's page. It shows the states of the worker and sends it orders, both through
// web/dashboard/seeding.ts, which keeps the worker running on all pages.

import { numberedName } from "../../shared/base/paths.ts";
import type { TabOrder, TabState, WorkerWord } from "./messages.ts";
import {
  addedMarkup,
  browserMarkup,
  filesMarkup,
  forgetText,
  leadText,
  lookupMarkup,
  notice,
  noticesMarkup,
  quotaNote,
  quotaStep,
  quotaSteps,
  ratesMarkup,
  safetyText,
  sinceMarkup,
  spaceMarkup,
  spaceText,
  sparkMarkup,
  titleText,
} from "./page_words.ts";

const place = document.querySelector("[data-tab]");
if (place !== null) open();

function open(): void {
  let latest: TabState | undefined;
  // The document stays when the visitor goes to another page (visit.ts).
  const left = new AbortController();
  const { signal } = left;
  document.addEventListener("skyring-leave", () => left.abort(), { signal });
  document.addEventListener("skyring-tab-word", (event) => {
    const word = (event as CustomEvent<WorkerWord>).detail;
    if (word.t === "failed") trouble(word.why);
    if (word.t !== "state") return;
    latest = word.state;
    show(word.state, word.mine);
  }, { signal });
  order(null);
  wireButtons(() => latest);
  wireFiles(signal);
  const wanted = new URL(location.href).searchParams.get("keep");
  if (wanted !== null && wanted !== "") {
    // A link on another site may only fill in the name. Only a page of this node may start the job.
    if (cameFromHere()) {
      order({ t: "start" });
      order({ t: "keep", name: wanted.normalize("NFC") });
    } else input("tab-name").value = wanted;
    // The address is cleared, so that a reload does not keep the file again.
    history.replaceState(history.state, "", location.pathname);
  }
}

/** Without an order, it starts the worker and asks for its state. */
function order(what: TabOrder | null): void {
  fill("tab-trouble", "");
  document.dispatchEvent(new CustomEvent("skyring-tab-order", { detail: what }));
}

function cameFromHere(): boolean {
  if (document.documentElement.hasAttribute("data-visited")) return true;
  const from = document.referrer;
  return URL.canParse(from) && new URL(from).origin === location.origin;
}

function wireButtons(latest: () => TabState | undefined): void {
  byId("tab-start").addEventListener("click", () => order({ t: "start" }));
  // The worker queues commands while it loads, so the button need not wait for it.
  byId("tab-start").removeAttribute("disabled");
  byId("tab-pause").addEventListener("click", () => order({ t: "pause" }));
  byId("tab-forget-now").addEventListener("click", () => order({ t: "forget" }));
  byId("tab-forget-ask").addEventListener("click", () => {
    // The dialog must not open with an earlier confirmation.
    const state = latest();
    if (state !== undefined) showSafety({ ...state, sole: { ...state.sole, isConfirmed: false } });
    order({ t: "check" });
  });
  const quota = input("tab-quota");
  quota.addEventListener("input", () => {
    quota.dataset["moving"] = "";
    const state = latest();
    if (state !== undefined) say("tab-space", spaceText(state, chosenQuota(quota)));
  });
  quota.addEventListener("change", () => {
    delete quota.dataset["moving"];
    order({ t: "quota", bytes: chosenQuota(quota) });
  });
  const help = input("tab-help");
  help.addEventListener("change", () => order({ t: "help", on: help.checked }));
  byId("tab-keep").addEventListener("submit", (event) => {
    event.preventDefault();
    const name = input("tab-name").value.trim().normalize("NFC");
    if (name === "") return;
    order({ t: "start" });
    order({ t: "keep", name });
    input("tab-name").value = "";
  });
  byId("tab-find").addEventListener("submit", (event) => {
    event.preventDefault();
    const key = input("tab-key").value.trim().normalize("NFC");
    if (key !== "") order({ t: "look-up", key });
  });
  byId("tab-quota-form").addEventListener("submit", (event) => event.preventDefault());
  byId("main").addEventListener("click", (event) => {
    const from = event.target instanceof Element ? event.target : null;
    const asked = (attribute: string) =>
      from?.closest(`[${attribute}]`)?.getAttribute(attribute) ?? undefined;
    const letGo = asked("data-let-go");
    if (letGo !== undefined) order({ t: "drop", name: letGo });
    const again = asked("data-name-again");
    if (again !== undefined) order({ t: "name", was: again, name: again });
    const both = asked("data-name-both");
    if (both !== undefined) order({ t: "name", was: both, name: numbered(both) });
  });
}

function wireFiles(signal: AbortSignal): void {
  const drop = byId("tab-drop");
  const add = (files: Iterable<File>) => {
    for (const file of files) order({ t: "add", name: file.name.normalize("NFC"), file });
  };
  addEventListener("dragover", (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    drop.classList.add("is-over");
  }, { signal });
  addEventListener("dragleave", (event) => {
    if (event.relatedTarget === null) drop.classList.remove("is-over");
  }, { signal });
  addEventListener("drop", (event) => {
    drop.classList.remove("is-over");
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    add([...event.dataTransfer.files]);
  }, { signal });
  const chooser = document.createElement("input");
  Object.assign(chooser, { type: "file", multiple: true, hidden: true });
  chooser.addEventListener("change", () => {
    add([...chooser.files ?? []]);
    chooser.value = "";
  });
  byId("tab-choose").addEventListener("click", () => {
    // Safari on iOS may fire no change event for an input that is not in the document.
    drop.append(chooser);
    chooser.click();
  });
}

function show(state: TabState, mine: boolean): void {
  const since = sinceMarkup(state);
  byId("tab-since").hidden = since === "";
  fill("tab-since", since);
  say("tab-title", titleText(state));
  say("tab-lead", leadText(state));
  fill("tab-notices", noticesMarkup(state, mine));
  fill("tab-spark", sparkMarkup(state));
  fill("tab-rates", ratesMarkup(state));
  fill("tab-files", filesMarkup(state));
  fill("tab-added", addedMarkup(state));
  fill("tab-bar", spaceMarkup(state));
  fill("tab-browser", browserMarkup(state));
  fill("tab-found", lookupMarkup(state));
  (byId("tab-look-up") as HTMLButtonElement).disabled = state.nodes.length === 0;
  say("tab-quota-note", quotaNote(state));
  say("tab-forget-words", forgetText(state));
  showSafety(state);
  byId("tab-start").hidden = state.mode === "running";
  byId("tab-start").textContent = state.mode === "paused"
    ? "Continue seeding"
    : "Seed from this tab";
  byId("tab-pause").hidden = state.mode !== "running";
  input("tab-help").checked = state.help.on;
  const quota = input("tab-quota");
  // The user may be moving the slider, so its value stays.
  if (document.activeElement !== quota) quota.value = String(quotaStep(state.quota));
  const isMoving = "moving" in quota.dataset && document.activeElement === quota;
  say("tab-space", spaceText(state, isMoving ? chosenQuota(quota) : state.quota));
}

function showSafety(state: TabState): void {
  const isRisky = state.sole.blocks + state.sole.uploads > 0;
  say("tab-forget-safety", safetyText(state));
  byId("tab-forget-safety").className = isRisky ? "is-risk tone" : "";
  say("tab-forget-now", isRisky ? "Delete anyway" : "Delete browser data");
}

function trouble(why: string): void {
  fill("tab-trouble", notice("This did not work.", `${why}.`));
  // A refused limit must not stay on the slider.
  input("tab-quota").blur();
  byId("tab-trouble").scrollIntoView({ block: "nearest" });
}

function chosenQuota(slider: HTMLInputElement): number {
  return quotaSteps[Number(slider.value)] ?? quotaSteps[0] ?? 0;
}

function numbered(name: string): string {
  // Windows allows no colon in a name.
  const time = new Date().toTimeString().slice(0, 8).replaceAll(":", "-");
  return numberedName(name, time);
}

function fill(id: string, markup: string): void {
  const element = byId(id);
  // Unchanged parts stay, because a button must not disappear under the pointer.
  if (element.dataset["shown"] === markup) return;
  element.dataset["shown"] = markup;
  element.innerHTML = markup;
}

function say(id: string, text: string): void {
  const element = byId(id);
  if (element.textContent !== text) element.textContent = text;
}

function input(id: string): HTMLInputElement {
  return byId(id) as HTMLInputElement;
}

function byId(id: string): HTMLElement {
  const element = document.getElementById(id);
  if (element === null) {
    throw new Error(`Cannot find element #${id}: this page is outdated; reload it`);
  }
  return element;
}
