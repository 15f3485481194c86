// The script of an upload link's page: sends files as soon as they are chosen or dropped.

import { formatSize } from "../../shared/base/units.ts";
import { counted } from "../../shared/base/words.ts";
import { newRequestKey } from "../client/connection.ts";
import { make } from "./page/elements.ts";
import { randomId, stored } from "./page/storage.ts";
import { type Answer, sendFile } from "./uploads/send.ts";

interface Upload {
  readonly file: File;
  readonly row: Element;
  readonly state: Element;
  readonly bar: HTMLProgressElement;
}

const part = (selector: string) => (document.querySelector(selector) as HTMLElement);
const form = part("form") as HTMLFormElement;
const action = new URL(form.action).pathname;
const input = part("form [name=file]") as HTMLInputElement;
const list = part(".ups");
const status = part("[role=status]");
const left = part("[data-left]");
/** A secret of this browser, so that it continues its own uploads and no other visitor's. */
const visitor: string = stored(() => localStorage["skyring-visitor"] ??= randomId()) ?? randomId();
const atOnce = 2;
const waiting: Upload[] = [];
const count = { running: 0, done: 0, failed: 0 };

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

function add(file: File): void {
  const row = list.appendChild(make("li", { className: "up" }));
  row.appendChild(make("span", { className: "clip", textContent: file.name, title: file.name }));
  const state = row.appendChild(make("span", { className: "soft", textContent: "Waiting" }));
  const bar = row.appendChild(make("progress", { max: 1, value: 0 }));
  bar.setAttribute("aria-label", file.name);
  waiting.push({ file, row, state, bar });
}

function put({ file, state, bar }: Upload): Promise<Answer> {
  return sendFile({
    file,
    name: file.name,
    wholePath: action + encodeURIComponent(file.name),
    partsPath: action.replace(/([^/]+)\/$/, "parts/$1"),
    query: { mtime: String(file.lastModified) },
    // Every attempt has the same key, or a lost response would store the file twice.
    headers: newRequestKey(),
    key: `${visitor} ${file.lastModified}`,
    signal: new AbortController().signal,
    onSent(bytes) {
      bar.value = bytes / Math.max(1, file.size);
      state.textContent = `${formatSize(bytes)} of ${formatSize(file.size)}`;
    },
    onWait: () => state.textContent = "Retrying",
  });
}

/** Resolves with the reason of a failure, or with nothing. */
async function send(upload: Upload): Promise<string | undefined> {
  const room = Number(left.dataset["left"]);
  if (upload.file.size > room) return `Too large: only ${formatSize(room)} are left`;
  const { status: code, json } = await put(upload);
  if (code === 201) return undefined;
  const other = code === 413 ? "The server refuses a file of this size" : "The connection was lost";
  return json?.detail ?? other;
}

async function run(upload: Upload): Promise<void> {
  const { file, row, state, bar } = upload;
  const failure = await send(upload);
  count.running--;
  count[failure === undefined ? "done" : "failed"]++;
  bar.remove();
  row.classList.add(failure === undefined ? "is-held" : "is-risk");
  state.className = "tone";
  state.textContent = failure ?? `Uploaded, ${formatSize(file.size)}`;
  if (failure === undefined) {
    left.dataset["left"] = String(Math.max(0, Number(left.dataset["left"]) - file.size));
    left.textContent = formatSize(Number(left.dataset["left"]));
  }
  next();
}

function next(): void {
  for (const upload of waiting.splice(0, atOnce - count.running)) {
    count.running++;
    run(upload);
  }
  const failed = count.failed > 0 ? ` ${counted(count.failed, "file")} failed.` : "";
  status.textContent = count.running > 0
    ? "Uploading. Keep this page open."
    : `${counted(count.done, "file")} uploaded.${failed}`;
}

function take(files: File[]): void {
  for (const file of files) add(file);
  if (waiting.length > 0) next();
}

/** All files of a dropped file or folder. */
async function* filesIn(entry: FileSystemEntry): AsyncGenerator<File, void, void> {
  const asFile = entry as FileSystemFileEntry;
  if (entry.isFile) {
    return yield new Promise<File>((resolve, reject) => asFile.file(resolve, reject));
  }
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  const read = (): Promise<FileSystemEntry[]> =>
    new Promise((resolve, reject) => reader.readEntries(resolve, reject));
  for (let some; (some = await read()).length > 0;) for (const one of some) yield* filesIn(one);
}
