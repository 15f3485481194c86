// Takes the files and folders that the user drops on the page or chooses, and queues them.

import { make } from "../page/elements.ts";
import { panel } from "./lines.ts";
import { add, dismissFinished, start } from "./queue.ts";
import { resetRate } from "./total.ts";
import { UploadFolder } from "./upload_folder.ts";
import { reading, unread } from "./uploads.ts";

/** The place of the present page, if it has one. */
const area = () => document.querySelector("[data-drop]");

const folderHere = () => new UploadFolder(area()?.getAttribute("data-drop") ?? "");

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
}

/** Uploads begin while a folder is read. */
async function gather(dropped: DataTransfer, folder: UploadFolder): Promise<void> {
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

async function walk(entries: FileSystemEntry[], drop: { folder: UploadFolder }): Promise<void> {
  const files = await Promise.all(entries.filter(({ isFile }) => isFile).map(fileOf));
  if (!reading.has(drop)) return;
  add(files.flat(), drop.folder);
  for (const entry of entries.filter(({ isFile }) => !isFile)) {
    const reader = (entry as FileSystemDirectoryEntry).createReader();
    while (reading.has(drop)) {
      const some: FileSystemEntry[] = await new Promise((resolve) =>
        reader.readEntries(resolve, () => resolve(noteUnread(entry)))
      );
      if (some.length === 0) break;
      await walk(some, drop);
    }
  }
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
  unread.push(entry.fullPath.slice(1));
  return [];
}
