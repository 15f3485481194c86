// The script of the login form. It is the only page that a removed user can still open, so it
// deletes what an ended session has left in the browser.

import { dropEndedDrafts } from "./drafts/draft_store.ts";
import { startHttpsSwitch } from "./https_switch.ts";
import { framesName, offlineName, removeFrames } from "./page/storage.ts";

dropEndedDrafts();
addEventListener("storage", dropEndedDrafts);
removeKeptFiles().catch(() => undefined); // The storage is blocked, or the node is unreachable.
startHttpsSwitch("login");

/** Removes video frames, and offline files as OfflineStore.removeFiles() does. */
async function removeKeptFiles(): Promise<void> {
  const hasFiles = localStorage.getItem(offlineName) !== null;
  if (!hasFiles && localStorage.getItem(framesName) === null) return;
  // The form also appears during a valid session, such as after a link from another site.
  const { status, headers } = await fetch("/api/me", { cache: "no-store" });
  if (status !== 401 || !headers.has("skyring-version")) return;
  removeFrames();
  if (!hasFiles) return;
  const opening = indexedDB.open(offlineName);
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
}
