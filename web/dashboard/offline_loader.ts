// Loads the script for offline files (web/offline/offline.ts), but only in a browser that keeps
// files or is asked to.

import { closest, loadScript } from "./page/elements.ts";
import { onLogout } from "./page/events.ts";
import { movedName, offlineName, stored } from "./page/storage.ts";

/** What that script publishes. It is a bundle of its own, so it cannot be imported. */
interface OfflineFiles {
  open(name: string): void;
  removeAll(): Promise<void>;
}

let loading: Promise<OfflineFiles> | undefined;

/** Resumes the offline files, and makes their buttons and the logout work. */
export function startOfflineFiles(): void {
  document.addEventListener("click", (event) => {
    const name = closest(event, "[data-offline]")?.dataset["offline"];
    if (name === undefined) return;
    load().then((offline) => offline.open(name)).catch(() =>
      alert("Cannot open offline files: the node is unreachable, or the browser blocks storage.")
    );
  });
  onLogout((form, event) => {
    if (!keepsFiles()) return;
    event.preventDefault();
    void load().then((offline) => offline.removeAll()).finally(() => form.submit());
  });
  addEventListener("storage", resume);
  resume();
}

function load(): Promise<OfflineFiles> {
  return loading ??= loadScript(document.body.dataset["offlineScript"] ?? "").then((isLoaded) => {
    if (isLoaded) return Reflect.get(globalThis, "skyringOffline");
    loading = undefined;
    throw new Error("Cannot load the script for offline files");
  });
}

function keepsFiles(): boolean {
  return [offlineName, movedName].some((name) => stored(() => localStorage.getItem(name)));
}

function resume(): void {
  if (document.documentElement.toggleAttribute("data-keeps-files", keepsFiles())) void load();
}
