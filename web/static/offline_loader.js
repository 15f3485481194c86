// Loads the script for offline files (web/offline/offline.ts), but only in a browser that keeps
// files or is asked to.

(() => {
  const address = document.body.dataset["offlineScript"];
  if (address === undefined) return;
  /** @type {Promise<{ open(name: string): void, removeAll(): Promise<void> }> | undefined} */
  let loading;
  const load = () =>
    loading ??= new Promise((resolve, reject) => {
      const script = Object.assign(document.createElement("script"), { src: address });
      script.onload = () => resolve(Reflect.get(globalThis, "skyringOffline"));
      script.onerror = () => {
        loading = undefined;
        reject(new Error("Cannot load the script for offline files"));
      };
      document.head.append(script);
    });

  function keepsFiles() {
    try {
      return localStorage.getItem("skyring-offline") !== null ||
        localStorage.getItem("skyring-offline-moved") !== null;
    } catch {
      return false; // The browser blocks storage for this site.
    }
  }
  function resume() {
    if (document.documentElement.toggleAttribute("data-keeps-files", keepsFiles())) load();
  }

  document.addEventListener("click", ({ target }) => {
    const name = target instanceof HTMLElement ? target.dataset["offline"] : undefined;
    if (name === undefined) return;
    load().then((offline) => offline.open(name)).catch(() =>
      alert("Cannot open offline files: the node is unreachable, or the browser blocks storage.")
    );
  });
  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (!(form instanceof HTMLFormElement && form.matches("[action='/logout']"))) return;
    if (!keepsFiles()) return;
    event.preventDefault();
    load().then((offline) => offline.removeAll()).finally(() => form.submit());
  });
  addEventListener("storage", resume);
  resume();
})();
