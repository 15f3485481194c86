// The script for offline files. web/dashboard/offline_loader.ts loads it into pages, where
// the list is a dialog. In the service worker's page, the list is the whole content.

import { httpFilesCookie } from "../../shared/access/people/session_rules.ts";
import { toHex } from "../../shared/base/hash.ts";
import { contentHeaders, isPlayedType, typeOfName } from "../../shared/files/media_types.ts";
import { reasonOf } from "../tab/key_values.ts";
import { OfflineStore } from "../tab/offline_store.ts";
import { blobOf, canWorkerStream } from "./file_response.ts";
import { isMarked } from "./listing.ts";
import { describeIdleTimeout, labelKeptRows, showSessionEnd } from "./page_hints.ts";
import { listMarkup, panelMarkup } from "./panel.ts";
import { checkSession, type Session } from "./session.ts";
import { joinTabs } from "./tabs.ts";

/** Tells the loader that this browser keeps files. */
const flagKey = "skyring-offline";
/** The selection that web/dashboard/https_switch.ts has brought from the HTTP origin. */
const movedKey = "skyring-offline-moved";
const yearSeconds = 365 * 86_400;
/** Progress is reported for every block, but the list is read at most this often. */
const renderMs = 2_000;

const store = new OfflineStore();
const workers = navigator.serviceWorker as ServiceWorkerContainer | undefined;
const panel = document.querySelector<HTMLElement>("main.offline") ?? createDialog();
const dialog = panel instanceof HTMLDialogElement ? panel : undefined;
panel.innerHTML = panelMarkup(
  dialog
    ? `<button class="btn" type="button" data-close autofocus>Close</button>`
    : `<a class="btn" href="/?wait">Open the dashboard</a>`,
);
const [filter, player] = [find<HTMLInputElement>("input"), find<HTMLVideoElement>("video")];
let lastSession: Session | undefined;
let shown = { markup: "", at: 0 };

const takeOver = joinTabs(store, {
  onEmpty: uninstall,
  onReport(report) {
    if (report.t === "status") find("[role=status]").textContent = report.text;
    if (report.t === "session") showSession(report.session);
    if (report.t === "changed") updateHints().catch(showError);
    if (report.t === "changed" || Date.now() - shown.at > renderMs) render().catch(showError);
  },
});
filter.addEventListener("input", () => render().catch(showError));
panel.addEventListener("click", (event) => handleClick(event).catch(showError));
dialog?.addEventListener("close", () => player.pause());
// A new worker means that the pool is reachable, and that this copy of the page is outdated.
if (!dialog) workers?.addEventListener("controllerchange", () => location.reload());
if (!dialog) filterByAddress().catch(showError);
if (localStorage.getItem(flagKey) !== null) void install();
document.addEventListener("skyring-unreachable", (event) => {
  if (event instanceof CustomEvent) openInsteadOf(event.detail).catch(showError);
});
// A new page has replaced the warning.
document.addEventListener("skyring-page", () => showSessionEnd(lastSession?.leftMs ?? Infinity));
const handedOver = localStorage.getItem(movedKey);
if (handedOver === null) void takeOver();
else takeOver(() => adoptSelection(new URLSearchParams(handedOver))).catch(showError);
Object.assign(globalThis, { skyringOffline: { open, removeAll: () => takeOver(uninstall) } });

function createDialog(): HTMLDialogElement {
  const created = Object.assign(document.createElement("dialog"), { className: "sheet offline" });
  created.setAttribute("aria-labelledby", "offline-title");
  return created;
}

function find<Found extends HTMLElement>(selector: string): Found {
  return panel.querySelector(selector) as Found;
}

function showError(error: unknown): void {
  find("[role=alert]").textContent = reasonOf(error);
}

async function render(): Promise<void> {
  if (dialog && !(dialog.open && dialog.isConnected)) return;
  shown.at = Date.now();
  const [state, files] = await Promise.all([store.state(), store.files()]);
  const markup = listMarkup(state, { files, filter: filter.value.normalize("NFC") });
  // Replacing unchanged rows would move the focus.
  if (markup !== shown.markup) find("[data-list]").innerHTML = markup;
  shown = { markup, at: Date.now() };
}

/** Shows the list. Unless `name` is empty, it also starts to keep that file or folder. */
function open(name: string, filterText = ""): void {
  filter.value = filterText;
  dialog?.close();
  document.body.append(panel);
  dialog?.showModal();
  showError("");
  const showFailure = (error: unknown) => showError(`Cannot keep ${name}. ${reasonOf(error)}.`);
  if (name === "") render().catch(showError);
  else takeOver(() => keep([name])).catch(showFailure);
}

/** Shows the kept copies of a folder or file whose page could not be loaded. */
async function openInsteadOf({ searchParams }: URL): Promise<void> {
  const name = searchParams.get("prefix") ?? searchParams.get("name") ?? "";
  const state = await store.state();
  if (state !== undefined) open("", isMarked(name, state.marks) ? name : "");
}

