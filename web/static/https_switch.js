// Moves a browser that trusts the pool CA from HTTP to HTTPS. Only the browser knows whether it
// does, so the page tries an HTTPS request. Pages without a login embed this script.

(async () => {
  const offlineName = "skyring-offline";
  const arrivalHash = "#from-http";
  const cookieBytesMax = 3_000;
  const weekSeconds = 7 * 86_400;

  /** @template Result @param {IDBRequest<Result>} request @returns {Promise<Result>} */
  const resultOf = (request) =>
    new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });

  /**
   * Deletes this origin's offline files, which a logout over HTTPS could not reach. A cookie, the
   * only storage that both schemes share, lets the HTTPS page download them again.
   */
  async function handOverOfflineFiles() {
    if (localStorage.getItem(offlineName) === null) return;
    const opening = indexedDB.open(offlineName);
    opening.onupgradeneeded = () => opening.result.createObjectStore("values");
    const database = await resultOf(opening);
    const values = () => database.transaction("values", "readwrite").objectStore("values");
    const { owner = "", marks = [] } = await resultOf(values().get("state")) ?? {};
    const selection = new URLSearchParams({ owner });
    for (const { name } of marks) selection.append("name", name);
    if (String(selection).length > cookieBytesMax) throw new Error("The selection is too large");
    document.cookie =
      `${offlineName}=${selection}; Max-Age=${weekSeconds}; Path=/; SameSite=Strict`;
    await resultOf(values().clear());
    await resultOf(values().count()); // Waits until the deletion is committed.
    localStorage.removeItem(offlineName);
  }

  // A change of scheme counts as cross-site, so the browser withheld its session cookie, and got
  // the login form. Any site can send a visitor here, so continue only to a page that names no file.
  if (location.hash === arrivalHash) {
    const { pathname, search } = location;
    history.replaceState(null, "", pathname + search);
    if (!document.querySelector("[action='/login']") || !(await fetch("/api/me")).ok) return;
    const isSafe = pathname === "/ui/connect" || search === "" && /^\/ui\/[a-z]+$/.test(pathname);
    return location.replace(isSafe ? pathname + search : "/");
  }

  const target = document.querySelector("[data-https]")?.getAttribute("data-https");
  if (!target) return;
  // Most other responses forbid requests from another origin, which includes another scheme.
  await fetch(new URL("/skyring-ca.crt", target), { mode: "no-cors", cache: "no-store" });
  await handOverOfflineFiles();
  location.replace(target + arrivalHash);
})().catch(() => undefined); // Usually the browser does not trust the CA. The page stays on HTTP.
