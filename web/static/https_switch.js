// Moves a browser that trusts the pool CA from HTTP to HTTPS. Only the browser knows whether it
// does, so the page tries an HTTPS request. Pages without a login embed this script.
//
// The two schemes share no storage, so the URL's fragment carries the names of the offline files.
// Any site can link to such a URL. The HTTPS page accepts it only if its referrer is the HTTP page.

(() => {
  const offlineName = "skyring-offline";
  const framesName = "skyring-frames";
  const httpFilesCookie = "skyring-http-files";
  const arrivalHash = "#from-http?";
  const isSecure = location.protocol === "https:";
  const address = `${location.hostname}:${location.port || (isSecure ? 443 : 80)}`;
  const otherOrigin = new URL(`${isSecure ? "http" : "https"}://${address}`).origin;
  const isDashboard = document.body.hasAttribute("data-offline-script");
  const isLogin = document.currentScript?.hasAttribute("data-login");

  /** @template Result @param {IDBRequest<Result>} request @returns {Promise<Result>} */
  const resultOf = (request) =>
    new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });

  /** Deletes the offline files, which a logout over HTTPS could not reach, and returns their list. */
  async function takeOfflineSelection() {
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

  /** Opens an HTTPS URL, or rejects if the browser does not trust it. @param {string} target */
  async function moveTo(target) {
    // Most other responses forbid requests from another origin, which includes another scheme.
    await fetch(new URL("/skyring-ca.crt", target), { mode: "no-cors", cache: "no-store" });
    // The page of a link or invitation would not download the offline files again.
    if (!isDashboard && !isLogin) return location.replace(target);
    // A logout over HTTPS could not reach the video frames either (kept_frames.js).
    indexedDB.deleteDatabase(framesName);
    localStorage.removeItem(framesName);
    const handover = await takeOfflineSelection();
    document.cookie = `${httpFilesCookie}=; Max-Age=0; Path=/`;
    if (isDashboard) handover.set("wasOpen", "1");
    const policy = { name: "referrer", content: "origin" };
    document.head.append(Object.assign(document.createElement("meta"), policy));
    location.replace(target + arrivalHash + handover);
  }

  async function finishMove() {
    const { pathname, search, hash, origin } = location;
    const page = origin + pathname + search;
    history.replaceState(null, "", page);
    const isGenuine = document.referrer === `${otherOrigin}/`;
    const handover = new URLSearchParams(isGenuine ? hash.slice(arrivalHash.length) : "");
    if (handover.has("name")) localStorage.setItem("skyring-offline-moved", String(handover));
    // A change of scheme counts as cross-site, so the session did not apply to this request.
    if (!isLogin || !(await fetch("/api/me")).ok) return;
    // Another site must not be able to open a page that names a file: see isOwnPage().
    const namesNoFile = pathname === "/ui/connect" || /^\/(ui\/[a-z]+)?$/.test(pathname + search);
    if (namesNoFile || handover.has("wasOpen")) return location.replace(page);
    if (!document.querySelector("form")) return; // The page already asks for confirmation.
    document.querySelector("h1")?.after(
      createNotice("You are already logged in.", ["Continue", page]),
    );
  }

  /** @param {string} text @param {[label: string, href: string]} link */
  function createNotice(text, [textContent, href]) {
    const notice = Object.assign(document.createElement("p"), {
      className: "notice is-text is-wanted",
    });
    notice.append(`${text} `, Object.assign(document.createElement("a"), { textContent, href }));
    return notice;
  }

  if (isSecure) {
    // After an error, the user can still log in on this page.
    if (location.hash.startsWith(arrivalHash)) finishMove().catch(() => undefined);
    if (isDashboard && document.cookie.split("; ").includes(`${httpFilesCookie}=${otherOrigin}`)) {
      const text = "Your offline files are still stored under this pool's HTTP address, where " +
        "logging out does not remove them.";
      const banner = Object.assign(document.createElement("aside"), { className: "offline-hint" });
      banner.append(createNotice(text, ["Move them here", otherOrigin]));
      document.querySelector("main")?.before(banner);
    }
    return;
  }

  const target = document.querySelector("[data-https]")?.getAttribute("data-https");
  if (!target) return;
  moveTo(target).catch(() => undefined); // The page stays on HTTP until the CA is trusted.
  document.addEventListener("click", (event) => {
    const link = event.target;
    if (!(link instanceof HTMLAnchorElement && link.hasAttribute("data-continue"))) return;
    event.preventDefault();
    moveTo(link.href).catch(() => location.assign(link.href));
  });
})();
