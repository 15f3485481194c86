// The page of an upload link: sends files as soon as they are chosen or dropped, through send.ts.
// The page contains both scripts.

(() => {
  /** @typedef {{ file: File, row: Element, state: Element, bar: HTMLProgressElement }} Upload */

  /** @param {string} selector */
  const part = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
  const form = /** @type {HTMLFormElement} */ (part("form"));
  const action = new URL(form.action).pathname;
  const input = /** @type {HTMLInputElement} */ (part("form [name=file]"));
  const list = part(".ups");
  const status = part("[role=status]");
  const left = part("[data-left]");
  /** @type {import("../tab/send.ts").SendFile} */
  const sendFile = Reflect.get(globalThis, "skyringSendFile");
  const atOnce = 2;
  const triesMax = 4;
  /** @type {Upload[]} */
  const waiting = [];
  const count = { running: 0, done: 0, failed: 0 };

  /** @param {number} bytes */
  function sizeText(bytes) {
    const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
    return `${Number((bytes / 1000 ** power).toPrecision(3))} ${
      ["B", "kB", "MB", "GB", "TB"][power]
    }`;
  }

  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Element} parent @param {Tag} tag @param {object} fields
   */
  function child(parent, tag, fields) {
    return parent.appendChild(Object.assign(document.createElement(tag), fields));
  }

  /** @param {File} file */
  function add(file) {
    const row = child(list, "li", { className: "up" });
    child(row, "span", { className: "clip", textContent: file.name, title: file.name });
    const state = child(row, "span", { className: "soft", textContent: "Waiting" });
    const bar = child(row, "progress", { max: 1, value: 0 });
    bar.setAttribute("aria-label", file.name);
    waiting.push({ file, row, state, bar });
  }

  /** A secret of this browser, so that it continues its own uploads and no other visitor's. */
  const visitor = (() => {
    const made = crypto.getRandomValues(new Uint32Array(4)).join("-");
    try {
      return localStorage["skyring-visitor"] ??= made;
    } catch {
      return made; // this browser stores nothing
    }
  })();

  /** @param {Upload} upload */
  function put({ file, state, bar }) {
    return sendFile({
      file,
      name: file.name,
      wholePath: action + encodeURIComponent(file.name),
      partsPath: action.replace(/([^/]+)\/$/, "parts/$1"),
      query: { mtime: String(file.lastModified) },
      headers: {},
      key: `${visitor} ${file.lastModified}`,
      signal: new AbortController().signal,
      onSent(bytes) {
        bar.value = bytes / Math.max(1, file.size);
        state.textContent = `${sizeText(bytes)} of ${sizeText(file.size)}`;
      },
      onWait: () => state.textContent = "Retrying",
    });
  }

  /** Resolves with the reason of a failure, or with nothing. @param {Upload} upload */
  async function send(upload) {
    const room = Number(left.dataset.left);
    if (upload.file.size > room) return `Too large: only ${sizeText(room)} are left`;
    for (let tries = 1;; tries++) {
      const { status: code, json, isRepeated } = await put(upload);
      if (code === 201) return undefined;
      const mayPass = ([0, 408, 429, 499, 502, 503, 504].includes(code) || code >= 520) &&
        !isRepeated;
      const other = code === 413
        ? "The server refuses a file of this size"
        : "The connection was lost";
      if (!mayPass || tries === triesMax) return json?.detail ?? other;
      upload.state.textContent = "Retrying";
      await new Promise((resolve) => setTimeout(resolve, 1000 * tries));
    }
  }

  /** @param {Upload} upload */
  async function run(upload) {
    const { file, row, state, bar } = upload;
    const failure = await send(upload);
    count.running--;
    count[failure === undefined ? "done" : "failed"]++;
    bar.remove();
    row.classList.add(failure === undefined ? "is-held" : "is-risk");
    state.className = "tone";
    state.textContent = failure ?? `Uploaded, ${sizeText(file.size)}`;
    if (failure === undefined) {
      left.dataset.left = String(Math.max(0, Number(left.dataset.left) - file.size));
      left.textContent = sizeText(Number(left.dataset.left));
    }
    next();
  }

  function next() {
    for (const upload of waiting.splice(0, atOnce - count.running)) {
      count.running++;
      run(upload);
    }
    /** @param {number} number */
    const files = (number) => `${number} ${number === 1 ? "file" : "files"}`;
    const failed = count.failed > 0 ? ` ${files(count.failed)} failed.` : "";
    status.textContent = count.running > 0
      ? "Uploading. Keep this page open."
      : `${files(count.done)} uploaded.${failed}`;
  }

  /** @param {File[]} files */
  function take(files) {
    for (const file of files) add(file);
    if (waiting.length > 0) next();
  }

  /**
   * All files of a dropped file or folder.
   * @param {FileSystemEntry} entry @returns {AsyncGenerator<File, void, void>}
   */
  async function* filesIn(entry) {
    const asFile = /** @type {FileSystemFileEntry} */ (entry);
    if (entry.isFile) return yield new Promise((resolve, reject) => asFile.file(resolve, reject));
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
    /** @returns {Promise<FileSystemEntry[]>} */
    const read = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    for (let some; (some = await read()).length > 0;) for (const one of some) yield* filesIn(one);
  }

  form.classList.add("is-direct");
  part("form button").hidden = true;
  part("form [data-hint]").hidden = false;
  input.addEventListener("change", () => {
    take([...input.files ?? []]);
    input.value = "";
  });
  addEventListener("dragover", (event) => {
    event.preventDefault();
    form.classList.add("is-over");
  });
  addEventListener("dragleave", () => form.classList.remove("is-over"));
  addEventListener("drop", async (event) => {
    event.preventDefault();
    form.classList.remove("is-over");
    const dropped = [...event.dataTransfer?.items ?? []].filter(({ kind }) => kind === "file")
      .map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
    for (const { entry, file } of dropped) {
      if (!entry?.isDirectory) take(file ? [file] : []);
      else for await (const inner of filesIn(entry)) take([inner]);
    }
  });
  addEventListener("beforeunload", (event) => {
    if (count.running > 0) event.preventDefault();
  });
})();
