// The page of an upload link: sends files as soon as they are chosen or dropped, each in a request
// of its own, so that a broken connection costs one file. The page contains this script.

(() => {
  const form = document.querySelector("form");
  const input = form.elements.file;
  const list = document.querySelector(".ups");
  const status = document.querySelector("[role=status]");
  const left = document.querySelector("[data-left]");
  const atOnce = 2;
  const triesMax = 4;
  const waiting = [];
  const count = { running: 0, done: 0, failed: 0 };

  function sizeText(bytes) {
    const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
    return `${Number((bytes / 1000 ** power).toPrecision(3))} ${
      ["B", "kB", "MB", "GB", "TB"][power]
    }`;
  }

  function child(parent, tag, fields) {
    return parent.appendChild(Object.assign(document.createElement(tag), fields));
  }

  function add(file) {
    const row = child(list, "li", { className: "up" });
    child(row, "span", { className: "clip", textContent: file.name, title: file.name });
    const state = child(row, "span", { className: "soft", textContent: "Waiting" });
    const bar = child(row, "progress", { max: 1, value: 0 });
    bar.setAttribute("aria-label", file.name);
    waiting.push({ file, row, state, bar });
  }

  /** Resolves with the status, which is 0 if the connection broke, and the reason of a refusal. */
  function put({ file, state, bar }) {
    return new Promise((resolve) => {
      const request = new XMLHttpRequest();
      request.open("PUT", form.action + encodeURIComponent(file.name));
      request.responseType = "json";
      request.upload.onprogress = ({ loaded, total }) => {
        bar.value = loaded / Math.max(1, total);
        state.textContent = `${sizeText(loaded)} of ${sizeText(file.size)}`;
      };
      request.onloadend = () => resolve({ code: request.status, why: request.response?.detail });
      request.send(file);
    });
  }

  /** Resolves with the reason of a failure, or with nothing. */
  async function send(upload) {
    const room = Number(left.dataset.left);
    if (upload.file.size > room) return `Too large: only ${sizeText(room)} are left`;
    for (let tries = 1;; tries++) {
      const { code, why } = await put(upload);
      if (code === 201) return undefined;
      const mayPass = [0, 429, 502, 503, 504].includes(code);
      if (!mayPass || tries === triesMax) return why ?? "The connection broke";
      upload.state.textContent = "Trying again";
      await new Promise((resolve) => setTimeout(resolve, 1000 * tries));
    }
  }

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
      left.dataset.left = Math.max(0, left.dataset.left - file.size);
      left.textContent = sizeText(Number(left.dataset.left));
    }
    next();
  }

  function next() {
    while (count.running < atOnce && waiting.length > 0) {
      count.running++;
      run(waiting.shift());
    }
    const files = (number) => `${number} ${number === 1 ? "file" : "files"}`;
    const failed = count.failed > 0 ? ` ${files(count.failed)} failed.` : "";
    status.textContent = count.running > 0
      ? "Uploading. Keep this page open."
      : `${files(count.done)} uploaded.${failed}`;
  }

  function take(files) {
    for (const file of files) add(file);
    if (waiting.length > 0) next();
  }

  /** All files of a dropped file or folder. */
  async function* filesIn(entry) {
    if (entry.isFile) return yield new Promise((resolve, reject) => entry.file(resolve, reject));
    const reader = entry.createReader();
    const read = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    for (let some; (some = await read()).length > 0;) for (const one of some) yield* filesIn(one);
  }

  form.classList.add("is-direct");
  form.querySelector("button").hidden = true;
  form.querySelector("[data-hint]").hidden = false;
  input.addEventListener("change", () => {
    take([...input.files]);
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
    const dropped = [...event.dataTransfer.items].filter(({ kind }) => kind === "file")
      .map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
    for (const { entry, file } of dropped) {
      if (!entry?.isDirectory) take([file]);
      else for await (const inner of filesIn(entry)) take([inner]);
    }
  });
  addEventListener("beforeunload", (event) => {
    if (count.running > 0) event.preventDefault();
  });
})();
