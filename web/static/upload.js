// Uploads files and folders that the user drops on the page or chooses, a few at a time. Many of
// them share one line; of the others only those that run or need an answer have their own. They
// stand in a window that stays on all pages (visit.js). send.ts sends each file. A file that the
// pool already has is skipped, and a different one is replaced only after the user agrees.

(() => {
  /** The place of the present page, if it has one. */
  const area = () => document.querySelector("[data-drop]");
  /** @typedef {import("../tab/upload_folder.ts").UploadFolder} Folder */
  const UploadFolder = Reflect.get(globalThis, "SkyringUploadFolder");
  const folderHere = () => new UploadFolder(area()?.getAttribute("data-drop") ?? "");
  const list = document.getElementById("uploads");
  if (list === null) return;
  /** @type {import("../tab/send.ts").SendFile} */
  const sendFile = Reflect.get(globalThis, "skyringSendFile");
  /** @type {import("../tab/stored_files.ts").StoredFiles} */
  const storedFiles = Reflect.get(globalThis, "skyringStoredFiles");
  const smallBytes = 4e6;
  const [loaded] = /** @type {PerformanceNavigationTiming[]} */ (
    performance.getEntriesByType("navigation")
  );
  // HTTP/1.1 has six connections. Events, thumbnails and polls each need one of them.
  const [atOnce, smallAtOnce] = [2, /^h[23]/.test(loaded?.nextHopProtocol ?? "") ? 8 : 3];
  /** Of many files, the smallest go in batches (upload_batches.ts). Four batches can run at once. */
  const [batchedBytes, batchedAtOnce] = [256 * 1_024, 256];
  /** With more uploads than this, stored ones are not listed. */
  const listedMax = 8;
  /** Further uploads that need an answer get it from the buttons for all. */
  const askingMax = 50;
  const nameTaken = "a file with this name exists";

  /**
   * @typedef {object} Upload
   * @property {string} name
   * @property {Folder} folder
   * @property {string} path within the folder
   * @property {string} chosenPath the path before "Keep both" numbered it
   * @property {string | undefined} [storedCid] of the file that this one was compared with
   * @property {File} file
   * @property {number} sent
   * @property {"checking" | "waiting" | "sending" | "stored" | "skipped" | "taken" | "failed"
   *   | "cancelled"} state
   * @property {boolean} replace
   * @property {AbortController} [request]
   * @property {ReturnType<typeof row>} [line] made when it is first shown
   */

  /** @type {Upload[]} */
  const uploads = [];
  /** Dropped folders that are being read. Cancel empties it. @type {Set<object>} */
  const reading = new Set();
  /** Paths that the browser could not read. @type {string[]} */
  const unread = [];
  /** Uploads whose name is being looked up in the pool. @type {Set<Upload>} */
  const checking = new Set();
  /** In the order in which they will be sent. @type {Set<Upload>} */
  const waiting = new Set();
  /** @type {Set<Upload>} */
  const running = new Set();
  /** Those of them that have requests of their own. @type {Set<Upload>} */
  const runningAlone = new Set();
  let showing = 0;
  let startedAt = 0;
  /** Bytes that were sent before that. */
  let sentBefore = 0;
  /** @type {ReturnType<typeof row> | undefined} */
  let total;
  /** @type {HTMLInputElement | undefined} */
  let picker;

  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Tag} tag @param {object} fields @returns {HTMLElementTagNameMap[Tag]}
   */
  const make = (tag, fields) => Object.assign(document.createElement(tag), fields);

  // ---- choosing
  addEventListener("dragover", (event) => {
    if (area() === null || !event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    area()?.classList.add("is-over");
  });
  addEventListener("dragleave", (event) => {
    if (event.relatedTarget === null) area()?.classList.remove("is-over");
  });
  addEventListener("drop", (event) => {
    area()?.classList.remove("is-over");
    if (area() === null || !event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    dismissFinished();
    gather(event.dataTransfer, folderHere());
  });
  document.addEventListener("click", (event) => {
    const button = event.target instanceof Element ? event.target.closest("[data-pick]") : null;
    if (button === null) return;
    picker?.remove();
    const input = picker = make("input", { type: "file", multiple: true, hidden: true });
    input.webkitdirectory = button.getAttribute("data-pick") === "folder";
    input.addEventListener("change", () => {
      const chosen = [...input.files ?? []];
      dismissFinished();
      add(chosen.map((file) => ({ file, path: file.webkitRelativePath })), folderHere());
      input.remove();
    });
    // Safari on iOS may fire no change event for an input that is not in the document.
    document.body.append(input);
    input.click();
  });

  /** Uploads begin while a folder is read. @param {DataTransfer} dropped @param {Folder} folder */
  async function gather(dropped, folder) {
    // The browser empties the list after the event, so it is read before the first wait.
    const entries = [...dropped.items].flatMap((item) => item.webkitGetAsEntry?.() ?? []);
    if (entries.length === 0) {
      return add([...dropped.files].map((file) => ({ file, path: "" })), folder);
    }
    const drop = { folder };
    resetRate();
    reading.add(drop);
    await walk(entries, drop);
    reading.delete(drop);
    start();
  }

  /** @param {FileSystemEntry[]} entries @param {{ folder: Folder }} drop */
  async function walk(entries, drop) {
    const files = await Promise.all(entries.filter(({ isFile }) => isFile).map(fileOf));
    if (!reading.has(drop)) return;
    add(files.flat(), drop.folder);
    for (const entry of entries.filter(({ isFile }) => !isFile)) {
      const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
      while (reading.has(drop)) {
        /** @type {FileSystemEntry[]} */
        const some = await new Promise((resolve) =>
          reader.readEntries(resolve, () => resolve(noteUnread(entry)))
        );
        if (some.length === 0) break;
        await walk(some, drop);
      }
    }
  }

  /** @param {FileSystemEntry} entry @returns {Promise<{ file: File, path: string }[]>} */
  function fileOf(entry) {
    return new Promise((resolve) =>
      /** @type {FileSystemFileEntry} */ (entry).file(
        (file) => resolve([{ file, path: entry.fullPath.slice(1) }]),
        () => resolve(noteUnread(entry)),
      )
    );
  }

  /** @param {FileSystemEntry} entry @returns {never[]} */
  function noteUnread(entry) {
    unread.push(entry.fullPath.slice(1));
    return [];
  }

  // ---- the list
  const isBusy = () => running.size + reading.size + checking.size > 0;

  function resetRate() {
    if (isBusy()) return;
    startedAt = performance.now();
    sentBefore = uploads.reduce((sum, { sent }) => sum + sent, 0);
  }

  /** @param {{ file: File, path: string }[]} chosen @param {Folder} folder */
  function add(chosen, folder) {
    resetRate();
    const isListed = uploads.length + chosen.length <= listedMax;
    for (const { file, path: given } of chosen) {
      const path = given || file.name;
      const name = folder.name + path;
      /** @type {Upload} */
      const upload = {
        name,
        folder,
        path,
        chosenPath: path,
        file,
        sent: 0,
        state: "checking",
        replace: false,
      };
      uploads.push(upload);
      if (!isListed) continue;
      say(upload, `${size(file.size)}, waiting`);
      list?.append(lineOf(upload).row);
    }
    for (const upload of uploads.slice(uploads.length - chosen.length)) {
      check(upload);
    }
    start();
  }

  /** @param {Upload} upload */
  const lineOf = (upload) => upload.line ??= row(upload.name);

  /** @param {string} name */
  function row(name) {
    const element = make("div", { className: "up" });
    const title = make("span", { className: "clip", title: name, textContent: name });
    const says = make("span", { className: "soft" });
    const acts = make("span", { className: "up-acts" });
    const bar = make("progress", { max: 100, value: 0 });
    bar.setAttribute("aria-label", name);
    element.append(title, says, bar, acts);
    return { row: element, title, says, bar, acts };
  }

  /**
   * Runs a lookup for an upload, and then `use`, unless the upload was cancelled meanwhile.
   * @template Result
   * @param {Upload} upload @param {(signal: AbortSignal) => Promise<Result>} run
   * @param {(result: Result) => void} use
   */
  async function lookUp(upload, run, use) {
    const { signal } = upload.request = new AbortController();
    upload.state = "checking";
    checking.add(upload);
    offerCancel(upload);
    const result = await run(signal);
    if (!checking.delete(upload)) return;
    use(result);
    start();
  }

  /**
   * Compares the file with the pool's, and then skips it, asks the user or queues it.
   * @param {Upload} upload @param {{ wasRefused?: boolean }} [after] a failed precondition
   */
  function check(upload, { wasRefused = false } = {}) {
    upload.replace = false;
    upload.path = upload.chosenPath;
    /** @param {AbortSignal} signal */
    const compare = async (signal) =>
      storedFiles.compare(upload.file, { name: await upload.folder.nameOf(upload.path), signal });
    lookUp(upload, compare, (found) => {
      upload.storedCid = "stored" in found ? found.stored.cid : undefined;
      if ("stored" in found) rename(upload, found.stored.name);
      if (found.kind === "identical") skip(upload);
      else if (found.kind === "damaged" && !wasRefused) replace(upload);
      else if (found.kind === "different") ask(upload, `${nameTaken}, with different content`);
      else if (!wasRefused) enqueue(upload);
      else if (found.kind === "absent") ask(upload, nameTaken);
      else fail(upload, `${nameTaken}, and could not be compared`);
    });
  }

  /** @param {Upload} upload */
  function enqueue(upload) {
    upload.state = "waiting";
    waiting.add(upload);
  }

  /** @param {Upload} upload */
  function skip(upload) {
    settle(upload, "skipped", "already stored");
    if (upload.line !== undefined) link(upload);
  }

  /** @param {Upload} upload @param {string} why */
  function fail(upload, why) {
    settle(upload, "failed", `not stored: ${why}`);
    choice(upload, "Try again", retry);
  }

  /** @param {Upload} upload @param {string} words */
  function ask(upload, words) {
    settle(upload, "taken", words);
    choice(upload, "Keep both", keepBoth);
    choice(upload, "Replace it", replace);
  }

  /** @param {Upload} upload */
  function keepBoth(upload) {
    lookUp(upload, () => storedFiles.claimNumbered(upload.folder.name + upload.path), (name) => {
      if (name === undefined) return fail(upload, "the node did not respond");
      rename(upload, name);
      enqueue(upload);
    });
  }

  /** @param {Upload} upload */
  function replace(upload) {
    upload.replace = true;
    enqueue(upload);
  }

  /** A selection can have two photos with one name. Neither may replace the other. */
  function replaceAll() {
    const accepted = those("stored", "skipped", "waiting", "sending");
    const selections = new Map(accepted.map(({ name, folder }) => [name, folder]));
    again(those("taken"), (upload) => {
      if (selections.get(upload.name) === upload.folder) return keepBoth(upload);
      selections.set(upload.name, upload.folder);
      replace(upload);
    });
  }

  /**
   * An upload replaces only the version that it was compared with.
   * @param {Upload} upload @returns {Record<string, string>}
   */
  function preconditionOf({ replace, storedCid }) {
    if (!replace) return { "if-none-match": "*" };
    return storedCid === undefined ? {} : { "if-match": `"${storedCid}"` };
  }

  /** The failed attempt may have stored the file after all. @param {Upload} upload */
  function retry(upload) {
    if (upload.replace) enqueue(upload);
    else check(upload);
  }

  /** @param {Upload} upload @param {string} name another name in the same folder */
  function rename(upload, name) {
    upload.name = name;
    upload.path = upload.path.replace(/[^/]*$/, "") + name.slice(name.lastIndexOf("/") + 1);
  }

  /** Several uploads have one button for all. @param {Upload} upload */
  function offerCancel(upload) {
    const acts = uploads.length === 1 ? lineOf(upload).acts : undefined;
    if (acts?.childElementCount === 0) acts.append(button("Cancel", () => cancel([upload])));
  }

  function start() {
    for (const upload of waiting) {
      const isBatched = uploads.length > listedMax && upload.file.size <= batchedBytes;
      const isSmall = [upload, ...runningAlone].every(({ file }) => file.size <= smallBytes);
      const isFull = isBatched
        ? running.size >= batchedAtOnce
        : runningAlone.size >= (isSmall ? smallAtOnce : atOnce);
      if (isFull) break;
      send(upload, isBatched);
    }
    if (isBusy() && total !== undefined) showSoon();
    else showTotal();
    const isOpen = isBusy() || uploads.some(({ state }) => state === "taken" || state === "failed");
    list?.toggleAttribute("data-open", isOpen);
    list?.toggleAttribute("data-busy", isBusy());
    if (list !== null) list.hidden = uploads.length + unread.length === 0;
    if (close.parentElement === null) list?.append(close);
    close.hidden = isBusy();
  }

  const close = button("Close", dismiss);
  close.className = "btn";

  function dismiss() {
    uploads.length = unread.length = 0;
    total = undefined;
    list?.replaceChildren();
    list?.removeAttribute("data-open");
    list?.removeAttribute("data-busy");
    if (list !== null) list.hidden = true;
  }

  /** Keeps earlier results out of the totals of a new selection. */
  function dismissFinished() {
    if (!list?.hasAttribute("data-open")) dismiss();
  }

  /** @param {string} label @param {() => void} run */
  function button(label, run) {
    const made = make("button", { type: "button", className: "btn btn-bare", textContent: label });
    made.addEventListener("click", () => run());
    return made;
  }

  /** @param {Upload} upload @param {boolean} isBatched */
  function send(upload, isBatched) {
    upload.state = "sending";
    waiting.delete(upload);
    running.add(upload);
    if (!isBatched) runningAlone.add(upload);
    lineOf(upload).bar.hidden = false;
    const request = new AbortController();
    upload.request = request;
    if (!isBatched && !lineOf(upload).row.isConnected) list?.append(lineOf(upload).row);
    offerCancel(upload);
    const { file } = upload;
    say(upload, `0 of ${size(file.size)}`);
    upload.folder.upload(upload.path, (name) =>
      sendFile({
        file,
        name,
        isBatched,
        wholePath: `/api/files/${name.split("/").map(encodeURIComponent).join("/")}`,
        partsPath: "/api/parts",
        query: { mtime: String(file.lastModified) },
        headers: preconditionOf(upload),
        key: `at ${file.lastModified}`,
        signal: request.signal,
        onSent: (bytes) => showSent(upload, bytes),
        onWait: () => say(upload, `${sentWords(upload)}; no response, retrying`),
      })).then((answer) => finish(Object.assign(upload, { name: answer.name }), answer));
  }

  /** @param {Upload} upload */
  const sentWords = ({ sent, file }) => `${size(sent)} of ${size(file.size)}`;

  /** @param {Upload} upload @param {number} bytes */
  function showSent(upload, bytes) {
    upload.sent = bytes;
    const isAll = bytes >= upload.file.size;
    lineOf(upload).bar.value = isAll ? 100 : bytes / upload.file.size * 100;
    lineOf(upload).bar.classList.toggle("waits", isAll);
    say(upload, isAll ? "all sent; waiting until it is stored" : sentWords(upload));
    showSoon();
    // The first bytes only fill the buffers of this computer.
    if (bytes > 65_536) document.dispatchEvent(new CustomEvent("skyring-sent"));
  }

  /** @param {Upload} upload @param {import("../tab/send.ts").Answer} result */
  function finish(upload, { status, json: answer }) {
    lineOf(upload).bar.classList.remove("waits");
    running.delete(upload);
    runningAlone.delete(upload);
    // A batch that was already being sent still stores its files.
    const isStoredAnyway = () => status === 201 && uploads.includes(upload);
    if (upload.state === "cancelled" && !isStoredAnyway()) return start();
    if (status === 200 || status === 201) {
      upload.sent = upload.file.size;
      lineOf(upload).bar.value = 100;
      const { least = 0 } = answer?.replicas ?? {};
      link(upload);
      settle(
        upload,
        "stored",
        list?.hasAttribute("data-member")
          ? "stored"
          : answer?.need
          ? `stored with ${least + answer.need - 1} shards of each block`
          : `stored with ${plural(least, "copy", "copies")}`,
      );
    } else if (status === 412) {
      // The name was taken after the first check, perhaps by the same file.
      check(upload, { wasRefused: true });
    } else {
      const other = status === 413 ? "a proxy refuses requests of this size" : undefined;
      const why = answer?.detail ?? other ?? "the node did not respond";
      fail(upload, why);
    }
    start();
    // As the event of the node, which not every page gets.
    document.dispatchEvent(new CustomEvent("file"));
  }

  /** @param {Upload} upload */
  function link(upload) {
    const href = `/ui/file?name=${encodeURIComponent(upload.name.normalize("NFC"))}`;
    const open = make("a", { href, title: upload.name, textContent: upload.name });
    lineOf(upload).title.replaceChildren(open);
  }

  /**
   * Records an upload's result, and shows it unless the list would become too long.
   * @param {Upload} upload @param {Upload["state"]} state @param {string} words
   */
  function settle(upload, state, words) {
    upload.state = state;
    delete upload.request;
    const hidesRow = state === "stored" || state === "skipped"
      ? uploads.length > listedMax
      : (list?.childElementCount ?? 0) > askingMax;
    if (hidesRow) {
      upload.line?.row.remove();
      delete upload.line;
      return;
    }
    const { row, bar, acts } = lineOf(upload);
    bar.hidden = state !== "stored";
    acts.replaceChildren();
    say(upload, words);
    if (!row.isConnected) list?.append(row);
  }

  /** @param {Upload} upload @param {string} label @param {(upload: Upload) => void} action */
  function choice(upload, label, action) {
    upload.line?.acts.append(button(label, () => again([upload], action)));
  }

  /** @param {Upload} upload @param {string} words */
  function say(upload, words) {
    lineOf(upload).says.textContent = words;
  }

  /** Adding up a large folder takes a moment, so it is not done for each event. */
  function showSoon() {
    showing ||= setTimeout(showTotal, 200);
  }

  /** @param {Upload["state"][]} states */
  const those = (...states) => uploads.filter(({ state }) => states.includes(state));

  /** One bar for all uploads, if there are several. Screen readers announce only its words. */
  function showTotal() {
    clearTimeout(showing);
    showing = 0;
    if (uploads.length < 2 && unread.length === 0) return;
    if (total === undefined) {
      total = row("all uploads");
      total.says.setAttribute("role", "status");
      list?.prepend(total.row);
    }
    const sent = uploads.reduce((sum, upload) => sum + upload.sent, 0);
    const bytes = those("checking", "waiting", "sending", "failed", "cancelled")
      .reduce((sum, upload) => sum + upload.file.size - upload.sent, sent);
    const rate = Math.max(0, sent - sentBefore) /
      Math.max(.001, (performance.now() - startedAt) / 1000);
    const skipped = those("skipped").length;
    const stored = those("stored").length + skipped;
    total.title.textContent = `${whole(stored)} of ${fileCount(uploads.length)} stored`;
    const skippedBytes = those("skipped").reduce((sum, { file }) => sum + file.size, 0);
    total.bar.value = isBusy() && bytes > 0
      ? (sent + skippedBytes) / (bytes + skippedBytes) * 100
      : stored / Math.max(1, uploads.length) * 100;
    const left = rate > 0 ? ` · ${duration((bytes - sent) / rate)} left` : "";
    const status = reading.size > 0
      ? "reading the folder…"
      : checking.size > 0
      ? "comparing with stored files…"
      : isBusy()
      ? `${size(rate)}/s${left}`
      : endWords();
    total.says.textContent = [
      status,
      skipped > 0 && stored > skipped && `${fileCount(stored - skipped)} uploaded`,
      skipped > 0 && `${fileCount(skipped)} skipped as identical`,
    ].filter((words) => words).join("; ");
    showOrders(total.acts);
  }

  function endWords() {
    const taken = those("taken").length;
    const missing = those("failed", "cancelled").length;
    const others = unread.length > 1 ? ` and ${whole(unread.length - 1)} more` : "";
    return [
      taken > 0 && `${fileCount(taken)} with a name conflict`,
      missing > 0 && `${whole(missing)} of ${whole(uploads.length)} not stored`,
      unread.length > 0 && `the browser could not read ${unread[0]}${others}`,
    ].filter((words) => words).join("; ") || "all stored";
  }

  /** @param {HTMLElement} place */
  function showOrders(place) {
    const [taken, failed] = [those("taken").length, those("failed").length];
    const asksAll = taken > 1 || those("taken").some(({ line }) => line === undefined);
    /** @type {[boolean, string, () => void][]} */
    const possible = [
      [isBusy(), "Cancel", () => cancel(uploads)],
      [asksAll, `Keep both (${fileCount(taken)})`, () => again(those("taken"), keepBoth)],
      [asksAll, `Replace (${fileCount(taken)})`, replaceAll],
      [failed > 1, `Try all ${whole(failed)} again`, () => again(those("failed"), retry)],
    ];
    const orders = possible.filter(([applies]) => applies);
    const kinds = possible.map(([applies]) => applies).join();
    // The same buttons stay, so that a click or the focus is not lost.
    if (place.dataset["orders"] !== kinds) {
      place.replaceChildren(...orders.map(([, label, run]) => button(label, run)));
    }
    place.dataset["orders"] = kinds;
    [...place.children].forEach((each, index) => each.textContent = orders[index]?.[1] ?? "");
  }

  /** @param {Upload[]} some */
  function cancel(some) {
    reading.clear();
    for (const upload of some) {
      if (!["checking", "waiting", "sending"].includes(upload.state)) continue;
      checking.delete(upload);
      waiting.delete(upload);
      upload.state = "cancelled";
      upload.request?.abort();
      upload.line?.row.remove();
    }
    if (uploads.length === 1) dismiss();
    else start();
  }

  /** @param {Upload[]} some @param {(upload: Upload) => void} action queues one of them */
  function again(some, action) {
    for (const upload of some) {
      upload.sent = 0;
      upload.line?.acts.replaceChildren();
    }
    resetRate();
    for (const upload of some) action(upload);
    start();
  }

  /** @param {number} count */
  const whole = (count) => count.toLocaleString("en");

  /** @param {number} count */
  const fileCount = (count) => `${whole(count)} ${count === 1 ? "file" : "files"}`;

  /** @param {number} seconds */
  function duration(seconds) {
    if (seconds < 100) return `${Math.ceil(seconds)} s`;
    return seconds < 6_000 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
  }

  /** @param {number | undefined} count @param {string} one @param {string} many */
  function plural(count, one, many) {
    return `${count ?? "some"} ${count === 1 ? one : many}`;
  }

  /** @param {number} bytes */
  function size(bytes) {
    const units = ["B", "kB", "MB", "GB", "TB"];
    let rank = 0;
    let rest = bytes;
    while (rest >= 1000 && rank < units.length - 1) {
      rest /= 1000;
      rank++;
    }
    return `${rank === 0 || rest >= 100 ? Math.round(rest) : rest.toPrecision(3)} ${units[rank]}`;
  }

  addEventListener("beforeunload", (event) => {
    if (list.hasAttribute("data-open")) event.preventDefault();
  });
})();
