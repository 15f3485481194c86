// Small behaviours that any page can ask for by an attribute: menus, sheets, buttons that copy,
// boxes that load a script, and fields that read a file.

import { all, closest, loadScript } from "./page/elements.ts";
import { onHtmx } from "./page/htmx.ts";
import { startCopyButtons } from "./page/copy_buttons.ts";

const downloads = "a[download], a[href*='download=1'], [formaction^='/ui/forms/files/archive']";
const keyFileBytesMax = 16_384;

/** Starts these behaviours, and shows the elements that need them. */
export function startControls(): void {
  startCopyButtons();
  document.addEventListener("click", (event) => {
    closeMenus(event.target as Node);
    operateSheet(event);
  });
  document.addEventListener("keydown", ({ key }) => {
    if (key === "Escape") all(".menu[open] > summary").forEach((summary) => summary.click());
  });
  // Over plain HTTP, the browser may block a download without telling the page.
  document.addEventListener("click", (event) => {
    const notice = document.getElementById("plain-download");
    if (isSecureContext || notice === null) return;
    notice.textContent = closest(event, downloads) ? notice.dataset["text"] ?? "" : "";
  }, true);
  document.addEventListener("toggle", ({ target: box }) => {
    if (!(box instanceof HTMLDetailsElement) || !box.open) return;
    if (box.matches(".confirm")) box.scrollIntoView({ block: "nearest" });
  }, true);
  document.addEventListener("change", (event) => {
    const input = closest<HTMLInputElement>(event, "input[data-file-field]");
    if (input !== null) void readFile(input);
  });
  document.addEventListener("input", (event) => limitFiles(closest(event, "form")));
  // Safari before 16.4 shows PDF files, but lacks this property.
  document.documentElement.toggleAttribute("data-lacks-pdf", navigator.pdfViewerEnabled === false);
  onHtmx("after:swap", enable);
  enable();
}

function enable(): void {
  for (const each of all("button[data-copy], [data-heal], [data-script]")) each.hidden = false;
  for (const box of all("[data-decrypt][data-script]")) {
    void loadScript(box.dataset["script"] ?? "");
    delete box.dataset["script"];
  }
  // These are shown from the start, or the list below them would jump.
  for (const picker of all("[data-pick]")) picker.removeAttribute("disabled");
}

/** Refuses too many files before they are sent, because a page cannot choose them again. */
function limitFiles(form: HTMLFormElement | null): void {
  const input = form?.querySelector<HTMLInputElement>("input[data-files-max]");
  if (!form || !input) return;
  const max = Number(input.dataset["filesMax"] || new FormData(form).get("count") || Infinity);
  const chosen = input.files?.length ?? 0;
  input.setCustomValidity(chosen > max ? `You chose ${chosen} files. Choose at most ${max}.` : "");
}

function closeMenus(clicked: Node): void {
  for (const menu of all(".menu[open]")) {
    const summary = menu.querySelector("summary");
    if (summary?.contains(clicked)) continue;
    menu.removeAttribute("open");
    // A sheet returns the focus to where it was, and the menu's links are hidden by then.
    if (menu.contains(clicked)) summary?.focus();
  }
}

function operateSheet(event: MouseEvent): void {
  const sheet = document.getElementById(closest(event, "[data-sheet]")?.dataset["sheet"] ?? "");
  if (sheet instanceof HTMLDialogElement) {
    event.preventDefault();
    sheet.showModal();
  }
  // A sheet that its address shows is not open as a dialog. Its link hides it.
  const open = closest(event, "[data-close]")?.closest("dialog[open]");
  if (open instanceof HTMLDialogElement) {
    event.preventDefault();
    open.close();
  }
  // A click outside the sheet's content hits the dialog itself.
  if (event.target instanceof HTMLDialogElement) event.target.close();
}

/**
 * Copies a small chosen file into the hidden field that follows its input, as base64. The node
 * decodes it exactly as it decodes a file on disk, and the form stays URL-encoded.
 */
async function readFile(input: HTMLInputElement): Promise<void> {
  const [file, field] = [input.files?.[0], input.nextElementSibling];
  if (!(field instanceof HTMLInputElement)) return;
  field.value = "";
  if (file && file.size > keyFileBytesMax) {
    return input.setCustomValidity("This file is too large for a key.");
  }
  input.setCustomValidity("The file has not been read yet.");
  if (file) field.value = btoa(String.fromCharCode(...new Uint8Array(await file.arrayBuffer())));
  input.setCustomValidity("");
}