/** At the address of a kept file, the offline page lists that file. */
async function filterByAddress(): Promise<void> {
  const name = new URLSearchParams(location.search).get("name");
  if (name === null || await store.file(name) === undefined) return;
  filter.value = name;
  await render();
}

function showSession(session: Session): void {
  const { leftMs, idleMinutes } = lastSession = session;
  showSessionEnd(leftMs);
  const textContent = describeIdleTimeout(idleMinutes);
  Object.assign(find("[data-idle]"), { textContent, hidden: textContent === "" });
}

async function updateHints(): Promise<void> {
  const state = await store.state();
  labelKeptRows(state?.marks ?? []);
  if (state !== undefined && !state.isLoggedOut) return;
  lastSession = undefined;
  showSessionEnd(Infinity);
}

/** Keeps what this user kept over HTTP. The list opens, so that the user sees the new download. */
async function adoptSelection(selection: URLSearchParams): Promise<void> {
  const { owner } = await checkSession(store);
  if (owner === selection.get("owner")) {
    await keep(selection.getAll("name"));
    open("");
  }
  localStorage.removeItem(movedKey);
}

async function keep(names: readonly string[]): Promise<void> {
  const { owner } = await checkSession(store);
  const secret = toHex(crypto.getRandomValues(new Uint8Array(16)));
  for (const name of names) {
    await store.change(({ marks }) =>
      isMarked(name, marks) ? {} : {
        marks: [{ name }, ...marks.filter((mark) => !isMarked(mark.name, [{ name }]))],
        cursor: undefined,
        refusedBytes: undefined,
      }, { owner, secret, marks: [] });
  }
  void navigator.storage?.persist?.().catch(() => false);
  await install();
}

async function stopKeeping(name: string): Promise<void> {
  const marks = (await store.state())?.marks.filter((mark) => mark.name !== name) ?? [];
  if (marks.length === 0) return await uninstall();
  // Free the space first, because a full browser refuses even a small write.
  await store.remove((await store.files()).filter((file) => !isMarked(file.name, marks)));
  await store.sweep();
  await store.change(() => ({ marks, cursor: undefined, refusedBytes: undefined }));
}

function setHttpFilesCookie(seconds: number): void {
  if (isSecureContext) return;
  document.cookie = `${httpFilesCookie}=${location.origin}; Max-Age=${seconds}; Path=/`;
}

async function install(): Promise<void> {
  setHttpFilesCookie(yearSeconds);
  localStorage.setItem(flagKey, "yes");
  document.documentElement.toggleAttribute("data-keeps-files", true);
  const worker = await workers?.register("/ui/offline/worker.js", { scope: "/" }).catch(() => null);
  find("[data-no-worker]").hidden = Boolean(worker ?? workers?.controller);
}

async function uninstall(): Promise<void> {
  await store.clear();
  setHttpFilesCookie(0);
  localStorage.removeItem(flagKey);
  document.documentElement.removeAttribute("data-keeps-files");
  await (await workers?.getRegistration())?.unregister();
}

async function handleClick(event: MouseEvent): Promise<void> {
  const { target } = event;
  if (!(target instanceof HTMLElement) || !target.matches("a, button")) return;
  showError("");
  const { remove, retry } = target.dataset;
  if (remove !== undefined) await takeOver(() => stopKeeping(remove));
  if (retry !== undefined) await takeOver(() => store.change(() => ({ refusedBytes: undefined })));
  const name = target.closest("li")?.dataset["name"];
  if (name === undefined || !(target instanceof HTMLAnchorElement)) return;
  const isDownload = target.target !== "_blank" ||
    contentHeaders(name)["content-disposition"]?.startsWith("attachment");
  // Unlike the worker, a page has no time limit for collecting a large file.
  if (!workers?.controller || (isDownload && !canWorkerStream())) {
    event.preventDefault();
    await saveAsBlob(name);
  } else if (target.target === "_blank" && isPlayedType(typeOfName(name))) {
    event.preventDefault();
    Object.assign(player, { src: target.href, hidden: false }).scrollIntoView({ block: "nearest" });
  }
}

async function saveAsBlob(name: string): Promise<void> {
  const stored = (await store.file(name))?.stored;
  if (stored === undefined) throw new Error(`Cannot save ${name}: it is no longer in this browser`);
  const notice = document.createElement("p");
  notice.textContent = `Preparing ${name}. Keep this page open until the download starts.`;
  find("[role=status]").after(notice);
  const blob = await blobOf(store.read(stored)).catch((cause) => {
    const reason = "the browser's copy is incomplete, or its disk is full";
    throw new Error(`Cannot save ${name}: ${reason}`, { cause });
  }).finally(() => notice.remove());
  const href = URL.createObjectURL(blob);
  Object.assign(document.createElement("a"), { href, download: name.split("/").at(-1) }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
