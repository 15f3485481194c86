// Removes video frames and offline files once the session has ended, the latter as
// OfflineStore.removeFiles() does. The login form embeds this script, because it is the only page
// that a removed user can still open.

(async () => {
  const [name, framesName] = ["skyring-offline", "skyring-frames"];
  const hasFiles = localStorage.getItem(name) !== null;
  if (!hasFiles && localStorage.getItem(framesName) === null) return;
  // The form also appears during a valid session, such as after a link from another site.
  const { status, headers } = await fetch("/api/me", { cache: "no-store" });
  if (status !== 401 || !headers.has("skyring-version")) return;
  indexedDB.deleteDatabase(framesName);
  localStorage.removeItem(framesName);
  if (!hasFiles) return;
  const opening = indexedDB.open(name);
  opening.onupgradeneeded = () => opening.transaction?.abort();
  opening.onsuccess = () => {
    const begin = () => opening.result.transaction("values", "readwrite").objectStore("values");
    const reset = () => {
      const values = begin();
      const state = values.get("state");
      state.onsuccess = () =>
        state.result &&
        values.put({ ...state.result, isLoggedOut: true, cursor: undefined }, "state");
    };
    reset();
    begin().delete(IDBKeyRange.upperBound("state", true));
    reset();
  };
})().catch(() => undefined); // The browser blocks storage, or the node is unreachable.
