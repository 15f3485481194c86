// Takes the files and folders that the user drops on the page or chooses, and queues them.

import { plainNameHeader } from "../../../shared/api/upload_batch.ts";
import { encodeName } from "../../../shared/base/name.ts";
import { modeOf } from "../../../shared/files/file_attributes.ts";
import { make } from "../page/elements.ts";
import { on } from "../page/events.ts";
import { panel } from "./lines.ts";
import { add, dismissFinished, start } from "./queue.ts";
import { sendFile } from "./send.ts";
import { resetRate } from "./total.ts";
import { UploadFolder } from "./upload_folder.ts";
import { omissions, reading } from "./uploads.ts";

/** The place of the present page, if it has one. */
const area = () => document.querySelector("[data-drop]");

const folderHere = () => new UploadFolder(area()?.getAttribute("data-drop") ?? "");

/** Where dropped entries go. Cancel aborts the signal. */
interface Drop {
  readonly folder: UploadFolder;
  readonly signal: AbortSignal;
}

let picker: HTMLInputElement | undefined;

/** Starts to accept dropped and chosen files. */
export function startUploads(): void {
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
  addEventListener("beforeunload", (event) => {
    if (panel().hasAttribute("data-open")) event.preventDefault();
  });
  dismissOnNextPage();
}

/** A complete result is not carried to another page, where it would only cover controls. */
function dismissOnNextPage(): void {
  const address = () => location.pathname + location.search;
  let shown = address();
  on("page", () => {
    if (address() !== shown && omissions.length === 0) dismissFinished();
    shown = address();
  });
}

/** Uploads begin while a folder is read. */
async function gather(dropped: DataTransfer, folder: UploadFolder): Promise<void> {
  // The browser empties the list after the event, so it is read before the first wait.
  const entries = [...dropped.items].flatMap((item) => item.webkitGetAsEntry?.() ?? []);
  if (entries.length === 0) {
    return add([...dropped.files].map((file) => ({ file, path: "" })), folder);
  }
  const walking = new AbortController();
  resetRate();
  reading.add(walking);
  await walk(entries, { folder, signal: walking.signal });
  reading.delete(walking);
  start();
}

async function walk(entries: FileSystemEntry[], drop: Drop): Promise<void> {
  const files = await Promise.all(entries.filter(({ isFile }) => isFile).map(fileOf));
  if (drop.signal.aborted) return;
  add(files.flat(), drop.folder);
  for (const entry of entries.filter(({ isFile }) => !isFile)) {
    const reader = (entry as FileSystemDirectoryEntry).createReader();
    for (let isFirst = true; !drop.signal.aborted; isFirst = false) {
      const some = await new Promise<FileSystemEntry[] | undefined>((resolve) =>
        reader.readEntries(resolve, () => resolve(void noteUnread(entry)))
      );
      if (some?.length === 0 && isFirst) await createFolder(entry.fullPath.slice(1), drop);
      if (!some?.length) break;
      await walk(some, drop);
    }
  }
}

/** A folder without files exists only through its marker. */
async function createFolder(path: string, drop: Drop): Promise<void> {
  const { status, json } = await drop.folder.upload(`${path}/`, (name) =>
    sendFile({
      file: new File([], path),
      name,
      wholePath: `/api/files/${encodeName(name)}`,
      partsPath: "/api/parts",
      query: { mode: modeOf("folder", 0o755).toString(8) },
      headers: { "if-none-match": "*", [plainNameHeader]: "1" },
      key: "",
      signal: drop.signal,
      onSent() {},
      onWait() {},
    }));
  if (status === 201 || status === 412) return void document.dispatchEvent(new CustomEvent("file"));
  if (drop.signal.aborted) return;
  omissions.push(`the folder ${path} was not created: ${json?.detail ?? "no response"}`);
}

function fileOf(entry: FileSystemEntry): Promise<{ file: File; path: string }[]> {
  return new Promise((resolve) =>
    (entry as FileSystemFileEntry).file(
      (file) => resolve([{ file, path: entry.fullPath.slice(1) }]),
      () => resolve(noteUnread(entry)),
    )
  );
}

function noteUnread(entry: FileSystemEntry): never[] {
  omissions.push(`the browser could not read ${entry.fullPath.slice(1)}`);
  return [];
}
