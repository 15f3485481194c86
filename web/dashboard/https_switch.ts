// Moves a browser that trusts the pool CA from HTTP to HTTPS. Only the browser knows whether it
// does, so the page tries an HTTPS request.
//
// The two schemes share no storage, so the URL's fragment carries the names of the offline files.
// Any site can link to such a URL. The HTTPS page accepts it only if its referrer is the HTTP page.

import { httpFilesCookie } from "../../shared/access/people/session_rules.ts";
import { closest, make } from "./page/elements.ts";
import { onEachPage } from "./page/events.ts";
import { movedName, offlineName, removeFrames } from "./page/storage.ts";

type PageKind = "dashboard" | "login" | "link";

const arrivalHash = "#from-http?";
const isSecure = location.protocol === "https:";
const address = `${location.hostname}:${location.port || (isSecure ? 443 : 80)}`;
const otherOrigin = new URL(`${isSecure ? "http" : "https"}://${address}`).origin;

const resultOf = <Result>(request: IDBRequest<Result>): Promise<Result> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** Moves to HTTPS if the page offers it and the browser trusts it, or completes such a move. */
export function startHttpsSwitch(kind: PageKind): void {
  if (isSecure) {
    // After an error, the user can still log in on this page.
    if (location.hash.startsWith(arrivalHash)) finishMove(kind).catch(() => undefined);
    if (kind === "dashboard") onEachPage(warnOfHttpFiles);
    return;
  }
  onEachPage(() => {
    const target = document.querySelector("[data-https]")?.getAttribute("data-https");
    // The page stays on HTTP until the CA is trusted, and while the move would lose uploads.
    if (target && !document.querySelector("#uploads[data-open]")) {
      moveTo(target, kind).catch(() => undefined);
    }
  });
  document.addEventListener("click", (event) => {
    const link = closest<HTMLAnchorElement>(event, "a[data-continue]");
    if (link === null || !document.querySelector("[data-https^=https]")) return;
    event.preventDefault();
    moveTo(link.href, kind).catch(() => location.assign(link.href));
  });
}

/** Deletes the offline files, which a logout over HTTPS could not reach, and returns their list. */
async function takeOfflineSelection(): Promise<URLSearchParams> {
  if (localStorage.getItem(offlineName) === null) return new URLSearchParams();
  const opening = indexedDB.open(offlineName);
  opening.onupgradeneeded = () => opening.result.createObjectStore("values");
  const database = await resultOf(opening);
  const values = () => database.transaction("values", "readwrite").objectStore("values");
  const { owner = "", marks = [] } = await resultOf(values().get("state")) ?? {};
  const selection = new URLSearchParams({ owner });
  for (const { name } of marks) selection.append("name", name);
  await resultOf(values().clear());
  await resultOf(values().count()); // Waits until the deletion is committed.
  localStorage.removeItem(offlineName);
  return selection;
}

/** Opens an HTTPS URL, or rejects if the browser does not trust it. */
async function moveTo(target: string, kind: PageKind): Promise<void> {
  // Most other responses forbid requests from another origin, which includes another scheme.
  await fetch(new URL("/skyring-ca.crt", target), { mode: "no-cors", cache: "no-store" });
  // The page of a link or invitation would not download the offline files again.
  if (kind === "link") return location.replace(target);
  // A logout over HTTPS could not reach the video frames either.
  removeFrames();
  const handover = await takeOfflineSelection();
  document.cookie = `${httpFilesCookie}=; Max-Age=0; Path=/`;
  if (kind === "dashboard") handover.set("wasOpen", "1");
  const policy = { name: "referrer", content: "origin" };
  document.head.append(Object.assign(document.createElement("meta"), policy));
  location.replace(target + arrivalHash + handover);
}

async function finishMove(kind: PageKind): Promise<void> {
  const { pathname, search, hash, origin } = location;
  const page = origin + pathname + search;
  history.replaceState(history.state, "", page);
  const isGenuine = document.referrer === `${otherOrigin}/`;
  const handover = new URLSearchParams(isGenuine ? hash.slice(arrivalHash.length) : "");
  if (handover.has("name")) localStorage.setItem(movedName, String(handover));
  // A change of scheme counts as cross-site, so the session did not apply to this request.
  if (kind !== "login" || !(await fetch("/api/me")).ok) return;
  // Another site must not be able to open a page that names a file: see isOwnPage().
  const namesNoFile = pathname === "/ui/connect" || /^\/(ui\/[a-z]+)?$/.test(pathname + search);
  if (namesNoFile || handover.has("wasOpen")) return location.replace(page);
  if (!document.querySelector("form")) return; // The page already asks for confirmation.
  document.querySelector("h1")?.after(
    createNotice("You are already logged in.", ["Continue", page]),
  );
}

function createNotice(
  text: string,
  [textContent, href]: [label: string, href: string],
): HTMLElement {
  const link = make("a", { textContent, href });
  return make("p", { className: "notice is-text is-wanted" }, `${text} `, link);
}

function warnOfHttpFiles(): void {
  if (!document.cookie.split("; ").includes(`${httpFilesCookie}=${otherOrigin}`)) return;
  const text = "Your offline files are still stored under this pool's HTTP address, where " +
    "logging out does not remove them.";
  const notice = createNotice(text, ["Move them here", otherOrigin]);
  document.querySelector("main")?.before(make("aside", { className: "offline-hint" }, notice));
}
